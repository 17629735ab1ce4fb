/** Reconciler and writers with an API server in memory. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { flushPromises } from '../../../test/fakes/clock.ts'
import { FakeController, startController } from '../../../test/fakes/controller.ts'
import { ApiError } from '../../ports/cluster.ts'
import { IP_ADDRESS_POOLS, SERVICES } from '../../ports/resources.ts'

const small = { addresses: ['10.0.0.0/30'] }

test('reconciler: writes each of 10,000 Services once, and none after a restart', async () => {
  const it = await startController({ p: [{ addresses: ['10.0.0.0/16'] }] })
  for (let i = 0; i < 10_000; i++) {
    const metadata = { namespace: 'd', name: `s${i}` }
    const spec = { type: 'LoadBalancer', clusterIPs: ['10.96.0.7'], ports: [{ port: 80 }] }
    await it.cluster.create(SERVICES, { metadata, spec })
  }
  await it.waitUntilIdle()
  const addresses = await it.addresses()
  assert.equal(new Set(Object.values(addresses).flat()).size, 10_000)
  assert.equal(it.writes, 10_000)
  it.kill()
  it.start()
  await it.waitUntilIdle()
  assert.equal(it.writes, 10_000)
  await it.service('s7', { loadBalancerIP: '10.0.255.1' })
  await it.waitUntilIdle()
  assert.equal(it.writes, 10_001)
  const patches = it.cluster.calls.filter((call) => call.startsWith('patch ipaddresspools'))
  assert.ok(patches.length < 10, `${patches.length} writes to the pool`)
})

test('reconciler: a free address goes to the oldest waiting Service, then by name', async () => {
  const it = await startController({ p: [{ addresses: ['10.0.0.0/32'] }] })
  await it.service('holder')
  await it.waitUntilIdle()
  const created = (creationTimestamp: string) => ({ creationTimestamp })
  await it.service('a', {}, created('2026-01-03T00:00:00Z'))
  await it.service('c', {}, created('2026-01-02T00:00:00Z'))
  await it.service('b', {}, created('2026-01-02T00:00:00Z'))
  await it.waitUntilIdle()
  const next: string[] = []
  for (const name of ['holder', 'b', 'c']) {
    await it.deleteService(name)
    await it.waitUntilIdle()
    next.push(
      ...Object.entries(await it.addresses()).flatMap(([key, ips]) =>
        ips.length > 0 ? [key] : [],
      ),
    )
  }
  assert.deepEqual(next, ['b', 'c', 'a'])
})

test('reconciler: a Service with an address comes before older ones without', async () => {
  const it = await startController({ p: [{ addresses: ['10.0.0.0/31', 'fd00::1/128'] }] })
  const six = { clusterIPs: ['fd00:96::1'], ipFamilies: ['IPv6'] }
  await it.service('six', six)
  await it.waitUntilIdle()
  const both = { clusterIPs: ['10.96.0.2', 'fd00:96::2'], ipFamilies: ['IPv4', 'IPv6'] }
  await it.service('dual', { ...both, ipFamilyPolicy: 'PreferDualStack' })
  await it.service('old', six, { creationTimestamp: '2020-01-01T00:00:00Z' })
  await it.waitUntilIdle()
  await it.deleteService('six')
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { dual: ['10.0.0.0', 'fd00::1'], old: [] })
})

test('reconciler: Services that request an address come before older ones that take any', async () => {
  const it = await startController({})
  await it.service('old', {}, { creationTimestamp: '2020-01-01T00:00:00Z' })
  await it.service('by-field', { loadBalancerIP: '10.0.0.1' })
  const annotations = { 'metallb.io/loadBalancerIPs': '10.0.0.0' }
  await it.service('by-annotation', {}, { annotations })
  await it.waitUntilIdle()
  await it.pool('p', small)
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), {
    'by-annotation': ['10.0.0.0'],
    'by-field': ['10.0.0.1'],
    old: ['10.0.0.2'],
  })
})

test('reconciler: a renamed Service gets the address that the pool retains for the former one', async () => {
  const it = await startController({ p: [small, { 'bellwether.io/retain-addresses': '24h' }] })
  await it.service('web', { loadBalancerIP: '10.0.0.3' })
  await it.waitUntilIdle()
  await it.service('web-http', { loadBalancerIP: '10.0.0.3' })
  await it.waitUntilIdle()
  await it.deleteService('web')
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { 'web-http': ['10.0.0.3'] })
})

test('reconciler: does not retry the write of a deleted Service', async () => {
  const it = await startController({ p: [small] })
  await it.service('s')
  it.cluster.failures.push(new ApiError(500, '', 'unavailable'))
  await flushPromises()
  await it.deleteService('s')
  assert.equal(it.writes, 1)
  await it.waitUntilIdle()
  assert.equal(it.writes, 1)
})

test('reconciler: after a restart, a Service that moves does not get the address of another one', async () => {
  const it = await startController({ p: [small], q: [{ addresses: ['10.0.1.0/30'] }] })
  await it.service('a')
  await it.service('b', {}, { annotations: { 'metallb.io/address-pool': 'q' } })
  await it.waitUntilIdle()
  it.kill()
  await it.service('a', {}, { annotations: { 'metallb.io/address-pool': 'q' } })
  it.start()
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { a: ['10.0.1.1'], b: ['10.0.1.0'] })
})

test('reconciler: ignores addresses in the status of Services of other load balancers', async () => {
  const it = await startController({ p: [small] })
  await it.service('ours')
  await it.waitUntilIdle()
  it.kill()
  await it.cluster.create(SERVICES, {
    metadata: { namespace: 'd', name: 'theirs' },
    spec: { type: 'LoadBalancer', loadBalancerClass: 'example.com/other', ports: [{ port: 80 }] },
    status: { loadBalancer: { ingress: [{ ip: '10.0.0.1' }] } },
  })
  await it.service('ours', { loadBalancerIP: '10.0.0.1' })
  const [eventCount, writes] = [it.events.length, it.writes]
  it.start()
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { ours: ['10.0.0.1'], theirs: ['10.0.0.1'] })
  assert.deepEqual(it.events.slice(eventCount), [
    'ours IPAllocated Assigned IP ["10.0.0.1"] from pool "p"',
    'ours AddressInUse 10.0.0.1 is in use by Service d/theirs, which another load balancer serves',
  ])
  assert.equal(it.writes, writes + 1)
})

test('reconciler: a Service that was created again has its address, if that is free, but not the events of the old one', async () => {
  const it = await startController({ p: [small] })
  const unknown = { loadBalancerIP: '10.9.9.9' }
  await it.service('s', { loadBalancerIP: '10.0.0.1' })
  await it.service('waits', unknown)
  await it.waitUntilIdle()
  await it.deleteService('s')
  await it.deleteService('waits')
  await it.service('s')
  await it.service('waits', unknown)
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { s: ['10.0.0.1'], waits: [] })
  assert.equal(it.events.filter((text) => text.startsWith('waits AllocationFailed')).length, 2)
  await it.deleteService('s')
  await it.service('other', { loadBalancerIP: '10.0.0.1' })
  await it.waitUntilIdle()
  await it.service('s')
  await it.waitUntilIdle()
  await it.deleteService('other')
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { s: ['10.0.0.0'], waits: [] }, 'it stays')
})

test('reconciler: records the event of a waiting Service once', async () => {
  const it = await startController({ p: [{ addresses: ['10.0.0.0/32'] }] })
  await it.service('a')
  await it.service('b')
  await it.waitUntilIdle()
  await it.service('b', {}, { labels: { touched: 'yes' } })
  await it.namespace('d', { touched: 'yes' })
  await it.waitUntilIdle()
  const events = it.events.filter((text) => text.startsWith('b '))
  assert.equal(events.length, 1)
  assert.match(events[0] ?? '', /AllocationFailed .*all 1 IPv4 addresses in use/)
})

test('reconciler: new labels of a namespace can allow and forbid a pool', async () => {
  const serviceAllocation = { namespaceSelectors: [{ matchLabels: { team: 'y' } }] }
  const it = await startController({ p: [{ ...small, serviceAllocation }] })
  await it.service('s')
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { s: [] })
  await it.namespace('d', { team: 'y' })
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { s: ['10.0.0.0'] })
  await it.namespace('d', {})
  await it.service('new')
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { new: [], s: ['10.0.0.0'] })
})

test('reconciler: a Service that arrives before its namespace waits for the labels', async () => {
  const serviceAllocation = { namespaceSelectors: [{ matchLabels: { team: 'y' } }] }
  const it = await startController({
    open: [{ addresses: ['10.0.1.0/30'] }],
    team: [{ ...small, serviceAllocation: { ...serviceAllocation, priority: 1 } }],
  })
  await it.service('s', {}, { namespace: 'new' })
  await it.waitUntilIdle()
  await it.namespace('new', { team: 'y' })
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { s: ['10.0.0.0'] })
})

test('reconciler: invalid pools change nothing and cause one event', async () => {
  const it = await startController({ p: [small] })
  await it.service('s')
  await it.waitUntilIdle()
  await it.pool('q', { addresses: ['10.0.0.2-10.0.0.9'] })
  await it.service('t')
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { s: ['10.0.0.0'], t: ['10.0.0.1'] })
  const events = it.events.filter((text) => text.includes('ConfigurationError'))
  assert.equal(events.length, 1)
  assert.match(
    events[0] ?? '',
    /^q ConfigurationError spec\.addresses: .*overlaps with already defined/,
  )
})

test('reconciler: a Service with a new class keeps its status; then its address is free', async () => {
  const it = await startController({ p: [{ addresses: ['10.0.0.0/32'] }] })
  await it.service('s')
  await it.service('waits')
  await it.waitUntilIdle()
  await it.service('s', { loadBalancerClass: 'example.com/other' })
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { s: ['10.0.0.0'], waits: [] })
  const status = { loadBalancer: { ingress: [{ ip: '203.0.113.7' }] } }
  await it.cluster.patch(
    SERVICES,
    { namespace: 'd', name: 's' },
    { status },
    { subresource: 'status' },
  )
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { s: ['203.0.113.7'], waits: ['10.0.0.0'] })
  const writes = it.writes
  await it.service('s', { loadBalancerClass: 'example.com/other' }, { labels: { touched: 'yes' } })
  await it.waitUntilIdle()
  assert.equal(it.writes, writes)
})

test('reconciler: with --lb-class it serves only Services of that class', async () => {
  const it = new FakeController()
  it.loadBalancerClass = 'example.com/ours'
  await it.pool('p', small)
  await it.service('none')
  await it.service('ours', { loadBalancerClass: 'example.com/ours' })
  it.start()
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { none: [], ours: ['10.0.0.0'] })
})

test('reconciler: removes address and annotation of a Service that is no LoadBalancer any more', async () => {
  const it = await startController({ p: [small] })
  await it.service('s')
  await it.waitUntilIdle()
  await it.service('s', { type: 'ClusterIP' })
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { s: [] })
  assert.equal(
    (await it.serviceObject('s'))?.metadata.annotations?.['metallb.io/ip-allocated-from-pool'],
    undefined,
  )
})

const retain = { 'bellwether.io/retain-addresses': '1h' }
const HOUR_MS = 3_600_000

for (const [what, between] of [
  ['at once', (_: FakeController) => Promise.resolve()],
  [
    'later, after another Service',
    async (it: FakeController) => {
      await it.waitUntilIdle()
      await it.service('other')
      await it.waitUntilIdle()
    },
  ],
  [
    'after a restart of the controller',
    async (it: FakeController) => {
      await it.waitUntilIdle()
      it.kill()
      it.start()
      await it.service('other')
      await it.waitUntilIdle()
    },
  ],
] as const) {
  test(`reconciler: a Service that is deleted and created again ${what} gets its address back`, async () => {
    const it = await startController({ p: [small, retain] })
    await it.service('s', { loadBalancerIP: '10.0.0.0' })
    await it.waitUntilIdle()
    await it.deleteService('s')
    await between(it)
    await it.service('s')
    await it.waitUntilIdle()
    assert.deepEqual((await it.addresses())['s'], ['10.0.0.0'])
    assert.deepEqual((await it.poolStatus('p'))['retained'], [])
  })
}

test('reconciler: retains an address also if its Service was deleted while no controller was running', async () => {
  const it = await startController({ p: [small, retain] })
  await it.service('s', { loadBalancerIP: '10.0.0.2' })
  await it.waitUntilIdle()
  it.kill()
  await it.deleteService('s')
  await it.service('new')
  await it.service('s')
  it.start()
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { new: ['10.0.0.0'], s: ['10.0.0.2'] })
})

test('reconciler: an expired address goes to a waiting Service', async () => {
  const it = await startController({ p: [{ addresses: ['10.0.0.0/32'] }, retain] })
  await it.service('deleted')
  await it.waitUntilIdle()
  await it.deleteService('deleted')
  await it.service('waits')
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { waits: [] })
  await it.clock.advance(HOUR_MS)
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { waits: ['10.0.0.0'] })
})

const POOL = { namespace: 'metallb-system', name: 'p' }
const SERVICE = { namespace: 'd', name: 's' }

test('reconciler: restores statuses and annotations that another program changed', async () => {
  const it = await startController({ p: [small] })
  await it.service('s')
  await it.waitUntilIdle()
  const [status, object] = [await it.poolStatus('p'), await it.serviceObject('s')]
  const subresource = 'status'
  await it.cluster.patch(IP_ADDRESS_POOLS, POOL, { status: { assignedIPv4: 7 } }, { subresource })
  await it.waitUntilIdle()
  assert.deepEqual(await it.poolStatus('p'), status)
  await it.cluster.patch(IP_ADDRESS_POOLS, POOL, { status: null }, { subresource })
  await it.waitUntilIdle()
  assert.deepEqual(await it.poolStatus('p'), status)
  await it.cluster.patch(SERVICES, SERVICE, { status: null }, { subresource })
  await it.waitUntilIdle()
  await it.cluster.patch(SERVICES, SERVICE, { metadata: { annotations: null } })
  await it.waitUntilIdle()
  const restored = await it.serviceObject('s')
  assert.deepEqual(restored?.['status'], object?.['status'])
  assert.deepEqual(restored?.metadata.annotations, object?.metadata.annotations)
})

test('reconciler: does not fight with a program that insists on another status', async () => {
  const it = await startController({ p: [small] })
  await it.service('s')
  await it.waitUntilIdle()
  const before = it.cluster.calls.length
  for (let i = 0; i < 50; i++) {
    const status = { loadBalancer: { ingress: [{ ip: '10.9.9.9' }] } }
    await it.cluster.patch(SERVICES, SERVICE, { status }, { subresource: 'status' })
    await it.cluster.patch(IP_ADDRESS_POOLS, POOL, { status: null }, { subresource: 'status' })
    await it.clock.advance(200)
  }
  const calls = it.cluster.calls.slice(before)
  assert.ok(calls.filter((call) => call.startsWith('updateStatus services')).length < 8)
  assert.ok(calls.filter((call) => call.startsWith('patch ipaddresspools')).length < 50 + 8)
  const events = it.log.events()
  assert.ok(events.includes('service-status-overwritten'))
  assert.ok(events.includes('pool-status-overwritten'))
})
