/** Addresses and statuses that stay unchanged when pools, Services or other controllers change something. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeController } from '../../../test/fakes/controller.ts'
import { flushPromises } from '../../../test/fakes/clock.ts'
import { SERVICES } from '../../ports/resources.ts'

const NAMES = ['a', 'b', 'c']
const REF = { namespace: 'd', name: 's' }
const small = { addresses: ['10.0.0.0/29'] }

async function started(pool: object) {
  const it = new FakeController()
  await it.namespace('d')
  await it.pool('p', pool)
  it.start()
  await it.waitUntilIdle()
  return it
}

const setStatus = async (it: FakeController, ingress: readonly object[]) => {
  const patch = { status: { loadBalancer: { ingress } } }
  await it.cluster.patch(SERVICES, REF, patch, { subresource: 'status' })
}

const ingressEntries = async (it: FakeController): Promise<unknown> => {
  const status = (await it.serviceObject('s'))?.['status']
  return (status as { loadBalancer: { ingress: unknown } }).loadBalancer.ingress
}

for (const [what, ms, others, reinstall] of [
  ['3 s later', 3000, {}, false],
  ['a minute later', 60_000, {}, false],
  ['while another pool serves its Services', 30_000, { q: { addresses: ['10.1.0.0/29'] } }, false],
  ['after the controller was installed again', 30_000, {}, true],
] as const) {
  test(`unchanged: a pool that is created again ${what} gives its Services their addresses back`, async () => {
    const it = await started(small)
    await it.service('first')
    await it.waitUntilIdle()
    for (const name of NAMES) await it.service(name)
    await it.waitUntilIdle()
    await it.deleteService('first')
    await it.waitUntilIdle()
    const before = await it.addresses()
    assert.deepEqual(before, { a: ['10.0.0.1'], b: ['10.0.0.2'], c: ['10.0.0.3'] })

    for (const [name, pool] of Object.entries(others)) await it.pool(name, pool)
    await it.deletePool('p')
    await flushPromises()
    await it.clock.advance(ms / 2)
    if (reinstall) it.kill()
    await it.service('new')
    await it.clock.advance(ms / 2)
    if (reinstall) it.start()
    await flushPromises()
    await it.pool('renamed', small)
    await it.waitUntilIdle()
    const { new: _, ...after } = await it.addresses()
    assert.deepEqual(after, before)

    await it.clock.advance(120_000)
    await it.waitUntilIdle()
    const annotations = (await it.serviceObject('a'))?.metadata.annotations
    const { 'bellwether.io/previous-addresses': record = '', ...rest } = annotations ?? {}
    assert.deepEqual(rest, { 'metallb.io/ip-allocated-from-pool': 'renamed' })
    assert.match(record, /"addresses":\["10.0.0.1"\](,"givenUp":.*)?}$/)
  })
}

test('unchanged: Services of a pool that stays deleted lose their addresses', async () => {
  const it = await started(small)
  await it.service('s')
  await it.waitUntilIdle()
  await it.deletePool('p')
  await flushPromises()
  await it.clock.advance(6000)
  assert.deepEqual(await it.addresses(), { s: [] })
  await it.clock.advance(60_000)
  await it.waitUntilIdle()
  assert.deepEqual((await it.serviceObject('s'))?.metadata.annotations, {
    'bellwether.io/previous-addresses':
      '{"service":"d/s","addresses":["10.0.0.0"],"request":"","pools":["p"]}',
  })
})

for (const ingress of [[{ ip: '203.0.113.7', ipMode: 'Proxy' }], [{ hostname: 'lb.example' }]]) {
  test(`unchanged: the status of another controller (${JSON.stringify(ingress)})`, async () => {
    const serviceSelectors = [{ matchLabels: { metallb: 'true' } }]
    const it = await started({ ...small, serviceAllocation: { serviceSelectors } })
    await it.service('s')
    await it.waitUntilIdle()
    await setStatus(it, ingress)
    await it.service('s', {}, { labels: { touched: 'yes' } })
    await it.waitUntilIdle()
    it.kill()
    it.start()
    await it.waitUntilIdle()
    assert.deepEqual([await ingressEntries(it), it.writes], [ingress, 0])
    await it.service('s', {}, { labels: { metallb: 'true' } })
    await it.waitUntilIdle()
    assert.deepEqual(await ingressEntries(it), [{ ip: '10.0.0.0' }])
  })
}

test('unchanged: an entry of the status keeps its fields when the other one changes', async () => {
  const it = await started({ addresses: ['10.0.0.0/29', 'fd00::/126'] })
  const both = { clusterIPs: ['10.96.0.2', 'fd00:96::2'], ipFamilies: ['IPv4', 'IPv6'] }
  await it.service('s', { ...both, ipFamilyPolicy: 'PreferDualStack' })
  await it.waitUntilIdle()
  const ipv4 = { ip: '10.0.0.0', ipMode: 'Proxy', ports: [{ port: 80, protocol: 'TCP' }] }
  const added = { hostname: 'lb.example' }
  await setStatus(it, [ipv4, { ip: 'fd00::', ipMode: 'VIP' }, added])
  await it.pool('p', { addresses: ['10.0.0.0/29', 'fd00:1::/126'] })
  await it.waitUntilIdle()
  assert.deepEqual(await ingressEntries(it), [ipv4, { ip: 'fd00:1::1' }, added])
})
