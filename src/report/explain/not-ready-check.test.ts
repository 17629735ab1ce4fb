/** A Service whose endpoints stay ready when their node fails. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { web } from '../../../test/fakes/explain-cases.ts'
import { healthy, slice, view } from '../../../test/fakes/snapshot.ts'
import type { Obj, Parts } from '../../../test/fakes/snapshot.ts'
import { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import { hasOnlyRemarks } from './check-result.ts'
import { explain, runChecks } from './explain.ts'

const PUBLISHED = { publishNotReadyAddresses: true }

function cluster(spec: Obj, nodes = ['w1', 'w2', 'w3'], parts: Parts = {}) {
  const endpoints = nodes.map((node) => ({ node }))
  return healthy({ services: [web(spec)], endpointSlices: [slice('web', endpoints)], ...parts })
}

test('explain: publishNotReadyAddresses with the policy Cluster gets a remark that advises Local', () => {
  const { checks, advice, fix } = explain(cluster(PUBLISHED), 'default/web')
  const remark = checks.find(({ name }) => name === 'node failure')
  assert.match(remark?.text ?? '', /^with publishNotReadyAddresses, the pods of a failed node /)
  assert.ok(hasOnlyRemarks(checks))
  assert.match(advice, /^set spec\.externalTrafficPolicy of Service default\/web to Local, /)
  assert.equal(fix, 'Service/default/web')
})

for (const [what, snapshot] of [
  ['without the field', cluster({ publishNotReadyAddresses: false })],
  ['with the policy Local', cluster({ ...PUBLISHED, externalTrafficPolicy: 'Local' })],
  ['with all pods on one node', cluster(PUBLISHED, ['w1', 'w1'])],
  ['for the type ClusterIP', cluster({ ...PUBLISHED, type: 'ClusterIP' })],
] as const) {
  test(`explain: no remark on publishNotReadyAddresses ${what}`, () => {
    const { checks } = explain(snapshot, 'default/web')
    assert.ok(!checks.some(({ name }) => name === 'node failure'))
  })
}

test('explain: a present fault comes before the remark on publishNotReadyAddresses', () => {
  const views = { w3: view('w3', { refusedPorts: { '10.0.0.1': 80 } }) }
  const { remedies } = explain(cluster(PUBLISHED, undefined, { views }), 'default/web')
  assert.equal(remedies.length, 1)
  assert.match(remedies[0] ?? '', /^correct spec\.ports/)
})

test('explain: publishNotReadyAddresses is no problem for status and the dashboard', () => {
  const snapshot = cluster(PUBLISHED)
  const checks = snapshot.services.flatMap((it) => runChecks(new SnapshotIndex(snapshot), it))
  assert.deepEqual(
    checks.filter(({ fix }) => fix !== undefined),
    [],
  )
})
