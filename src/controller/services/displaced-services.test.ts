/** A Service that loses its address without asking for another returns to it (core/ipam/history/former-addresses.ts). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { flushPromises } from '../../../test/fakes/clock.ts'
import { startController } from '../../../test/fakes/controller.ts'
import type { FakeController } from '../../../test/fakes/controller.ts'
import { requestIps, requestPool } from '../../../test/fakes/services.ts'
import { healthy } from '../../../test/fakes/snapshot.ts'
import type { Obj } from '../../../test/fakes/snapshot.ts'
import { ADDRESS_COUNT, ALLOW_SHARED_IP, MAX_COUNT } from '../../core/config/annotations.ts'
import { IP_ADDRESS_POOLS, SERVICES } from '../../ports/resources.ts'
import { findProblems } from '../../report/problems.ts'

const LAN = { addresses: ['192.0.2.10-192.0.2.99'] }
const TYPO = { addresses: ['192.0.2.19-192.0.2.99'] }
const PUBLIC = { addresses: ['198.51.100.10-198.51.100.99'] }
const SHARED = { annotations: { [ALLOW_SHARED_IP]: 'k' } }
const HOURS_MS = 23 * 3_600_000

/** Lets time pass under a new leader. */
async function pass(it: FakeController, ms: number): Promise<void> {
  await it.waitUntilIdle()
  it.kill()
  it.start()
  await flushPromises()
  await it.clock.advance(ms)
}

async function expectAddresses(it: FakeController, expected: object): Promise<void> {
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), expected)
}

async function displace(): Promise<FakeController> {
  const it = await startController({ lan: [LAN] })
  await it.service('web')
  await it.waitUntilIdle()
  await it.pool('lan', TYPO)
  await pass(it, HOURS_MS)
  await expectAddresses(it, { web: ['192.0.2.19'] })
  return it
}

async function findDisplaced({ cluster }: FakeController) {
  const services = (await cluster.list(SERVICES, {})) as Obj[]
  const pools = (await cluster.list(IP_ADDRESS_POOLS, {})) as Obj[]
  const problems = findProblems(healthy({ services, pools }))
  return problems.filter(({ reason }) => reason.includes('displaced'))
}

test('displaced: a Service returns from a valid address after 23 hours, and that is no loss', async () => {
  const it = await displace()
  it.warnings.clear()
  await it.pool('lan', LAN)
  await expectAddresses(it, { web: ['192.0.2.10'] })
  assert.deepEqual([[...it.warnings], await findDisplaced(it)], [[], []])
})

/** Returns a function that runs the command of the reports, and waits for the controller. */
async function findAcceptCommand(it: FakeController): Promise<() => Promise<void>> {
  const [problem] = await findDisplaced(it)
  const command = /kubectl -n d annotate --overwrite service web (\S+)=(\S+)$/
  const [, key = '', value] = command.exec(problem?.remedy ?? '') ?? assert.fail('no command')
  const patch = { metadata: { annotations: { [key]: value } } }
  return async () => {
    await it.cluster.patch(SERVICES, { namespace: 'd', name: 'web' }, patch)
    await it.waitUntilIdle()
  }
}

for (const hasLeader of [true, false]) {
  test(`displaced: the reports name it, with a command that accepts its address ${hasLeader ? 'at once' : 'for the next leader'}`, async () => {
    const it = await displace()
    const [problem] = await findDisplaced(it)
    assert.match(problem?.reason ?? '', /^displaced: from 192.0.2.10: 192.0.2.10 is in no pool$/)
    const accept = await findAcceptCommand(it)
    if (!hasLeader) it.kill()
    await accept()
    if (!hasLeader) it.start()
    await it.waitUntilIdle()
    assert.deepEqual(await findDisplaced(it), [])
    await it.pool('lan', LAN)
    await expectAddresses(it, { web: ['192.0.2.19'] })
  })
}

test('displaced: after a later move, that command neither moves the Service nor accepts the move', async () => {
  const it = await displace()
  const accept = await findAcceptCommand(it)
  await accept()
  await accept()
  await it.pool('lan', { addresses: ['192.0.2.30-192.0.2.99'] })
  await expectAddresses(it, { web: ['192.0.2.30'] })
  await accept()
  await expectAddresses(it, { web: ['192.0.2.30'] })
  await pass(it, HOURS_MS)
  await it.pool('lan', LAN)
  await expectAddresses(it, { web: ['192.0.2.19'] })
})

test('displaced: that command accepts the further addresses of a Service that requests its first one', async () => {
  const pool = (...addresses: string[]) => it.pool('lan', { addresses }, { [MAX_COUNT]: '2' })
  const it = await startController({})
  await pool('192.0.2.10-192.0.2.99')
  const annotations = { ...requestIps('192.0.2.10').annotations, [ADDRESS_COUNT]: '2' }
  await it.service('web', {}, { annotations })
  await expectAddresses(it, { web: ['192.0.2.10', '192.0.2.11'] })
  await pool('192.0.2.10/32', '192.0.2.19-192.0.2.99')
  await expectAddresses(it, { web: ['192.0.2.10', '192.0.2.19'] })
  const accept = await findAcceptCommand(it)
  await accept()
  assert.deepEqual(await findDisplaced(it), [])
  await pool('192.0.2.10-192.0.2.99')
  await expectAddresses(it, { web: ['192.0.2.10', '192.0.2.19'] })
})

for (const [what, end] of [
  ['takes its change back', (it) => it.service('mail', { ports: [{ port: 25 }] }, SHARED)],
  ['is alone there', (it) => it.service('web', { ports: [{ port: 81 }] }, SHARED)],
] as const satisfies [string, (it: FakeController) => Promise<void>][]) {
  test(`displaced: after a conflict of ports, a Service returns when it ${what}`, async () => {
    const it = await startController({ lan: [LAN] })
    await it.service('web', {}, SHARED)
    await it.service('mail', { ports: [{ port: 25 }] }, SHARED)
    await it.waitUntilIdle()
    await it.service('mail', {}, SHARED)
    await pass(it, HOURS_MS)
    await expectAddresses(it, { mail: ['192.0.2.11'], web: ['192.0.2.10'] })
    await end(it)
    await expectAddresses(it, { mail: ['192.0.2.10'], web: ['192.0.2.10'] })
  })
}

test('displaced: a request that ends while the Service has no address brings none back', async () => {
  const onRequest = { ...PUBLIC, autoAssign: false }
  const it = await startController({ lan: [LAN], public: [onRequest] })
  await it.service('db', {}, requestPool('public'))
  await it.waitUntilIdle()
  await it.deletePool('public')
  await it.waitUntilIdle()
  it.kill()
  await it.service('db')
  it.start()
  await it.waitUntilIdle()
  await it.pool('public', onRequest)
  await expectAddresses(it, { db: ['192.0.2.10'] })
  await it.deletePool('lan')
  await expectAddresses(it, { db: [] })
})

test('displaced: a Service that requests another pool while its own is deleted is not displaced', async () => {
  const it = await startController({ lan: [LAN] })
  await it.service('web')
  await it.waitUntilIdle()
  await it.deletePool('lan')
  await it.service('web', {}, requestPool('public'))
  await it.waitUntilIdle()
  await it.pool('public', PUBLIC)
  await expectAddresses(it, { web: ['198.51.100.10'] })
  assert.deepEqual(await findDisplaced(it), [])
})

test('displaced: a restored Service returns to the address of its backup', async () => {
  const it = await startController({ lan: [LAN], public: [PUBLIC] })
  await it.service('web')
  await it.waitUntilIdle()
  const { annotations = {} } = (await it.serviceObject('web'))?.metadata ?? {}
  await it.service('web', {}, requestPool('public'))
  await it.waitUntilIdle()
  await it.deleteService('web')
  await it.service('web', {}, { annotations })
  await expectAddresses(it, { web: ['192.0.2.10'] })
})
