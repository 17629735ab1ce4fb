/** The warnings that kubectl prints when a change moves Services or leaves them unannounced. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  IP_ADDRESS_POOLS,
  L2_ADVERTISEMENTS,
  NODES,
  SERVICES,
} from '../../../src/ports/resources.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'
import { passes } from '../../support/lab/timing/until.ts'
import { NAMESPACE } from './installed-manifest.ts'
import { takeSharedApiServer } from './shared-api-server.ts'
import { routeWebhooksTo, startReplica } from './webhook-replica.ts'

test('pool-edits: kubectl names the Services that lose an address or its announcement, also in a dry run', async (t) => {
  const api = await takeSharedApiServer()
  const cluster = api.connect(new MemoryLog())
  await cluster.create(IP_ADDRESS_POOLS, {
    apiVersion: 'metallb.io/v1beta1',
    kind: 'IPAddressPool',
    metadata: { namespace: NAMESPACE, name: 'lan' },
    spec: { addresses: ['10.0.0.0/24'] },
  })
  await cluster.create(L2_ADVERTISEMENTS, {
    apiVersion: 'metallb.io/v1beta1',
    kind: 'L2Advertisement',
    metadata: { namespace: NAMESPACE, name: 'lan' },
  })
  await cluster.create(NODES, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'w1' } })
  const annotations = { 'metallb.io/ip-allocated-from-pool': 'lan' }
  const service = await cluster.create(SERVICES, {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { namespace: 'default', name: 'web', annotations },
    spec: { type: 'LoadBalancer', ports: [{ port: 80 }] },
  })
  const status = { loadBalancer: { ingress: [{ ip: '10.0.0.0' }] } }
  await cluster.updateStatus(SERVICES, { ...service, status })
  const replica = await startReplica(api)
  t.after(() => replica.stop())
  await routeWebhooksTo(api, replica.webhooks.port() ?? 0)

  const patch = [
    'patch',
    'ipaddresspool/lan',
    '--type=merge',
    '-p={"spec":{"addresses":["10.0.9.0/24"]}}',
  ]
  const takes = /takes addresses from 1 Service: default\/web \(10\.0\.0\.0\)/
  const leaves = /leaves 1 Service unannounced: default\/web \(10\.0\.0\.0\)/
  for (const [command, expected] of [
    [[...patch, '--dry-run=server'], takes],
    [['delete', 'ipaddresspool/lan', '--dry-run=server'], takes],
    [['delete', 'l2advertisement/lan', '--dry-run=server'], leaves],
    [patch, takes],
  ] as const) {
    await passes('the warning', async () => {
      const result = api.kubectl('-n', NAMESPACE, ...command, '--warnings-as-errors')
      assert.match(await result.then(String, String), expected)
    })
  }
})
