/**
 * Random histories of Services, pools, namespaces, time and restarts. Each step compares the addresses of all
 * Services with those of a naive allocator, and checks the invariants.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { mayShare, mayStay } from '../../../../test/fakes/allocation-oracle.ts'
import { FOUR, history, keys, sharingHistory } from '../../../../test/fakes/allocation-steps.ts'
import type { Name } from '../../../../test/fakes/allocation-steps.ts'
import { ip, withAddresses } from '../../../../test/fakes/services.ts'
import { SimulatedCluster } from '../../../../test/fakes/simulated-cluster.ts'
import { formatIp } from '../../net/ip.ts'

function checkInvariants(cluster: SimulatedCluster): void {
  const all = [...cluster.services.values()]
  for (const service of all) {
    for (const other of all) {
      if (other.key <= service.key) continue
      const common = service.ingress.filter((text) => other.ingress.includes(text))
      const allowed =
        common.length === 0 ||
        mayShare(service, other) ||
        (cluster.isIntruder(service.key) && mayStay(service, other)) ||
        (cluster.isIntruder(other.key) && mayStay(other, service))
      assert.ok(allowed, `${common.join()} at ${service.key} and ${other.key}`)
    }
  }
  const distinct = new Set(all.flatMap(({ ingress }) => ingress))
  const onlyRetained = new Set(
    cluster.retained.services.flatMap(({ ingress }) => ingress),
  ).difference(distinct)
  let counted: readonly [number, number] = [0, 0]
  for (const usage of cluster.usage().values()) {
    for (const family of [4, 6] as const) {
      counted = [counted[0] + usage.assigned[family], counted[1] + usage.retained[family]]
      const unavailable = usage.total[family] - usage.available[family]
      assert.ok(unavailable >= BigInt(usage.assigned[family] + usage.retained[family]))
    }
  }
  assert.deepEqual(counted, [distinct.size, onlyRetained.size], 'each address is counted once')
}

test('ipam/model: every Service has the addresses of a naive allocator; only allowed sharing assigns an address twice', async () => {
  await fc.assert(
    fc.property(history(40), (steps) => {
      const cluster = new SimulatedCluster()
      for (const it of steps) {
        cluster.apply(it)
        checkInvariants(cluster)
      }
    }),
    { numRuns: 200 },
  )
})

test('ipam/model: the same for Services that share retained addresses', async () => {
  await fc.assert(
    fc.property(sharingHistory, (steps) => {
      const cluster = new SimulatedCluster()
      cluster.apply({ kind: 'pools', names: ['one'], retain: true })
      for (const it of steps) {
        cluster.apply(it)
        checkInvariants(cluster)
      }
    }),
    { numRuns: 200 },
  )
})

test('ipam/model: a restart neither loses nor moves an address', async () => {
  await fc.assert(
    fc.property(history(40), (steps) => {
      const cluster = new SimulatedCluster()
      for (const it of steps) cluster.apply(it)
      const addresses = () =>
        [...cluster.services.values()].map(({ key, ingress }) => [key, ...ingress])
      const before = addresses()
      const retained = cluster.retained.services.map(({ key }) => key)
      cluster.apply({ kind: 'restart' })
      assert.deepEqual(addresses(), before)
      assert.deepEqual(
        cluster.retained.services.map(({ key }) => key),
        retained,
      )
    }),
    { numRuns: 60 },
  )
})

test('ipam/model: a Service that is created again in time gets its addresses back', async () => {
  await fc.assert(
    fc.property(history(30), keys, (steps, key) => {
      const cluster = new SimulatedCluster()
      cluster.apply({ kind: 'pools', names: ['one', 'two', 'chosen'], retain: true })
      for (const it of steps.filter(({ kind }) => kind !== 'pools')) cluster.apply(it)
      const service = cluster.services.get(key)
      if (!service || service.ingress.length === 0 || !cluster.couldGetAgain(service)) return
      cluster.apply({ kind: 'delete', key })
      // Another Service of the namespace has requested an address of the deleted one.
      if (cluster.retained.get(key)?.ingress.length !== service.ingress.length) return
      cluster.apply({ kind: 'service', key: 'd/x', spec: { clusterIPs: [FOUR], ipFamilies: [4] } })
      cluster.apply({ kind: 'restart' })
      cluster.apply({ kind: 'service', key, spec: { ...service, ...withAddresses([]) } })
      assert.deepEqual(
        cluster.services.get(key)?.ingress.map((it) => formatIp(ip(it))),
        service.ingress,
      )
    }),
    { numRuns: 60 },
  )
})

test('ipam/model: pools that are created again in time give all Services their addresses back', async () => {
  await fc.assert(
    fc.property(
      history(30),
      fc.subarray<Name>(['one', 'two', 'chosen', 'manual']),
      fc.nat(59_000),
      fc.boolean(),
      (steps, remaining, ms, restarts) => {
        const cluster = new SimulatedCluster()
        for (const it of steps) cluster.apply(it)
        const before = [...cluster.services.values()].filter((it) => cluster.couldGetAgain(it))
        const names = [...cluster.pools.keys()] as Name[]
        const remainingNames = names.filter((name) => remaining.includes(name))
        cluster.change({ kind: 'pools', names: remainingNames, retain: false })
        cluster.wait(ms)
        if (restarts) cluster.change({ kind: 'restart' })
        cluster.apply({ kind: 'pools', names, retain: false })
        for (const { key, ingress: ips } of before) {
          const now = cluster.services.get(key)?.ingress ?? []
          assert.ok(
            ips.every((it) => now.includes(it)),
            `${key} had ${ips.join()}, and has ${now.join()} now`,
          )
        }
      },
    ),
    { numRuns: 100 },
  )
})
