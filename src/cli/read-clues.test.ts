import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeCluster } from '../../test/fakes/cluster.ts'
import { healthy, pod, service } from '../../test/fakes/snapshot.ts'
import type { Parts } from '../../test/fakes/snapshot.ts'
import { EVENTS, IP_ADDRESS_POOLS, NETWORK_POLICIES, PODS } from '../ports/resources.ts'
import { explain } from '../report/explain/explain.ts'
import { findProblems } from '../report/problems.ts'
import { readClues } from './read-clues.ts'

/** Returns the problems of `status`, whose remedies must be those of `explain`. */
async function report(cluster: FakeCluster, parts: Parts = {}): Promise<string> {
  const plain = healthy(parts)
  const snapshot = { ...plain, clues: await readClues(cluster, plain, plain.services) }
  const problems = findProblems(snapshot)
  assert.deepEqual(
    problems.map((it) => it.remedy),
    explain(snapshot, 'web').remedies,
  )
  return problems
    .map(({ reason, remedy, remark }) => `${remark ? 'remark: ' : ''}${reason}: ${remedy}`)
    .join()
}

test('clues: a pool in a wrong namespace, but not that of another installation', async () => {
  const cluster = new FakeCluster()
  const status = { assignedIPv4: 0 }
  await cluster.create(IP_ADDRESS_POOLS, { metadata: { namespace: 'other', name: 'a' }, status })
  assert.equal(await report(cluster), '')
  await cluster.create(IP_ADDRESS_POOLS, { metadata: { namespace: 'default', name: 'b' } })
  assert.match(
    await report(cluster, { pools: [], services: [service('web')] }),
    /^namespace: IPAddressPool b has no effect in namespace default: create .* metallb-system/,
  )
  const clues = await readClues(cluster, healthy(), [])
  assert.deepEqual(
    findProblems({ ...healthy(), clues }).map(({ remark }) => remark),
    [true],
  )
})

test('clues: Pod Security refuses the speakers', async () => {
  const cluster = new FakeCluster()
  await cluster.create(EVENTS, {
    metadata: { namespace: 'metallb-system', name: 'e' },
    involvedObject: { kind: 'DaemonSet', name: 'speaker' },
    reason: 'FailedCreate',
    message:
      'Error creating: pods "speaker-x" is forbidden: violates PodSecurity "baseline:latest"',
  })
  assert.equal(await report(cluster), '')
  const parts = { pods: [pod('controller', 'w1')], l2Statuses: [], views: {} }
  assert.match(await report(cluster, parts), /enforce=privileged$/)
})

test('clues: NetworkPolicies that admit only pods, until one admits all', async () => {
  const cluster = new FakeCluster()
  const labels = { app: 'web', tier: 'front' }
  await cluster.create(PODS, { metadata: { namespace: 'default', name: 'web-0', labels } })
  const add = (name: string, tier: string, spec: object) =>
    cluster.create(NETWORK_POLICIES, {
      metadata: { namespace: 'default', name },
      spec: { podSelector: { matchLabels: { tier } }, ...spec },
    })
  await add('other-pods', 'back', {})
  await add('outgoing', 'front', { policyTypes: ['Egress'] })
  assert.equal(await report(cluster), '')
  await add('only-pods', 'front', { ingress: [{ from: [{ namespaceSelector: {} }] }] })
  assert.match(
    await report(cluster),
    /^remark: .*selected by only-pods, and no rule admits clients.*flannel\.1.*every client/,
  )
  await add('public', 'front', { ingress: [{ ports: [{ port: 80 }] }] })
  assert.equal(await report(cluster), '')
})
