/** For how many Services a namespace retains addresses, across restarts. The API server is in memory. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeController } from '../../../test/fakes/controller.ts'
import { IP_ADDRESS_POOLS } from '../../ports/resources.ts'

/** Starts a controller with the Services a, b and c. */
async function start() {
  const it = new FakeController()
  await it.namespace('d')
  await it.pool('p', { addresses: ['10.0.0.0/24'] }, { 'bellwether.io/retain-addresses': '24h' })
  it.start()
  const settled = async (change: unknown) => {
    await change
    await it.waitUntilIdle()
  }
  for (const name of ['a', 'b', 'c']) await settled(it.service(name))
  const restart = async (meanwhile?: () => Promise<unknown>) => {
    it.kill()
    await meanwhile?.()
    await settled(it.start())
  }
  const retained = async () => {
    const entries = (await it.poolStatus('p'))['retained'] as { service: string }[]
    return entries.map(({ service }) => service).sort()
  }
  return { it, settled, restart, retained }
}

test('retained-limits: all addresses stay retained if the controller restarts between the deletions', async () => {
  const { it, settled, restart, retained } = await start()
  for (const name of ['a', 'b', 'c']) {
    await settled(it.deleteService(name))
    await restart()
  }
  assert.deepEqual(await retained(), ['d/a', 'd/b', 'd/c'])
})

test('retained-limits: the same if the first one is deleted while no controller runs', async () => {
  const { it, settled, restart, retained } = await start()
  await restart(() => it.deleteService('a'))
  for (const name of ['b', 'c']) await settled(it.deleteService(name))
  assert.deepEqual(await retained(), ['d/a', 'd/b', 'd/c'])
})

test('retained-limits: restarts do not raise the limit', async () => {
  const { it, settled, restart, retained } = await start()
  await settled(it.deleteService('c'))
  for (let i = 0; i < 6; i++) {
    await restart()
    await settled(it.service(`s${i}`))
    await settled(it.deleteService(`s${i}`))
  }
  assert.deepEqual(await retained(), ['d/s3', 'd/s4', 'd/s5'])
})

test('retained-limits: nor do deletions while no controller runs', async () => {
  const { it, settled, restart, retained } = await start()
  await restart(() => it.deleteService('c'))
  for (let i = 0; i < 6; i++) {
    await settled(it.service(`s${i}`))
    await restart(() => it.deleteService(`s${i}`))
  }
  assert.deepEqual(await retained(), ['d/s3', 'd/s4', 'd/s5'])
})

test('retained-limits: all stays retained if an earlier release has stored no limit', async () => {
  const { it, settled, restart, retained } = await start()
  for (const name of ['a', 'b']) await settled(it.deleteService(name))
  await restart(async () => {
    const ref = { namespace: 'metallb-system', name: 'p' }
    const patch = { status: { retainedLimits: null } }
    await it.cluster.patch(IP_ADDRESS_POOLS, ref, patch, { subresource: 'status' })
    await it.deleteService('c')
  })
  assert.deepEqual(await retained(), ['d/a', 'd/b', 'd/c'])
})

test('retained-limits: the status has a limit only while the namespace retains addresses', async () => {
  const { it, settled } = await start()
  await settled(it.deleteService('a'))
  assert.deepEqual((await it.poolStatus('p'))['retainedLimits'], [{ namespace: 'd', services: 3 }])
  await settled(it.service('a'))
  assert.equal((await it.poolStatus('p'))['retainedLimits'], undefined)
})

for (const days of [-2, 2]) {
  test(`retained-limits: addresses stay retained when a date that is ${days} days off is corrected`, async () => {
    const { it, settled, restart, retained } = await start()
    await settled(it.deleteService('a'))
    it.clock.dateErrorMs -= days * 86_400_000
    await settled(it.clock.advance(60_000))
    const [entry] = (await it.poolStatus('p'))['retained'] as { until: string }[]
    assert.equal(Math.round((Date.parse(entry?.until ?? '') - it.clock.unixMs()) / 3_600_000), 24)
    await settled(it.deleteService('b'))
    await restart()
    assert.deepEqual(await retained(), ['d/a', 'd/b'])
  })
}
