/** Services and features beside several pools. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { service } from '../../../test/fakes/services.ts'
import { parseNode } from '../config/kubernetes-objects.ts'
import { parseConfig } from '../config/parse/config.ts'
import { findCandidates } from './eligibility.ts'
import { addressesOf } from './service-addresses.ts'

const IPS = ['10.0.0.1', '10.0.0.2', '10.0.0.3']

/** One pool for each address. All nodes serve that of the first one. */
const parsed = parseConfig({
  pools: IPS.map((ip, i) => ({ metadata: { name: `p${i}` }, spec: { addresses: [`${ip}/32`] } })),
  l2Advertisements: [
    { metadata: { name: 'all' }, spec: {} },
    {
      metadata: { name: 'web', annotations: { 'bellwether.io/all-nodes': 'true' } },
      spec: { ipAddressPools: ['p0'] },
    },
  ],
})
const config = parsed.ok ? parsed.config : assert.fail()

test('election/several-pools: each address of a Service has candidates after its pool is split', () => {
  const { candidates } = findCandidates({
    service: service('web', { ingress: IPS }),
    endpoints: [{ nodeName: 'w1', family: 4, ready: true, serving: true, terminating: false }],
    config,
    nodes: [parseNode({ metadata: { name: 'w1' } }) ?? assert.fail()],
    self: 'w1',
    ignoreExcludeLabel: false,
  })
  assert.deepEqual(
    candidates.map(({ ip }) => ip),
    IPS,
  )
})

test('election/several-pools: all-nodes of an advertisement counts only for its pools', () => {
  const found = addressesOf(service('mail', { ingress: IPS }), config).map((it) => it.allNodes)
  assert.deepEqual(found, [true, false, false])
})
