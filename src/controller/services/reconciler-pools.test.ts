/** Pools in the reconciler: status, events, overlaps. The API server is in memory. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startController } from '../../../test/fakes/controller.ts'
import { ALLOCATED_FROM_POOL } from '../../core/config/annotations.ts'
import { ApiError } from '../../ports/cluster.ts'
import { SERVICES } from '../../ports/resources.ts'
import { ANY_COUNT } from '../../../test/fakes/services.ts'

const small = { addresses: ['10.0.0.0/30'] }

test('reconciler: the pool status has readable counts, and holders with list-holders', async () => {
  const addresses = ['10.0.0.0/24', 'fd00::/64']
  const it = await startController({ p: [{ addresses }, { 'bellwether.io/list-holders': 'true' }] })
  const shared = (port: number) =>
    [{ ports: [{ port }] }, { annotations: { 'metallb.io/allow-shared-ip': 'k' } }] as const
  await it.service('b', ...shared(80))
  await it.service('a', ...shared(443))
  await it.service('alone')
  await it.waitUntilIdle()
  const status = await it.poolStatus('p')
  assert.deepEqual(status['usage'], {
    used: '2 IPv4, 0 IPv6',
    free: '254 IPv4, 1.8e19 IPv6',
    total: '256 IPv4, 1.8e19 IPv6',
  })
  assert.deepEqual(status['holders'], [
    { address: '10.0.0.0', services: ['d/a', 'd/b'] },
    { address: '10.0.0.1', services: ['d/alone'] },
  ])
  assert.equal(status['holdersOmitted'], 0)
  await it.pool('p', { addresses })
  await it.waitUntilIdle()
  assert.equal((await it.poolStatus('p'))['holders'], undefined)
})

test('reconciler: writes the pool status again after a 404, unless the watch reports the deletion', async (t) => {
  const it = await startController({ p: [small] })
  await it.waitUntilIdle()
  const missing = () => Promise.reject(new ApiError(404, 'NotFound', 'the kind is not served yet'))
  const patch = t.mock.method(it.cluster, 'patch', missing, { times: 1 })
  await it.service('s')
  await it.waitUntilIdle()
  assert.equal((await it.poolStatus('p'))['assignedIPv4'], 1)
  patch.mock.mockImplementation(missing)
  await it.deletePool('p')
  await it.clock.advance(60_000)
  assert.ok(patch.mock.callCount() < 5)
})

test('reconciler: a pool warns once per usage threshold, also over restarts', async () => {
  const it = await startController({ p: [small, { 'bellwether.io/warn-at-usage': '75,100' }] })
  const warnings = () => it.events.filter((text) => text.startsWith('p UsageHigh'))
  for (const name of ['a', 'b']) await it.service(name)
  await it.waitUntilIdle()
  assert.deepEqual(warnings(), [])
  await it.service('c')
  await it.waitUntilIdle()
  assert.deepEqual(warnings(), ['p UsageHigh 3 of 4 IPv4 addresses in use (75 %): at least 75 %'])
  it.kill()
  it.start()
  await it.waitUntilIdle()
  assert.equal(warnings().length, 1)
  await it.service('d')
  await it.waitUntilIdle()
  assert.equal(warnings().length, 2)
  const status = await it.poolStatus('p')
  const [condition] = status['conditions'] as Record<string, string>[]
  assert.equal(status['usageThreshold'], 100)
  assert.deepEqual(
    [condition?.['type'], condition?.['status'], condition?.['reason']],
    ['UsageHigh', 'True', 'ThresholdReached'],
  )
})

test('reconciler: an invalid pool annotation causes one event and is ignored', async () => {
  const it = await startController({ p: [small, { 'bellwether.io/retain-addresses': 'forever' }] })
  await it.service('s')
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { s: ['10.0.0.0'] })
  const events = it.events.filter((text) => text.startsWith('p '))
  assert.equal(events.length, 1)
  assert.match(
    events[0] ?? '',
    /ConfigurationError metadata\.annotations\["bellwether\.io\/retain-addresses"\]: expected a duration/,
  )
})

test('reconciler: does not assign reserved addresses', async () => {
  const it = await startController({
    p: [small, { 'bellwether.io/reserved-addresses': '10.0.0.0, 10.0.0.2' }],
  })
  for (const name of ['a', 'b', 'c']) await it.service(name)
  await it.waitUntilIdle()
  assert.deepEqual(
    Object.values(await it.addresses())
      .flat()
      .sort(),
    ['10.0.0.1', '10.0.0.3'],
  )
})

test('reconciler: writes the status of a pool that was created again', async () => {
  const it = await startController({ p: [small] })
  await it.deletePool('p')
  await it.waitUntilIdle()
  await it.pool('p', small)
  await it.waitUntilIdle()
  assert.deepEqual((await it.poolStatus('p'))['usage'], { used: '0', free: '4', total: '4' })
})

test('reconciler: a Service that waits for a full pool gets an address when the pool is extended', async () => {
  const it = await startController({ p: [{ addresses: ['10.0.0.0/32'] }] })
  for (const name of ['a', 'b']) await it.service(name)
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { a: ['10.0.0.0'], b: [] })
  assert.ok(it.events.some((text) => text.startsWith('b AllocationFailed ')))
  await it.pool('p', small)
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { a: ['10.0.0.0'], b: ['10.0.0.1'] })
})

test('reconciler: a pool with a malformed address gets one event, and the last valid pools stay in use', async () => {
  const it = await startController({ p: [small] })
  await it.pool('q', { addresses: ['10.0.1.banana/24'] })
  await it.service('s')
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { s: ['10.0.0.0'] })
  const [event = '', ...others] = it.events.filter((text) => text.startsWith('q '))
  assert.match(event, /^q ConfigurationError .*invalid CIDR "10.0.1.banana\/24".* stays in use/)
  assert.deepEqual(others, [])
})

test('reconciler: after a split, a Service names the new pool of its address', async () => {
  const it = await startController({ wide: [small] })
  for (const name of ['a', 'b']) await it.service(name)
  await it.waitUntilIdle()
  await it.pool('gateway', { addresses: ['10.0.0.0/32'] })
  await it.pool('wide', { addresses: ['10.0.0.1-10.0.0.3'] })
  await it.waitUntilIdle()
  const poolOf = async (name: string) =>
    (await it.serviceObject(name))?.metadata.annotations?.[ALLOCATED_FROM_POOL]
  assert.deepEqual(await it.addresses(), { a: ['10.0.0.0'], b: ['10.0.0.1'] })
  assert.deepEqual([await poolOf('a'), await poolOf('b')], ['gateway', 'wide'])
})

test('reconciler: Services keep their addresses while a pool is split, in either order', async () => {
  const [gateway, rest] = [{ addresses: ['10.0.0.0/32'] }, { addresses: ['10.0.0.1-10.0.0.15'] }]
  for (const order of [
    ['gateway', 'wide'],
    ['wide', 'gateway'],
  ]) {
    const it = await startController({ wide: [{ addresses: ['10.0.0.0/28'] }] })
    await it.service('a', {}, { annotations: { 'metallb.io/address-pool': 'wide' } })
    await it.service('b')
    await it.service('c')
    await it.waitUntilIdle()
    const before = await it.addresses()
    for (const name of order) {
      await it.pool(name, name === 'wide' ? rest : gateway)
      await it.clock.advance(1000)
      assert.deepEqual(await it.addresses(), before, `after ${name}`)
    }
    // It requests the pool that no longer has its address.
    await it.service('a', {}, { annotations: { 'metallb.io/address-pool': 'gateway' } })
    await it.waitUntilIdle()
    assert.deepEqual(await it.addresses(), before)
  }
})

test('reconciler: pools that overlap for a long time are reported, and survive a restart', async () => {
  const it = await startController({ wide: [{ addresses: ['10.0.0.0/30'] }] })
  await it.service('a')
  await it.waitUntilIdle()
  await it.pool('zone', { addresses: ['10.0.0.0/31'] })
  await it.waitUntilIdle()
  it.kill()
  it.start()
  await it.service('b')
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { a: ['10.0.0.0'], b: ['10.0.0.2'] })
  const text = 'zone ConfigurationError spec.addresses: CIDR "10.0.0.0/31" in pool "zone" overlaps'
  assert.equal(it.events.filter((event) => event.startsWith(text)).length, 2, 'one for each start')
})

test('reconciler: after a reinstallation, Services keep their addresses until all pools exist', async () => {
  const pools = { a: { addresses: ['10.0.0.0/30'] }, b: { addresses: ['10.0.1.0/30'] } }
  const it = await startController({ a: [pools.a], b: [pools.b] })
  await it.service('first', { loadBalancerIP: '10.0.1.2' })
  await it.service('second', { loadBalancerIP: '10.0.0.3' })
  await it.waitUntilIdle()
  const before = await it.addresses()
  for (const name of ['first', 'second']) await it.service(name)
  it.kill()
  for (const name of ['a', 'b']) await it.deletePool(name)
  it.start()
  await it.clock.advance(3_600_000)
  await it.service('new')
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { ...before, new: [] })
  await it.pool('a', pools.a)
  for (const ms of [0, 30_000, 0]) await it.clock.advance(ms)
  assert.deepEqual(await it.addresses(), { ...before, new: ['10.0.0.0'] })
  await it.pool('b', pools.b)
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { ...before, new: ['10.0.0.0'] })

  await it.deletePool('b')
  for (const ms of [0, 6000]) await it.clock.advance(ms)
  assert.deepEqual((await it.addresses())['first'], ['10.0.0.1'], 'later, it gets another one soon')
})

test('reconciler: forgets the previous address of a Service that is no LoadBalancer any more', async () => {
  for (const removesAnnotations of [true, false]) {
    const it = await startController({ p: [small] })
    await it.service('s')
    await it.waitUntilIdle()
    await it.deletePool('p')
    for (const ms of [0, 6000]) await it.clock.advance(ms)
    const annotation = async () =>
      (await it.serviceObject('s'))?.metadata.annotations?.['bellwether.io/previous-addresses']
    assert.equal(
      await annotation(),
      '{"service":"d/s","addresses":["10.0.0.0"],"request":"","pools":["p"]}',
    )
    const spec = { type: 'ClusterIP' }
    const metadata = removesAnnotations ? { annotations: null } : {}
    await it.cluster.patch(SERVICES, { namespace: 'd', name: 's' }, { metadata, spec })
    await it.clock.advance(1000)
    assert.equal(await annotation(), undefined)
    // With a deadline that stays, the controller would reconcile without end.
    await it.clock.advance(120_000)
  }
})

test('tenants: thousands of Services on one address, or with long sharing rules, fit into the pool status', async () => {
  const options = { 'bellwether.io/list-holders': 'true', 'bellwether.io/retain-addresses': '1h' }
  const it = await startController({ p: [small, options] })
  const key = 'x'.repeat(250_000)
  const ports = Array.from({ length: 1000 }, (_, index) => ({ port: 1000 + index }))
  for (let index = 0; index < 20; index++) {
    const annotations = { 'metallb.io/allow-shared-ip': key }
    await it.service(`s${index}`, { ports: [{ port: index }] }, { annotations })
  }
  await it.service('deleted', { ports }, { annotations: { 'metallb.io/allow-shared-ip': 'k' } })
  await it.waitUntilIdle()
  await it.deleteService('deleted')
  await it.deleteService('s0')
  await it.waitUntilIdle()
  const status = await it.poolStatus('p')
  const [{ services } = { services: [] }] = status['holders'] as { services: string[] }[]
  const retained = status['retained'] as object[]
  assert.deepEqual([services.length, retained.length], [16, 1])
  assert.ok(JSON.stringify(status).length < 2000)
})

test('reconciler: several addresses of each family come from the pool of that family', async () => {
  const it = await startController({
    v4: [small, ANY_COUNT],
    v6: [{ addresses: ['fd00::1-fd00::4'] }, ANY_COUNT],
  })
  await it.speaker('w1', false)
  const spec = { ipFamilyPolicy: 'RequireDualStack', clusterIPs: ['10.96.0.7', 'fd96::7'] }
  await it.service('s', spec, { annotations: { 'bellwether.io/address-count': '2' } })
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { s: ['10.0.0.0', '10.0.0.1', 'fd00::1', 'fd00::2'] })
})
