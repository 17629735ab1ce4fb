/** A change of a Service that has an address does not wait for the long pass of another tenant, and shuffles nothing. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import { flushPromises } from '../../../test/fakes/clock.ts'
import { FakeController } from '../../../test/fakes/controller.ts'
import { ALLOW_SHARED_IP, PREVIOUS_ADDRESSES } from '../../core/config/annotations.ts'
import { MAX_IN_A_ROW, MAX_SHORT_PASS } from './pass-order.ts'
import { ServiceDecisions } from './service-decisions.ts'

const BUSY = Array.from({ length: 3 * MAX_IN_A_ROW }, (_, i) => `busy${1000 + i}`)
const MANY = Array.from({ length: MAX_IN_A_ROW + 1 }, (_, i) => `s${1000 + i}`)
const SHARED = { annotations: { [ALLOW_SHARED_IP]: 'k' } }
const OTHER = { namespace: 'other' }

/** Begins a long pass about the Services of `busy`. `isEarly`: the controller has decided about this Service before the end of that pass. */
async function startLongPass(
  t: TestContext,
  range: string,
  prepare: (it: FakeController) => Promise<void>,
  busy = BUSY,
) {
  const it = new FakeController()
  for (const name of ['d', 'other', 'busy']) await it.namespace(name)
  await it.pool('lan', { addresses: [range], serviceAllocation: { namespaces: ['d', 'other'] } })
  await it.pool('busy', {
    addresses: ['10.9.0.0/32'],
    serviceAllocation: { namespaceSelectors: [{ matchLabels: { busy: 'yes' } }] },
  })
  for (const name of busy) await it.service(name, {}, { namespace: 'busy' })
  await prepare(it)
  it.start()
  await it.waitUntilIdle()
  const now = it.clock.now.bind(it.clock)
  let elapsedMs = 0
  const { mock } = t.mock.method(ServiceDecisions.prototype, 'converge')
  t.mock.method(it.clock, 'now', () => now() + elapsedMs++)
  await it.namespace('busy', { busy: 'yes' })
  await flushPromises()
  const isEarly = (key: string) => {
    const keys = mock.calls.map(({ arguments: [{ service }], result }) => result && service.key)
    const end = keys.indexOf(`busy/${busy.at(-1)}`)
    assert.ok(end >= 0, 'there was no long pass')
    return keys.slice(0, end).includes(key)
  }
  return { it, isEarly }
}

test('controller/changes-in-between: a Service gets the address that it now requests', async (t) => {
  const { it, isEarly } = await startLongPass(t, '10.0.0.0/24', (it) => it.service('web'))
  await it.service('web', { loadBalancerIP: '10.0.0.9' })
  await it.waitUntilIdle()
  assert.deepEqual((await it.addresses())['web'], ['10.0.0.9'])
  assert.ok(isEarly('d/web'))
})

test('controller/changes-in-between: a new Service does not wait for some dozen others either', async (t) => {
  const busy = BUSY.slice(0, 3 * MAX_SHORT_PASS)
  const { it, isEarly } = await startLongPass(t, '10.0.0.0/24', () => Promise.resolve(), busy)
  await it.service('web')
  await it.waitUntilIdle()
  assert.ok(isEarly('d/web'))
})

for (const [what, free] of [
  ['is deleted', (it) => it.deleteService('holder')],
  ['is no LoadBalancer any more', (it) => it.service('holder', { type: 'ClusterIP' })],
] as const satisfies [string, (it: FakeController) => Promise<void>][]) {
  test(`controller/changes-in-between: the oldest waiting Service gets the address of one that ${what}`, async (t) => {
    const { it, isEarly } = await startLongPass(t, '10.0.0.0/32', async (it) => {
      for (const name of ['holder', 'waiting', 'younger']) await it.service(name)
    })
    await free(it)
    await it.waitUntilIdle()
    const { waiting, younger } = await it.addresses()
    assert.deepEqual([waiting, younger], [['10.0.0.0'], []])
    assert.ok(isEarly('d/waiting'))
  })
}

async function share(it: FakeController): Promise<void> {
  await it.service('holder', {}, SHARED)
  await it.service('web', { ports: [{ port: 443 }] }, { ...SHARED, ...OTHER })
}

test('controller/changes-in-between: a Service that takes a port of another namespace leaves the address', async (t) => {
  const { it, isEarly } = await startLongPass(t, '10.0.0.0/24', share)
  await it.service('web', {}, { ...SHARED, ...OTHER })
  await it.waitUntilIdle()
  const { holder, web } = await it.addresses()
  assert.deepEqual([holder, web], [['10.0.0.0'], ['10.0.0.1']])
  assert.ok(isEarly('other/web'))
})

test('controller/changes-in-between: a Service keeps its address with the port of one that is about to leave it', async (t) => {
  const { it } = await startLongPass(t, '10.0.0.0/24', share)
  await it.service('holder', { type: 'ClusterIP' }, SHARED)
  for (const name of MANY) await it.service(name)
  await it.service('web', {}, { ...SHARED, ...OTHER })
  await it.waitUntilIdle()
  assert.deepEqual((await it.addresses())['web'], ['10.0.0.0'])
})

const record = JSON.stringify({ service: 'a/web', addresses: ['10.0.0.0'] })
for (const [what, spec, annotations] of [
  ['requests', { loadBalancerIP: '10.0.0.0' }, {}],
  ['has had', {}, { [PREVIOUS_ADDRESSES]: record }],
] as const) {
  test(`controller/changes-in-between: an address that a long pass frees goes to the older Service that ${what} it`, async () => {
    const it = new FakeController()
    for (const name of ['a', 'd']) await it.namespace(name)
    await it.pool('lan', { addresses: ['10.0.0.0/32'] })
    await it.service('holder')
    it.start()
    await it.waitUntilIdle()
    it.kill()
    await it.pool('dmz', { addresses: ['10.0.1.0/32'], autoAssign: false })
    await it.service('holder', { loadBalancerIP: '10.0.1.0' })
    await it.service('web', spec, { namespace: 'a', annotations })
    for (const name of MANY) await it.service(name)
    it.start()
    await it.waitUntilIdle()
    const { holder, web } = await it.addresses()
    assert.deepEqual([holder, web], [['10.0.1.0'], ['10.0.0.0']])
  })
}

test('controller/changes-in-between: an address that a long pass frees goes to a waiting Service, not to a new one', async (t) => {
  const it = new FakeController()
  await it.namespace('d')
  await it.pool('lan', { addresses: ['10.0.0.0/32'] })
  const others = BUSY.slice(0, 3 * MAX_SHORT_PASS)
  await it.service('a-holder')
  await it.service('waiting')
  it.start()
  await it.waitUntilIdle()
  const now = it.clock.now.bind(it.clock)
  let elapsedMs = 0
  t.mock.method(it.clock, 'now', () => now() + elapsedMs++)
  const unserved = { type: 'ClusterIP' }
  await Promise.all(['a-holder', ...others].map((name) => it.service(name, unserved)))
  await flushPromises()
  await it.service('new')
  await it.waitUntilIdle()
  assert.partialDeepStrictEqual(await it.addresses(), { waiting: ['10.0.0.0'] })
})
