/** The order in which Services get scarce addresses, and the events of those that wait. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import { flushPromises } from '../../../test/fakes/clock.ts'
import { startController } from '../../../test/fakes/controller.ts'
import type { FakeController } from '../../../test/fakes/controller.ts'
import { ALLOW_SHARED_IP } from '../../core/config/annotations.ts'

const namesOf = (prefix: string, length: number) =>
  Array.from({ length }, (_, i) => `${prefix}${1000 + i}`)

/** Begins a pass that pauses, so that the next changes arrive together. */
async function beginLongPass(t: TestContext, it: FakeController): Promise<void> {
  for (const name of namesOf('busy', 100)) await it.service(name, { type: 'ClusterIP' })
  await it.waitUntilIdle()
  const now = it.clock.now.bind(it.clock)
  let elapsedMs = 0
  t.mock.method(it.clock, 'now', () => now() + elapsedMs++)
  await it.namespace('d', { busy: 'yes' })
  await flushPromises()
}

for (const count of [1, 30, 150]) {
  for (const [how, free] of [
    ['is deleted', (it) => it.deleteService('a-holder')],
    ['changes its type', (it) => it.service('a-holder', { type: 'ClusterIP' })],
  ] as const satisfies [string, (it: FakeController) => Promise<void>][]) {
    test(`controller/waiting-services: the oldest of ${count} gets the address if a new one arrives while its holder ${how}`, async (t) => {
      const it = await startController({ lan: [{ addresses: ['10.0.0.0/32'] }] })
      for (const name of ['a-holder', ...namesOf('s', count)]) await it.service(name)
      await beginLongPass(t, it)
      await free(it)
      await it.service('young')
      await it.waitUntilIdle()
      assert.partialDeepStrictEqual(await it.addresses(), { s1000: ['10.0.0.0'] })
      assert.match(it.warnings.get('young') ?? '', /all 1 IPv4 addresses in use/)
    })
  }
}

test('controller/waiting-services: Services that arrive together get the last addresses by age', async (t) => {
  const it = await startController({ lan: [{ addresses: ['10.0.0.0/29'] }] })
  await beginLongPass(t, it)
  const older = namesOf('s', 8)
  for (const name of older) await it.service(name)
  for (const name of namesOf('t', 30)) await it.service(name, { type: 'ClusterIP' })
  await it.service('young')
  await it.waitUntilIdle()
  const addresses = await it.addresses()
  assert.deepEqual(
    [...older, 'young'].map((name) => addresses[name]),
    [...older.map((_, i) => [`10.0.0.${i}`]), []],
  )
})

test('controller/waiting-services: a Warning is not recorded again for another holder, but for another cause', async () => {
  const it = await startController({ lan: [{ addresses: ['10.0.0.0/32'] }] })
  const share = (name: string, port: number, key: string) =>
    it.service(
      name,
      { loadBalancerIP: '10.0.0.0', ports: [{ port }] },
      { annotations: { [ALLOW_SHARED_IP]: key } },
    )
  const holders = namesOf('holder', 5)
  for (const [i, name] of holders.entries()) await share(name, 1 + i, 'k')
  await share('web', 80, 'other')
  await it.waitUntilIdle()
  const listEvents = () => it.events.filter((line) => line.startsWith('web '))
  assert.match(listEvents().join(), /in use by d\/holder1000/)
  for (const name of holders.slice(0, -1)) {
    await it.deleteService(name)
    await it.waitUntilIdle()
  }
  assert.equal(listEvents().length, 1)
  await share('web', 5, 'k')
  await it.waitUntilIdle()
  assert.match(listEvents().at(1) ?? '', /in use by d\/holder1004: port TCP\/5/)
})
