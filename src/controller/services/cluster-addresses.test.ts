/** Addresses of pools that nodes, Services of other load balancers and cluster IPs use. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { FakeController } from '../../../test/fakes/controller.ts'
import { ip, pools, service } from '../../../test/fakes/services.ts'
import { Allocator } from '../../core/ipam/allocator.ts'
import type { Change } from '../../ports/cluster.ts'
import { CONFIGURATION_STATES, NODES, SERVICES, SERVICE_CIDRS } from '../../ports/resources.ts'
import { ClusterAddresses } from './cluster-addresses.ts'

async function started(addresses: readonly string[], prepare: (it: FakeController) => unknown) {
  const it = new FakeController()
  await it.namespace('d')
  await it.pool('p', { addresses })
  await prepare(it)
  it.start()
  await it.waitUntilIdle()
  return it
}

const node = (address: string) => ({
  metadata: { name: 'w1' },
  status: { addresses: [{ type: 'InternalIP', address }] },
})

test('cluster-addresses: a Service gets the address of a node on request, with a warning', async () => {
  const it = await started(['10.0.0.5/32', '10.0.0.8/32'], (it) =>
    it.cluster.create(NODES, node('10.0.0.5')),
  )
  await it.service('a')
  await it.waitUntilIdle()
  await it.service('b', { loadBalancerIP: '10.0.0.5' })
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { a: ['10.0.0.8'], b: ['10.0.0.5'] })
  const warnings = it.events.filter((text) => text.includes('AddressInUse'))
  assert.deepEqual(warnings, [
    'b AddressInUse 10.0.0.5 is the address of node w1: in layer 2, only a node that has it can announce it',
  ])
  it.kill()
  it.start()
  await it.waitUntilIdle()
  assert.equal(it.events.filter((text) => text.includes('AddressInUse')).length, 1)
})

test('cluster-addresses: a Service waits until another load balancer has released the address', async () => {
  const theirs = {
    metadata: { namespace: 'd', name: 'theirs' },
    spec: { type: 'LoadBalancer', loadBalancerClass: 'example.com/other', ports: [{ port: 80 }] },
    status: { loadBalancer: { ingress: [{ ip: '10.0.0.1' }] } },
  }
  const it = await started(['10.0.0.1/32'], (it) => it.cluster.create(SERVICES, theirs))
  await it.service('ours')
  await it.waitUntilIdle()
  assert.deepEqual((await it.addresses())['ours'], [])
  await it.deleteService('theirs')
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { ours: ['10.0.0.1'] })
})

/** `a` has 10.0.0.1, and requests the address of a host. A new leader starts whose list of the speakers' states is late. */
async function restartWithLateStates() {
  const it = await started(['10.0.0.1-10.0.0.2'], (it) => it.service('a'))
  await it.reportUsed([{ ip: '10.0.0.2', mac: '02:00:00:00:00:01' }])
  await it.waitUntilIdle()
  await it.service('a', { loadBalancerIP: '10.0.0.2' })
  await it.waitUntilIdle()
  it.kill()
  const list = Promise.withResolvers<void>()
  it.cluster.listGates.set(CONFIGURATION_STATES.plural, list.promise)
  it.start()
  await it.clock.advance(0)
  return { it, list }
}

test('cluster-addresses: a new leader learns of other hosts before it moves a Service', async () => {
  const { it, list } = await restartWithLateStates()
  await it.service('b', { loadBalancerIP: '10.0.0.1' })
  await it.clock.advance(1000)
  list.resolve()
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { a: ['10.0.0.1'], b: [] })
})

test('cluster-addresses: a new leader also works if it cannot list the states of the speakers', async () => {
  const { it } = await restartWithLateStates()
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { a: ['10.0.0.2'] })
})

test('cluster-addresses: a Service leaves an address that a host used before, and none gets a gateway', async () => {
  const it = await started(['10.0.0.0-10.0.0.4'], () => undefined)
  await it.service('a')
  await it.service('b', { loadBalancerIP: '10.0.0.1' })
  await it.service('old', { loadBalancerIP: '10.0.0.2' })
  await it.waitUntilIdle()
  const used = [
    { ip: '10.0.0.0', mac: '02:00:00:00:00:01' },
    { ip: '10.0.0.1', mac: '02:00:00:00:00:02' },
  ]
  await it.reportUsed([...used, { ip: '10.0.0.2' }, { ip: '10.0.0.3' }])
  await it.service('c', { loadBalancerIP: '10.0.0.3' })
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { a: ['10.0.0.4'], b: [], c: [], old: ['10.0.0.2'] })
  const failures = it.events.filter((text) => text.includes('AllocationFailed'))
  assert.deepEqual(failures, [
    'b AllocationFailed Failed to allocate IP for "d/b": 10.0.0.1 cannot be used by a Service (in use by the host with MAC 02:00:00:00:00:02: change its address, or remove this one from the IPAddressPool; if that host answers by proxy ARP on another network, set spec.interfaces of the L2Advertisement)',
    'c AllocationFailed Failed to allocate IP for "d/c": 10.0.0.3 cannot be used by a Service (default gateway of node w1)',
  ])
  await it.reportUsed([])
  await it.waitUntilIdle()
  assert.deepEqual((await it.addresses())['b'], ['10.0.0.1'])
})

test('cluster-addresses: skips external IPs, and never assigns addresses of a Service CIDR', async () => {
  const cidr = {
    metadata: { name: 'kubernetes' },
    spec: { cidrs: ['10.96.0.0/31', 'fd00:96::/112'] },
  }
  const it = await started(['10.96.0.0-10.96.0.3'], (it) => it.cluster.create(SERVICE_CIDRS, cidr))
  await it.service('external', { type: 'ClusterIP', externalIPs: ['10.96.0.2'] })
  await it.service('s')
  await it.service('requests', { loadBalancerIP: '10.96.0.1' })
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { external: [], requests: [], s: ['10.96.0.3'] })
  assert.match(it.events.join(), /10\.96\.0\.1 cannot be used by a Service \(Service CIDR 10\.96/)
})

test('cluster-addresses: after any history, the allocator knows the same uses as after a restart', async () => {
  const address = fc.constantFrom('10.0.0.1', '10.0.0.2', '10.0.1.1', '10.9.9.9')
  const step = fc.oneof(
    fc.record({ service: fc.constantFrom('a', 'b', 'c'), ips: fc.uniqueArray(address) }),
    fc.record({ node: fc.constantFrom('w1', 'w2'), ips: fc.uniqueArray(address) }),
    fc.subarray(['10.0.0.0/24', '10.0.1.0/24']).map((addresses) => ({ addresses })),
  )
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 25 }), (steps) => {
      const allocator = new Allocator()
      let current = pools({})
      const uses = trackUses()
      const state = new Map<string, (it: ReturnType<typeof trackUses>) => void>()
      for (const it of steps) {
        if ('addresses' in it) {
          current = pools(it.addresses.length > 0 ? { p: [it.addresses] } : {})
          allocator.setPools(current)
        } else {
          const [key, apply] = applied(it)
          apply(uses)
          state.set(key, apply)
        }
        uses.addresses.apply(allocator)
        const restarted = new Allocator()
        restarted.setPools(current)
        const again = trackUses()
        for (const apply of state.values()) apply(again)
        again.addresses.apply(restarted)
        for (const text of ['10.0.0.1', '10.0.0.2', '10.0.1.1', '10.9.9.9']) {
          const [before, after] = [allocator, restarted].map((it) =>
            it.pools.special.warning(ip(text), 'other', true),
          )
          assert.equal(before, after)
        }
      }
    }),
  )
})

function trackUses() {
  const handlers = new Map<string, (change: Change) => unknown>()
  const addresses = new ClusterAddresses({
    watch: (resource, _options, handle) => {
      handlers.set(resource.plural, handle)
      return { resource, objects: new Map(), synced: true, missing: false, relist: async () => {} }
    },
  })
  return { addresses, setNode: (change: Change) => handlers.get('nodes')?.(change) }
}

type Use = { readonly service: string } | { readonly node: string }

/** Returns a key for the object, and a function that sets it. */
function applied(it: Use & { readonly ips: readonly string[] }) {
  const apply = ({ addresses, setNode }: ReturnType<typeof trackUses>) => {
    if ('service' in it) {
      addresses.setService(service(it.service, { externalIPs: it.ips.map(ip) }), false)
    } else {
      const status = { addresses: it.ips.map((address) => ({ type: 'InternalIP', address })) }
      const object = { metadata: { name: it.node }, status }
      setNode({ kind: 'upsert', key: it.node, object })
    }
  }
  return ['service' in it ? it.service : it.node, apply] as const
}
