/** A change costs no decision about the Services of other tenants, and no tenant delays another one. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import { flushPromises } from '../../../test/fakes/clock.ts'
import { FakeController, startController } from '../../../test/fakes/controller.ts'
import {
  ADDRESS_COUNT,
  ADDRESS_POOL,
  ALLOW_EGRESS,
  ALLOW_SHARED_IP,
  EGRESS,
  MAX_COUNT,
  PREVIOUS_ADDRESSES,
} from '../../core/config/annotations.ts'
import { MAX_NAMED_POOLS } from '../../core/ipam/candidate-pools.ts'
import { IP_ADDRESS_POOLS } from '../../ports/resources.ts'
import { ServiceDecisions } from './service-decisions.ts'

/** Returns a function that lists the Services decided since its last call. */
function watchDecisions(t: TestContext) {
  const { mock } = t.mock.method(ServiceDecisions.prototype, 'converge')
  return () => {
    const keys = mock.calls.map(({ arguments: [{ service }] }) => service.key)
    mock.resetCalls()
    return keys
  }
}

const selecting = (tenant: string) => ({
  serviceAllocation: { namespaceSelectors: [{ matchLabels: { tenant } }] },
})

/** Each tenant has a pool of one address, and a Service that waits for it. */
async function startTenants(t: TestContext) {
  const it = new FakeController()
  const addTenant = async (i: number) => {
    const namespace = `t${i}`
    await it.namespace(namespace, { tenant: namespace })
    await it.pool(namespace, { addresses: [`10.0.${i}.1/32`], ...selecting(namespace) })
    for (const name of ['a', 'b']) await it.service(`${name}${i}`, {}, { namespace })
  }
  for (let i = 0; i <= MAX_NAMED_POOLS; i++) await addTenant(i)
  const take = watchDecisions(t)
  it.start()
  const decided = async () => {
    await it.waitUntilIdle()
    await it.clock.advance(5000)
    return [...new Set(take())].sort()
  }
  await decided()
  return { it, addTenant, decided }
}

test('controller/many-tenants: a change concerns only the Services of its tenant', async (t) => {
  const { it, addTenant, decided } = await startTenants(t)
  await addTenant(99)
  assert.deepEqual(await decided(), ['t99/a99', 't99/b99'])
  await it.pool('t1', { addresses: ['10.0.1.1-10.0.1.2'], ...selecting('t1') })
  assert.deepEqual(await decided(), ['t1/b1'], 'a1 keeps all that it has')
  await it.pool('t1', { addresses: ['10.0.1.1-10.0.1.2'], avoidBuggyIPs: true, ...selecting('t1') })
  assert.deepEqual(await decided(), [], 'it excludes neither address')
  await it.pool('t1', { addresses: ['10.0.1.1/32'], ...selecting('t1') })
  assert.deepEqual(await decided(), ['t1/b1'], 'only b1 has the removed address')
  for (const tenant of ['another', 't1']) {
    await it.pool('t1', { addresses: ['10.0.1.1-10.0.1.2'], ...selecting(tenant) })
    assert.deepEqual(await decided(), ['t1/a1', 't1/b1'])
  }
  await it.namespace('empty')
  assert.deepEqual(await decided(), [])
  await it.namespace('t2', { tenant: 't2', more: 'label' })
  assert.deepEqual(await decided(), [], 'the same pool selects it')
  await it.namespace('t2', { tenant: 'another' })
  assert.deepEqual(await decided(), ['t2/a2', 't2/b2'])
  await it.service('a3', { type: 'ClusterIP' }, { namespace: 't3' })
  assert.deepEqual(await decided(), ['t3/a3', 't3/b3'])
  const { a99, b1, b3 } = await it.addresses()
  assert.deepEqual([a99, b1, b3], [['10.0.99.1'], ['10.0.1.2'], ['10.0.3.1']])
})

function pauseOften(t: TestContext, { clock }: FakeController): void {
  const now = clock.now.bind(clock)
  let elapsedMs = 0
  t.mock.method(clock, 'now', () => now() + elapsedMs++)
}

/** Starts beside 300 Services of `d` that request one address. From then on, each pass pauses often. */
async function startLargeTenant(t: TestContext) {
  const it = new FakeController()
  for (const name of ['d', 'other']) await it.namespace(name, { tenant: name })
  await it.pool('p', { addresses: ['10.0.0.0/24'], ...selecting('d') })
  await it.pool('q', { addresses: ['10.0.1.0/24'], ...selecting('other') })
  for (let i = 0; i < 300; i++) await it.service(`s${1000 + i}`, { loadBalancerIP: '10.0.0.9' })
  it.start()
  await it.waitUntilIdle()
  const take = watchDecisions(t)
  pauseOften(t, it)
  /** Creates a Service in each namespace. Returns the order of their first decisions, and of that about the last of the 300. */
  const createDuringPass = async () => {
    await flushPromises()
    await it.service('web', {}, { namespace: 'other' })
    await it.service('younger')
    await it.waitUntilIdle()
    return [...new Set(take())].filter((key) => /web|younger|s1299/.test(key))
  }
  return { it, createDuringPass }
}

test('controller/many-tenants: a new Service does not wait for all that wait for a freed address', async (t) => {
  const { it, createDuringPass } = await startLargeTenant(t)
  await it.deleteService('s1000')
  assert.deepEqual(await createDuringPass(), ['d/younger', 'other/web', 'd/s1299'])
  const { s1001, web } = await it.addresses()
  assert.deepEqual([s1001, web], [['10.0.0.9'], ['10.0.1.0']])
})

test('controller/many-tenants: only a new Service of the same pool waits for all that an edit of it concerns', async (t) => {
  const { it, createDuringPass } = await startLargeTenant(t)
  await it.pool('p', { addresses: ['10.0.0.0/25'], ...selecting('d') })
  assert.deepEqual(await createDuringPass(), ['other/web', 'd/s1299', 'd/younger'])
})

test('controller/many-tenants: nor does another Service wait that arrives together with the edit', async (t) => {
  const { it, createDuringPass } = await startLargeTenant(t)
  await it.pool('p', { addresses: ['10.0.0.0/25'], ...selecting('d') })
  await it.service('web-at-once', {}, { namespace: 'other' })
  assert.deepEqual((await createDuringPass()).slice(0, 3), [
    'other/web-at-once',
    'other/web',
    'd/s1299',
  ])
})

test('controller/many-tenants: a pool that gives them no address costs no decision about many pending Services', async (t) => {
  const it = await startController({ p: [{ addresses: ['10.0.0.0/32'] }] })
  for (let i = 0; i < 300; i++) await it.service(`s${1000 + i}`)
  await it.service('web', { loadBalancerIP: '10.0.1.0' })
  await it.waitUntilIdle()
  const take = watchDecisions(t)
  await it.pool('q', { addresses: ['10.0.1.0/24'], autoAssign: false })
  await it.waitUntilIdle()
  assert.deepEqual(new Set(take()), new Set(['d/web']))
  await it.pool('q', { addresses: ['10.0.1.0/24'], autoAssign: true })
  await it.waitUntilIdle()
  assert.deepEqual((await it.addresses())['s1001'], ['10.0.1.1'])
})

test('controller/many-tenants: a label or a priority of a full pool costs no decision about its Services', async (t) => {
  const it = await startController({
    p: [{ addresses: ['10.0.0.0/30'], serviceAllocation: { priority: 2 } }],
  })
  for (let i = 0; i < 300; i++)
    await it.service(`s${1000 + i}`, {}, { annotations: i % 2 ? {} : { [ADDRESS_POOL]: 'p' } })
  await it.waitUntilIdle()
  const take = watchDecisions(t)
  const { metadata } = (await it.poolObject('p')) ?? assert.fail()
  await it.cluster.patch(IP_ADDRESS_POOLS, metadata, { metadata: { labels: { chart: '2' } } })
  await it.waitUntilIdle()
  await it.pool('p', { serviceAllocation: { priority: 1 } })
  await it.waitUntilIdle()
  assert.deepEqual(take(), [])
  await it.pool('p', { addresses: ['10.0.0.0/29'] })
  await it.waitUntilIdle()
  assert.equal(Object.values(await it.addresses()).flat().length, 8)
})

test('controller/many-tenants: a limit of a pool concerns only the Services that request what it can limit', async (t) => {
  const it = await startController({ p: [{ addresses: ['10.0.0.0/24'] }] })
  await it.service('plain')
  await it.service('several', {}, { annotations: { [ADDRESS_COUNT]: '3' } })
  await it.service('egress', {}, { annotations: { [EGRESS]: 'true' } })
  await it.waitUntilIdle()
  const take = watchDecisions(t)
  const { metadata } = (await it.poolObject('p')) ?? assert.fail()
  for (const annotations of [{ [MAX_COUNT]: '2' }, { [ALLOW_EGRESS]: 'false' }]) {
    await it.cluster.patch(IP_ADDRESS_POOLS, metadata, { metadata: { annotations } })
    await it.waitUntilIdle()
    assert.deepEqual(new Set(take()), new Set(['d/several', 'd/egress']))
  }
})

test('controller/many-tenants: while many on an address change their key, each change costs few decisions', async (t) => {
  const it = await startController({ p: [{ addresses: ['10.0.0.0/24'] }] })
  const setKey = (i: number, key: string) =>
    it.service(
      `s${1000 + i}`,
      { loadBalancerIP: '10.0.0.9', ports: [{ port: 1000 + i }] },
      { annotations: { [ALLOW_SHARED_IP]: key } },
    )
  for (let i = 0; i < 130; i++) await setKey(i, 'old')
  await it.waitUntilIdle()
  for (let i = 0; i < 120; i++) await setKey(i, 'new')
  await setKey(130, 'new')
  await it.waitUntilIdle()
  const take = watchDecisions(t)
  await setKey(120, 'new')
  await it.deleteService('s1121')
  await it.waitUntilIdle()
  assert.deepEqual(new Set(take()), new Set(['d/s1120']))
  for (let i = 122; i < 130; i++) {
    assert.deepEqual((await it.addresses())['s1130'], [])
    await setKey(i, 'new')
    await it.waitUntilIdle()
  }
  assert.deepEqual(new Set(Object.values(await it.addresses()).map(String)), new Set(['10.0.0.9']))
})

test('controller/many-tenants: among many that wait, two Services exchange addresses when a port of one becomes free', async () => {
  const it = await startController({ p: [{ addresses: ['10.0.0.0/24'] }] })
  const [X, Y] = ['10.0.0.1', '10.0.0.2']
  const request = (name: string, loadBalancerIP: string, ports: readonly number[]) =>
    it.service(
      name,
      { loadBalancerIP, ports: ports.map((port) => ({ port })) },
      { annotations: { [ALLOW_SHARED_IP]: 'k' } },
    )
  const ports = Array.from({ length: 101 }, (_, i) => 1000 + i)
  for (const port of ports) await request(`s${port}`, X, [port])
  await request('a', X, [80])
  await request('obstacle', X, [81])
  await request('b', Y, [80, 81])
  await request('c', Y, ports)
  await it.waitUntilIdle()
  for (const port of ports) await request(`s${port}`, Y, [port])
  await it.waitUntilIdle()
  await request('a', Y, [80])
  await request('b', X, [80, 81])
  await it.waitUntilIdle()
  await it.deleteService('obstacle')
  await it.waitUntilIdle()
  const { a, b } = await it.addresses()
  assert.deepEqual([a, b], [[Y], [X]])
})

/**
 * Starts beside 300 Services of `d` from a backup, which have had the first addresses of the only pool. `web` of another tenant
 * arrives after `count` decisions. Returns the number of Services that got an address in between, and the addresses.
 */
async function startBesideBackup(t: TestContext, range: string, count: number) {
  const it = new FakeController()
  for (const name of ['d', 'other']) await it.namespace(name)
  await it.pool('p', { addresses: [range] })
  for (let i = 0; i < 300; i++) {
    const addresses = [`10.0.${i >> 8}.${i & 255}`]
    const record = JSON.stringify({ service: `d/s${1000 + i}`, addresses })
    await it.service(`s${1000 + i}`, {}, { annotations: { [PREVIOUS_ADDRESSES]: record } })
  }
  const take = watchDecisions(t)
  pauseOften(t, it)
  if (count === 0) await it.service('web', {}, { namespace: 'other' })
  it.start()
  if (count > 0) {
    const now = it.clock.now.bind(it.clock)
    let decided = 0
    t.mock.method(it.clock, 'now', () => {
      const isDue = decided < count && (decided += take().length) >= count
      if (isDue) void it.service('web', {}, { namespace: 'other' })
      return now()
    })
  }
  await it.waitUntilIdle()
  const { s1000, s1299, web } = await it.addresses()
  return { waited: take().indexOf('other/web'), addresses: [s1000, s1299, web] }
}

for (const [when, count] of [
  ['before', 0],
  ['during', 50],
] as const) {
  test(`controller/many-tenants: a Service that arrives ${when} the first pass does not wait for those from a backup`, async (t) => {
    const { waited, addresses } = await startBesideBackup(t, '10.0.0.0/23', count)
    assert.deepEqual(addresses, [['10.0.0.0'], ['10.0.1.43'], ['10.0.1.44']])
    assert.ok(waited >= 0 && waited <= 30, `${waited} decisions`)
  })

  test(`controller/many-tenants: a Service that arrives ${when} the first pass takes no address of a backup from a full pool`, async (t) => {
    const { addresses } = await startBesideBackup(t, '10.0.0.0-10.0.1.43', count)
    assert.deepEqual(addresses, [['10.0.0.0'], ['10.0.1.43'], []])
  })
}
