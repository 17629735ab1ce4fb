/** While an address moves, it has no ServiceL2Status for a moment, or two. The views of the speakers are ahead. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { advertisement, healthy, l2Status, view } from '../../test/fakes/snapshot.ts'
import type { Obj, Parts } from '../../test/fakes/snapshot.ts'
import { hasOnlyRemarks } from './explain/check-result.ts'
import { explain } from './explain/explain.ts'
import { findProblems } from './problems.ts'
import { locate } from './where.ts'

const ELECTED = { service: 'default/web', ip: '10.0.0.1', owner: 'w3' }
const ANNOUNCED = { ...ELECTED, takeover: { cause: 'handover' } }

const viewsOf = (w1: Obj, w3: Obj, changes: Obj = {}) => ({
  w1: view('w1', { owners: [w1] }),
  w3: view('w3', { owners: [w3], ...changes }),
})
const views = viewsOf(ELECTED, ANNOUNCED)
const onlyW3 = { nodeSelectors: [{ matchLabels: { 'kubernetes.io/hostname': 'w3' } }] }

const MOVING: Record<string, Parts> = {
  'the new owner announces': { l2Statuses: [], views },
  'the old owner still answers': {
    l2Statuses: [],
    views: viewsOf({ ...ELECTED, state: 'releasing' }, ELECTED),
  },
  'both have a status': { l2Statuses: [l2Status('web', 'w1'), l2Status('web', 'w3')], views },
  'only the drained node has a status': {
    l2Statuses: [l2Status('web', 'w1')],
    l2Advertisements: [advertisement('all', onlyW3)],
    views,
  },
}

for (const [name, parts] of Object.entries(MOVING)) {
  test(`status gap: only a remark if ${name}`, () => {
    const snapshot = healthy(parts)
    const { checks } = explain(snapshot, 'web')
    assert.ok(hasOnlyRemarks(checks), JSON.stringify(checks))
    assert.match(checks.find((it) => it.name === 'owner')?.text ?? '', /^w3, according to /)
    assert.partialDeepStrictEqual(locate(snapshot, 'web').addresses, [{ node: 'w3', remark: true }])
    assert.ok(findProblems(snapshot).every(({ remark }) => remark))
  })
}

const conflicts = [{ ip: '10.0.0.1', mac: 'x', interface: 'eth0', kind: 'foreignHost' }]
const BROKEN = {
  'the owner has not announced the address': viewsOf(ELECTED, ELECTED),
  'the speakers disagree': viewsOf({ ...ELECTED, owner: 'w1' }, ANNOUNCED),
  'the owner has no interface': viewsOf(ELECTED, ANNOUNCED, { interfaces: [] }),
  'the owner may yield to a host': viewsOf(ELECTED, ANNOUNCED, { packet: { conflicts } }),
}

for (const [name, views] of Object.entries(BROKEN)) {
  test(`status gap: still an error if ${name}`, () => {
    const snapshot = healthy({ l2Statuses: [], views })
    assert.equal(explain(snapshot, 'web').status, 'error')
    assert.equal(locate(snapshot, 'web').addresses[0]?.node, undefined)
  })
}
