/** Services and features beside several pools. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { node } from '../../../../test/fakes/candidate-table.ts'
import { service } from '../../../../test/fakes/services.ts'
import { parseNode } from '../../config/kubernetes-objects.ts'
import { parseConfig } from '../../config/parse/config.ts'
import { Allocator } from '../../ipam/allocator.ts'
import { restoreAllocation } from '../../ipam/stored/restore.ts'
import { HomeNodeLedger } from '../../home-nodes/home-node-ledger.ts'
import { findCandidates } from './eligibility.ts'
import { countHashes } from '../../../../test/fakes/count-hashes.ts'
import { electionOrder } from './order.ts'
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

test('election/several-pools: the ledger counts a Service in the pool of each address', () => {
  const allocator = new Allocator()
  allocator.setPools(config.pools)
  const web = service('web', { ingress: IPS })
  restoreAllocation(allocator, web, 0)
  assert.deepEqual(allocator.ledger.allocation(web.key)?.pools, ['p0', 'p1', 'p2'])
  assert.equal(allocator.ledger.servicesByPool.get('p2'), 1)
  allocator.ledger.release(web.key)
  assert.equal(allocator.ledger.servicesByPool.get('p2'), 0)
})

test('election/several-pools: nodes are hashed only for their order, and once for the first ones', () => {
  const nodes = Array.from({ length: 50 }, (_, i) => node(`w${i}`))
  const [others, unordered] = countHashes(() => {
    const { homeCandidates } = findCandidates({
      service: service('web', { ingress: IPS }),
      endpoints: [],
      config,
      nodes,
      self: '',
      ignoreExcludeLabel: false,
    })
    const others = homeCandidates.filter((name) => name !== 'w0')
    assert.deepEqual([others.length, others.includes('w1')], [49, true])
    return others
  })
  const [home, ordered] = countHashes(() => new HomeNodeLedger().choose(others))
  assert.deepEqual([unordered, ordered], [0, 49])
  const weighted = nodes.slice(1).map(({ name }) => ({ name, weight: 0 }))
  assert.equal(home, electionOrder(weighted, '10.0.0.1')[0])
})
