/** The dry run of the reports (report/snapshot/allocator.ts) predicts what a starting controller does. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { FakeController, ingressOf } from '../../../test/fakes/controller.ts'
import type { Allocator } from '../../core/ipam/allocator.ts'
import { formatIp } from '../../core/net/ip.ts'
import {
  CONFIGURATION_STATES,
  IP_ADDRESS_POOLS,
  NAMESPACES,
  NODES,
  SERVICES,
} from '../../ports/resources.ts'
import {
  rebuildAllocator,
  simulateAllAllocations,
  simulateAllocation,
} from '../../report/snapshot/allocator.ts'
import { buildSnapshot, parseSnapshotObjects } from '../../report/snapshot/snapshot.ts'
import type { Snapshot, SnapshotResults } from '../../report/snapshot/snapshot.ts'

const POOLS = {
  one: { addresses: ['10.0.0.0/31'] },
  two: { addresses: ['10.0.1.0-10.0.1.2', 'fd00::-fd00::2'] },
  also: { addresses: ['10.0.1.2-10.0.1.3'] },
  limited: {
    addresses: ['10.0.2.0/31', 'fd00:2::/127'],
    serviceAllocation: { priority: 1, serviceSelectors: [{ matchLabels: { tier: 'x' } }] },
  },
  manual: { addresses: ['10.0.5.0/31'], autoAssign: false },
}
type Name = keyof typeof POOLS
const names = Object.keys(POOLS) as Name[]

const optional = <T>(...values: readonly T[]) => fc.option(fc.constantFrom(...values))
const service = fc
  .record({
    families: fc.constantFrom(
      { clusterIPs: ['10.96.0.7'], ipFamilies: ['IPv4'] },
      { clusterIPs: ['fd00:96::7'], ipFamilies: ['IPv6'] },
      {
        clusterIPs: ['10.96.0.7', 'fd00:96::7'],
        ipFamilies: ['IPv4', 'IPv6'],
        ipFamilyPolicy: 'PreferDualStack',
      },
      {
        clusterIPs: ['10.96.0.7', 'fd00:96::7'],
        ipFamilies: ['IPv4', 'IPv6'],
        ipFamilyPolicy: 'RequireDualStack',
      },
    ),
    port: fc.constantFrom(80, 81),
    loadBalancerClass: fc.oneof({ weight: 8, arbitrary: fc.constant(null) }, fc.constant('a/b')),
    externalIPs: fc.constantFrom([], [], [], ['10.0.0.0']),
    ip: optional('10.0.0.1', '10.0.1.2', 'fd00::1', '10.9.9.9'),
    pool: optional('one', 'two', 'manual', 'missing'),
    key: optional('k'),
    tier: optional('x'),
  })
  .map(({ families, port, loadBalancerClass, externalIPs, ip, pool, key, tier }) => ({
    spec: {
      ...families,
      ports: [{ port }],
      externalIPs,
      ...(loadBalancerClass && { loadBalancerClass }),
    },
    meta: {
      labels: tier ? { tier } : {},
      annotations: {
        ...(ip && { 'metallb.io/loadBalancerIPs': ip }),
        ...(pool && { 'metallb.io/address-pool': pool }),
        ...(key && { 'metallb.io/allow-shared-ip': key }),
      },
    },
  }))

const keys = fc.constantFrom('a', 'b', 'c', 'd', 'e')
const poolNames = fc.constantFrom(...names)
const changes = fc.array(
  fc.oneof(
    { weight: 6, arbitrary: fc.record({ service: keys, to: service }) },
    { weight: 2, arbitrary: fc.record({ deleteService: keys }) },
    {
      weight: 2,
      arbitrary: fc.record({ pool: poolNames, retains: fc.boolean(), reserves: fc.boolean() }),
    },
    { weight: 2, arbitrary: fc.record({ deletePool: poolNames }) },
    { weight: 1, arbitrary: fc.record({ foreign: fc.constantFrom('10.0.0.1', '10.0.1.2') }) },
  ),
  { minLength: 1, maxLength: 10 },
)
type Change = typeof changes extends fc.Arbitrary<(infer T)[]> ? T : never

async function apply(it: FakeController, change: Change): Promise<void> {
  if ('service' in change) await it.service(change.service, change.to.spec, change.to.meta)
  else if ('deleteService' in change) await it.deleteService(change.deleteService)
  else if ('deletePool' in change) await it.deletePool(change.deletePool)
  else if ('foreign' in change) {
    await it.deleteService('f')
    await it.cluster.create(SERVICES, {
      metadata: { namespace: 'd', name: 'f' },
      spec: { type: 'LoadBalancer', clusterIPs: ['10.96.0.7'], ports: [{ port: 82 }] },
      status: { loadBalancer: { ingress: [{ ip: change.foreign }] } },
    })
  } else {
    await it.pool(change.pool, POOLS[change.pool], {
      ...(change.retains && { 'bellwether.io/retain-addresses': '1h' }),
      ...(change.reserves && { 'bellwether.io/reserved-addresses': '10.0.0.0,10.0.1.0' }),
    })
  }
}

async function takeSnapshot({ cluster, clock }: FakeController): Promise<Snapshot> {
  const lists = {
    services: SERVICES,
    pools: IP_ADDRESS_POOLS,
    namespaces: NAMESPACES,
    nodes: NODES,
    configurationStates: CONFIGURATION_STATES,
  } as const
  const results = await Promise.all(
    Object.entries(lists).map(async ([part, resource]) => {
      const value = await cluster.list(resource, {})
      return [part, parseSnapshotObjects(part as keyof typeof lists, { value })]
    }),
  )
  const takenAt = performance.timeOrigin + clock.now()
  return buildSnapshot(Object.fromEntries(results) as SnapshotResults, {
    namespace: 'metallb-system',
    takenAt,
    views: [],
  })
}

const contentOf = (allocator: Allocator) =>
  [...allocator.ledger.allocations, ...names.flatMap((name) => allocator.retained.list(name))]
    .map(({ service, ips }) => [service, ...ips.map(formatIp)].join())
    .sort()

test('controller/dry-run: a report predicts the addresses that a starting controller assigns', async () => {
  await fc.assert(
    fc.property(
      changes,
      changes,
      changes,
      fc.boolean(),
      async (before, between, after, combines) => {
        const it = new FakeController()
        await it.namespace('d')
        await it.speaker('w1', !combines)
        await it.cluster.create(NODES, {
          metadata: { name: 'w1' },
          status: { addresses: [{ type: 'InternalIP', address: '10.0.1.1' }] },
        })
        for (const name of ['one', 'two'] as const) await it.pool(name, POOLS[name])
        for (const change of before) await apply(it, change)
        it.start()
        await it.waitUntilIdle()
        for (const change of between) await apply(it, change)
        await it.waitUntilIdle()
        it.kill()
        for (const change of after) await apply(it, change)
        const snapshot = await takeSnapshot(it)
        const allocator = rebuildAllocator(snapshot)
        // Each of these must leave it unchanged.
        for (const service of snapshot.services) simulateAllocation(allocator, snapshot, service)
        assert.deepEqual(contentOf(allocator), contentOf(rebuildAllocator(snapshot)))
        const results = simulateAllAllocations(allocator, snapshot)
        const predicted = snapshot.services.map(({ key, ingress }) => [
          key,
          results.get(key)?.ips ?? ingress,
        ])
        it.start()
        await it.waitUntilIdle()
        it.kill()
        const services = await it.cluster.list(SERVICES, {})
        const actual = new Map(
          services.map((object) => [`d/${object.metadata.name}`, ingressOf(object)]),
        )
        assert.deepEqual(
          predicted,
          snapshot.services.map(({ key }) => [key, actual.get(key)]),
        )
      },
    ),
    { numRuns: 100 },
  )
})
