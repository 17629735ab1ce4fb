/** What the controller knows of deleted Services (core/ipam/history/deleted-services.ts). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startController } from '../../../test/fakes/controller.ts'
import type { FakeController } from '../../../test/fakes/controller.ts'
import { ALLOW_SHARED_IP } from '../../core/config/annotations.ts'
import { SERVICES } from '../../ports/resources.ts'

const LAN = { addresses: ['192.0.2.10-192.0.2.99'] }
const PUBLIC = { addresses: ['198.51.100.10-198.51.100.99'] }
const SHARED = { annotations: { [ALLOW_SHARED_IP]: 'k' } }
const RETAINS = { 'bellwether.io/retain-addresses': '1h' }

async function expectAddresses(it: FakeController, expected: object): Promise<void> {
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), expected)
}

test('deleted: a Service that is created again gets the pool and the shared address of a new one', async () => {
  const it = await startController({ public: [PUBLIC] })
  for (const name of ['tcp', 'udp']) await it.service(name)
  await it.waitUntilIdle()
  for (const name of ['tcp', 'udp']) await it.deleteService(name)
  await it.service('tcp', {}, SHARED)
  await it.service('udp', { ports: [{ port: 80, protocol: 'UDP' }] }, SHARED)
  await expectAddresses(it, { tcp: ['198.51.100.10'], udp: ['198.51.100.10'] })
  for (const name of ['tcp', 'udp']) await it.deleteService(name)
  await it.pool('team', { ...LAN, serviceAllocation: { priority: 1, namespaces: ['d'] } })
  await it.service('tcp')
  await expectAddresses(it, { tcp: ['192.0.2.10'] })
})

test('deleted: the next leader knows its address, also if it is created again before that starts', async () => {
  const it = await startController({ lan: [LAN] })
  for (const name of ['a', 'b', 'c']) await it.service(name)
  await it.waitUntilIdle()
  for (const name of ['a', 'b', 'c']) await it.deleteService(name)
  await it.waitUntilIdle()
  it.kill()
  await it.service('c')
  it.start()
  await it.waitUntilIdle()
  for (const name of ['new', 'b']) await it.service(name)
  await expectAddresses(it, { b: ['192.0.2.11'], c: ['192.0.2.12'], new: ['192.0.2.13'] })
  const { deleted } = await it.poolStatus('lan')
  assert.deepEqual(deleted, [{ service: 'd/a', addresses: ['192.0.2.10'] }])
})

test('deleted: after its retention, its address goes out last, also if no leader has seen the deletion', async () => {
  const it = await startController({})
  await it.pool('lan', LAN, RETAINS)
  await it.service('web')
  await it.waitUntilIdle()
  it.kill()
  await it.deleteService('web')
  it.start()
  await it.waitUntilIdle()
  await it.clock.advance(3_600_000)
  for (const name of ['new', 'web']) await it.service(name)
  await expectAddresses(it, { new: ['192.0.2.11'], web: ['192.0.2.10'] })
})

test('deleted: the status of a pool names 256 Services in all, among them the retained ones', async () => {
  const it = await startController({})
  await it.namespace('e')
  await it.pool('lan', { addresses: ['10.0.0.0/16'] }, RETAINS)
  for (let i = 0; i <= 256; i++) {
    // Each one in `d` ends the retention of the one before.
    const namespace = i === 0 ? 'e' : 'd'
    await it.service(`s${i}`, {}, { namespace })
    await it.clock.advance(0)
    await it.cluster.delete(SERVICES, { namespace, name: `s${i}` })
  }
  await it.waitUntilIdle()
  const status = await it.poolStatus('lan')
  const list = (field: string) => (status[field] as { service: string }[]).map((it) => it.service)
  assert.deepEqual(list('retained').sort(), ['d/s256', 'e/s0'])
  assert.equal(new Set([...list('deleted'), ...list('retained')]).size, 256)
  assert.deepEqual(list('deleted').slice(0, 2), ['e/s0', 'd/s2'])
})
