import assert from 'node:assert/strict'
import { test } from 'node:test'
import { healthy } from '../../../test/fakes/snapshot.ts'
import type { Obj } from '../../../test/fakes/snapshot.ts'
import { buildTakeoverAnnotation } from '../../core/config/takeover-annotation.ts'
import { SNAPSHOT_PARTS } from '../snapshot/snapshot.ts'
import { locate } from '../where.ts'
import { explain } from './explain.ts'

const FORBIDDEN = SNAPSHOT_PARTS.filter((it) => it !== 'services' && it !== 'endpointSlices')
const asTenant = (...events: Obj[]) =>
  healthy({ ...Object.fromEntries(FORBIDDEN.map((it) => [it, 'forbidden'])), views: {}, events })

const event = (reason: string, lastTimestamp = '2026-01-02T03:00:00Z') => ({
  involvedObject: { kind: 'Service', namespace: 'default', name: 'web' },
  type: 'Warning',
  reason,
  message: 'it fails. Add what is missing',
  lastTimestamp,
})
const ASSIGNED = {
  ...event('nodeAssigned', '2026-01-02T03:01:00Z'),
  type: 'Normal',
  metadata: { annotations: buildTakeoverAnnotation({ node: 'w3', cause: 'first' }) },
}

for (const reason of ['notAnnounced', 'ForbiddenByPool', 'EgressInactive', 'AllNodesInactive']) {
  test(`explain: a user of one namespace sees ${reason}`, () => {
    const snapshot = asTenant(event(reason))
    assert.deepEqual(explain(snapshot, 'web').remedies, ['add what is missing'])
    assert.equal(locate(snapshot, 'web').addresses[0]?.advice, 'add what is missing')
  })
}

test('explain: a user of one namespace sees no Warning that is over, or of an earlier Service', () => {
  const earlier = event('EgressInactive', '2025-12-31T23:59:00Z')
  const snapshot = asTenant(event('notAnnounced'), ASSIGNED, earlier)
  assert.match(explain(snapshot, 'web').advice, /^nothing to fix; not checked: .*announcement/)
  assert.equal(locate(snapshot, 'web').addresses[0]?.lastNode, 'w3')
})

test('explain: a user of one namespace sees no conflict whose event is not repeated any more', () => {
  for (const reason of ['AddressConflict', 'DuplicateAnnouncement']) {
    assert.equal(explain(asTenant(event(reason)), 'web').remedies.length, 1)
    assert.deepEqual(explain(asTenant(event(reason, '2026-01-02T02:50:00Z')), 'web').remedies, [])
  }
})
