/** Services that keep an address which they may no longer share, because that does no harm and there is no other one. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startController } from '../../../test/fakes/controller.ts'

const SIX = { clusterIPs: ['fd00:96::3'], ipFamilies: ['IPv6'] }
const BOTH = {
  clusterIPs: ['10.96.0.2', 'fd00:96::2'],
  ipFamilies: ['IPv4', 'IPv6'],
  ipFamilyPolicy: 'PreferDualStack',
}
/** It has all that it requests, also without an IPv6 address. */
const bothAt = (loadBalancerIP: string) => ({ ...BOTH, loadBalancerIP })

/** `four`: the IPv4 addresses of the pool. `apply` returns the addresses of all Services afterwards. */
async function start(four: string) {
  const it = await startController({ p: [{ addresses: [four, 'fd00::1/128'] }] })
  await it.speaker('w1')
  await it.namespace('e')
  async function apply(name: string, spec: object, port: number, key = '', namespace = 'd') {
    const annotations = key === '' ? {} : { 'metallb.io/allow-shared-ip': key }
    await it.service(
      name,
      { ...spec, ports: [{ protocol: 'TCP', port }] },
      { namespace, annotations },
    )
    await it.waitUntilIdle()
    return it.addresses()
  }
  return { it, apply }
}

test('invalid addresses: a Service keeps its port on a tolerated address', async () => {
  const { apply } = await start('10.0.0.0/32')
  await apply('a', BOTH, 80, 'k')
  await apply('b', SIX, 81, 'k')
  assert.deepEqual(await apply('a', bothAt('10.0.0.0'), 80), {
    a: ['10.0.0.0', 'fd00::1'],
    b: ['fd00::1'],
  })
  assert.deepEqual(await apply('b', SIX, 80, 'k'), { a: ['10.0.0.0', 'fd00::1'], b: [] })
})

test('invalid addresses: two Services that each expect the other to leave do not keep the same port', async () => {
  const { apply } = await start('10.0.0.0/31')
  await apply('a', BOTH, 80, 'k')
  await apply('b', BOTH, 81, 'k')
  await apply('c', {}, 82, 'k')
  await apply('a', bothAt('10.0.0.1'), 83)
  assert.deepEqual(await apply('b', bothAt('10.0.0.0'), 83, 'j'), {
    a: ['10.0.0.1', 'fd00::1'],
    b: ['10.0.0.0'],
    c: ['10.0.0.0'],
  })
})

test('invalid addresses: another namespace cannot take the port of the address that a Service may keep', async () => {
  const { it, apply } = await start('10.0.0.0/32')
  await apply('a', BOTH, 80, 'k')
  await it.pool('p', { avoidBuggyIPs: true })
  await it.waitUntilIdle()
  const a = ['10.0.0.0', 'fd00::1']
  assert.deepEqual(await apply('b', SIX, 81, 'k', 'e'), { a, b: ['fd00::1'] })
  assert.deepEqual(await apply('b', SIX, 80, 'k', 'e'), { a, b: [] })
})

test('invalid addresses: of two Services that keep an excluded address, the one that takes the port of the other loses it', async () => {
  const { it, apply } = await start('10.0.0.0/32')
  await apply('a', {}, 80, 'k')
  await apply('b', {}, 81, 'k')
  await it.pool('p', { avoidBuggyIPs: true })
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { a: ['10.0.0.0'], b: ['10.0.0.0'] })
  assert.deepEqual(await apply('b', {}, 80, 'k'), { a: ['10.0.0.0'], b: [] })
})

test('invalid addresses: an invalid address does not cost a Service its valid one when a sharer takes its port', async () => {
  const { it, apply } = await start('10.0.0.0/32')
  await apply('a', BOTH, 80, 'k')
  await apply('b', SIX, 81, 'k')
  await it.pool('p', { avoidBuggyIPs: true })
  await it.waitUntilIdle()
  assert.deepEqual(await apply('b', SIX, 80, 'k'), { a: ['10.0.0.0', 'fd00::1'], b: [] })
})

test('invalid addresses: a sharing key gives no right to the port of a Service without one', async () => {
  const { it, apply } = await start('10.0.0.0/32')
  await apply('b', SIX, 82, 'k')
  await apply('a', BOTH, 80, 'k')
  await apply('a', BOTH, 80)
  await apply('b', SIX, 82)
  await it.pool('p', { avoidBuggyIPs: true })
  await it.waitUntilIdle()
  assert.deepEqual(await apply('a', BOTH, 82, 'k'), { a: ['10.0.0.0'], b: ['fd00::1'] })
})

test('invalid addresses: of two Services that request a missing pool, the one that takes the port of the other loses the address', async () => {
  const { it } = await start('10.0.0.0/32')
  const annotations = { 'metallb.io/allow-shared-ip': 'k', 'metallb.io/address-pool': 'p' }
  const apply = (name: string, port: number) =>
    it.service(name, { ports: [{ protocol: 'TCP', port }] }, { annotations })
  await apply('a', 80)
  await apply('b', 81)
  await it.waitUntilIdle()
  await it.deletePool('p')
  await it.pool('q', { addresses: ['10.0.0.0/32'] })
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { a: ['10.0.0.0'], b: ['10.0.0.0'] })
  await apply('b', 80)
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { a: ['10.0.0.0'], b: [] })
})

test('invalid addresses: a new sharing key costs another namespace no address while the pool is renamed', async () => {
  const { it, apply } = await start('10.0.0.0/32')
  await apply('a', {}, 80, 'k')
  await apply('b', {}, 81, 'k', 'e')
  const annotations = { 'metallb.io/allow-shared-ip': 'j' }
  await it.service('a', { ports: [{ protocol: 'TCP', port: 80 }] }, { annotations })
  await it.clock.advance(1000)
  await it.deletePool('p')
  await it.clock.advance(200)
  await it.pool('q', { addresses: ['10.0.0.0/32'] })
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { a: [], b: ['10.0.0.0'] })
})
