/** A Service that needs an address gets a former one, and others get that one last (core/ipam/history/former-addresses.ts). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { flushPromises } from '../../../test/fakes/clock.ts'
import { startController } from '../../../test/fakes/controller.ts'
import type { FakeController } from '../../../test/fakes/controller.ts'
import { requestIps, requestPool } from '../../../test/fakes/services.ts'
import { SERVICES } from '../../ports/resources.ts'

const RIGHT = { addresses: ['192.0.2.10-192.0.2.99'] }
const TYPO = { addresses: ['192.0.22.10-192.0.22.99'] }
const PUBLIC = { addresses: ['198.51.100.10-198.51.100.99'] }
const BEFORE = { b: ['192.0.2.13'], c: ['192.0.2.12'], d: ['192.0.2.11'] }
const HOURS_MS = 23 * 3_600_000
const DAYS_MS = 3 * 86_400_000

/** The addresses follow neither the age nor the names of the Services. */
async function start(pool = RIGHT) {
  const it = await startController({ lan: [pool] })
  for (const [name, [loadBalancerIP]] of Object.entries(BEFORE)) {
    await it.service(name, { loadBalancerIP })
    await it.clock.advance(1000)
    await it.service(name)
  }
  await it.waitUntilIdle()
  return it
}

/** The controller sees all changes first. */
async function pass(it: FakeController, ms: number): Promise<void> {
  await flushPromises()
  await it.clock.advance(ms)
}

async function expectAddresses(it: FakeController, expected: object): Promise<void> {
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), expected)
}

async function changeLeader(it: FakeController): Promise<void> {
  it.kill()
  it.start()
  await it.waitUntilIdle()
}

for (const [what, mistake] of [
  ['a mistyped range', (it: FakeController) => it.pool('lan', TYPO)],
  ['a deleted pool', (it: FakeController) => it.deletePool('lan')],
] as const) {
  test(`former: after ${what}, days and a new leader, each Service gets its address back`, async () => {
    const it = await start()
    await mistake(it)
    await pass(it, DAYS_MS)
    await it.service('a')
    await changeLeader(it)
    await it.deletePool('lan')
    await it.pool('renamed', RIGHT)
    await expectAddresses(it, { a: ['192.0.2.10'], ...BEFORE })
  })
}

test('former: in a full pool, its Services come before an older one that waits', async () => {
  const full = { addresses: ['192.0.2.11-192.0.2.13'] }
  const it = await start(full)
  await it.service('a', {}, { creationTimestamp: '1970-01-01T00:00:00Z' })
  await it.pool('lan', TYPO)
  await pass(it, DAYS_MS)
  await it.pool('lan', full)
  await expectAddresses(it, { a: [], ...BEFORE })
})

test('former: they also come first if the mistyped range was full', async () => {
  const full = { addresses: ['192.0.2.11-192.0.2.13'] }
  const it = await start(full)
  await it.pool('lan', { addresses: ['192.0.22.11-192.0.22.13'] })
  await pass(it, DAYS_MS)
  await it.service('a')
  await it.pool('lan', full)
  await pass(it, DAYS_MS)
  await expectAddresses(it, { a: [], ...BEFORE })
})

test('former: a pool that has had a former address all along is split with a grace', async () => {
  const it = await start()
  await it.pool('lan', PUBLIC)
  await pass(it, DAYS_MS)
  await it.pool('lan', { addresses: [...RIGHT.addresses, ...PUBLIC.addresses] })
  await pass(it, DAYS_MS)
  const before = await it.addresses()
  await it.pool('lan', RIGHT)
  await pass(it, 1000)
  assert.deepEqual(await it.addresses(), before)
  await it.pool('public', PUBLIC)
  await expectAddresses(it, before)
})

test('former: Services without an address return from the pool that is created first', async () => {
  const it = await start()
  await it.deletePool('lan')
  await pass(it, DAYS_MS)
  await it.pool('public', PUBLIC)
  await pass(it, 10_000)
  await it.pool('lan', RIGHT)
  await expectAddresses(it, BEFORE)
})

const ZERO = {
  addresses: ['192.0.2.0/29'],
  serviceAllocation: { namespaceSelectors: [{ matchLabels: { lan: 'yes' } }] },
}

for (const [what, reason, set] of [
  [
    'avoidBuggyIPs',
    '192.0.2.0 is excluded by avoidBuggyIPs of pool "lan"',
    (it: FakeController, isWrong: boolean) => it.pool('lan', { ...ZERO, avoidBuggyIPs: isWrong }),
  ],
  [
    'a label',
    'pool "lan": namespace "d" is not selected',
    (it: FakeController, isWrong: boolean) => it.namespace('d', isWrong ? {} : { lan: 'yes' }),
  ],
] as const) {
  const lose = async (ms: number) => {
    const it = await startController({ lan: [ZERO], public: [PUBLIC] })
    await it.namespace('d', { lan: 'yes' })
    await flushPromises()
    await it.service('web')
    await it.waitUntilIdle()
    await set(it, true)
    await pass(it, ms)
    const moved = await it.addresses()
    assert.notDeepEqual(moved, { web: ['192.0.2.0'] })
    await set(it, false)
    return { it, moved }
  }

  test(`former: a Service that ${what} has moved returns within a day`, async () => {
    await expectAddresses((await lose(HOURS_MS)).it, { web: ['192.0.2.0'] })
  })

  test(`former: later, a Service that ${what} has moved stays, and can request its former address`, async () => {
    const { it, moved } = await lose(DAYS_MS)
    await it.service('new')
    await it.waitUntilIdle()
    const { web, new: other } = await it.addresses()
    assert.deepEqual({ web }, moved)
    assert.notDeepEqual(other, ['192.0.2.0'])
    assert.equal(
      it.warnings.get('web'),
      `lost 192.0.2.0: ${reason}. Correct the cause if it is a mistake, and the Service returns; or accept the change: kubectl -n d annotate --overwrite service web bellwether.io/previous-addresses=${web?.join()}`,
    )
    await it.service('web', {}, requestIps('192.0.2.0'))
    await expectAddresses(it, { web: ['192.0.2.0'], new: other })
  })
}

test('former: the address of a deleted Service goes out last, also after days', async () => {
  const it = await start()
  await it.service('a')
  await it.deleteService('d')
  await pass(it, DAYS_MS)
  await it.service('new', {}, { namespace: 'other' })
  await it.waitUntilIdle()
  await it.service('d')
  await expectAddresses(it, { ...BEFORE, a: ['192.0.2.10'], new: ['192.0.2.14'] })
})

test('former: a request gets it at once, and a full pool gives out the one that became free first', async () => {
  const it = await start({ addresses: ['192.0.2.11-192.0.2.13'] })
  await it.pool('public', PUBLIC)
  for (const name of ['b', 'c', 'd']) await it.deleteService(name)
  await it.service('any')
  await it.service('exact', { loadBalancerIP: '192.0.2.11' })
  await it.clock.advance(0)
  assert.deepEqual(await it.addresses(), { any: ['192.0.2.13'], exact: ['192.0.2.11'] })
})

test('former: a Service that changes its type and back, or its pool and back, has its address again', async () => {
  const it = await start()
  await it.pool('public', PUBLIC)
  await it.service('b', { type: 'ClusterIP' })
  await it.service('c', {}, requestPool('public'))
  await pass(it, DAYS_MS)
  await it.service('b')
  await it.service('c', {}, requestPool('lan'))
  await expectAddresses(it, BEFORE)
})

test('former: a Service does not fall back to a pool that it no longer requests', async () => {
  const it = await startController({ lan: [RIGHT], public: [{ ...PUBLIC, autoAssign: false }] })
  for (const meta of [requestPool('public'), requestPool('lan'), {}]) {
    await it.service('web', {}, meta)
    await it.waitUntilIdle()
  }
  await changeLeader(it)
  await it.deletePool('lan')
  await expectAddresses(it, { web: [] })
})

test('former: after a reinstallation, Services keep their addresses until their own pool exists', async () => {
  const it = await start()
  it.kill()
  await it.deletePool('lan')
  it.start()
  await it.pool('public', PUBLIC)
  await pass(it, DAYS_MS)
  await changeLeader(it)
  await expectAddresses(it, BEFORE)
  assert.match(it.warnings.get('b') ?? '', /^keeps 192.0.2.13 until pool "lan" exists.*Create this/)
  await it.service('d', {}, requestPool('public'))
  await it.waitUntilIdle()
  await it.pool('lan', { addresses: ['192.0.2.13-192.0.2.14'] })
  await expectAddresses(it, { b: BEFORE.b, c: ['192.0.2.14'], d: ['198.51.100.10'] })
})

test('former: the same for the pool of its second family', async () => {
  const six = { addresses: ['fd00::1-fd00::9'] }
  const it = await startController({ lan: [RIGHT], six: [six] })
  await it.speaker('w1')
  await it.service('s', { ipFamilyPolicy: 'PreferDualStack', clusterIPs: ['10.96.0.7', 'fd96::7'] })
  const both = { s: ['192.0.2.10', 'fd00::1'] }
  await expectAddresses(it, both)
  it.kill()
  await it.deletePool('six')
  await it.pool('public', { addresses: ['2001:db8::1-2001:db8::9'] })
  for (let i = 0; i < 2; i++) await changeLeader(it)
  await pass(it, DAYS_MS)
  await expectAddresses(it, both)
})

/** Creates the Services of `from` without their status. */
async function restore(from: FakeController, to: FakeController, suffix = ''): Promise<void> {
  for (const { metadata, spec } of await from.cluster.list(SERVICES, {})) {
    const { namespace = '', name, annotations = {} } = metadata
    await to.cluster.create(SERVICES, {
      metadata: { namespace, name: name + suffix, annotations },
      spec,
    })
  }
}

test('former: a restore without the status brings back each address, with one write', async () => {
  const it = await startController({ lan: [RIGHT] })
  await restore(await start(), it)
  await it.service('new')
  await pass(it, DAYS_MS)
  await expectAddresses(it, { ...BEFORE, new: ['192.0.2.10'] })
  assert.equal(it.writes, 4)
})

test('former: a restored Service whose address is in use gets another one, and a Warning', async () => {
  const it = await startController({ lan: [RIGHT] })
  await it.service('first', { loadBalancerIP: '192.0.2.13' })
  await restore(await start(), it)
  await expectAddresses(it, { ...BEFORE, first: BEFORE.b, b: ['192.0.2.10'] })
  assert.match(it.warnings.get('b') ?? '', /^lost 192.0.2.13: 192.0.2.13 is in use by d\/first/)
})

test('former: a copy under another name inherits nothing', async () => {
  const it = await startController({ lan: [RIGHT] })
  await restore(await start(), it, '2')
  await expectAddresses(it, { b2: ['192.0.2.10'], c2: ['192.0.2.11'], d2: ['192.0.2.12'] })
})
