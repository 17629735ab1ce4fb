/** Pools that take their IPv6 prefix from the nodes. The API server is in memory. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startController } from '../../../test/fakes/controller.ts'
import type { FakeController } from '../../../test/fakes/controller.ts'
import { CONFIGURATION_STATES, IP_ADDRESS_POOLS, PODS } from '../../ports/resources.ts'

const [FIRST, SECOND] = ['2001:db8:1:1::/64', '2001:db8:2:2::/64'] as const
const POOL = { addresses: ['10.0.0.0/30', '::10:0-::10:ff'] }
const SIX = { ipFamilies: ['IPv6'], clusterIPs: ['fd00:96::7'] }
const namespace = 'metallb-system'

const start = async () => {
  const it = await startController({ p: [POOL, { 'bellwether.io/prefix-from': 'eth0' }] })
  for (const name of ['w1', 'w2']) {
    const labels = { app: 'metallb', component: 'speaker' }
    await it.cluster.create(PODS, {
      metadata: { namespace, name, labels },
      spec: { nodeName: name },
    })
    await setReady(it, name, true)
  }
  return it
}

const setReady = (it: FakeController, name: string, isReady: boolean) => {
  const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'False' }]
  const status = { phase: 'Running', conditions }
  return it.cluster.patch(PODS, { namespace, name }, { status }, { subresource: 'status' })
}

/** `undefined`: the node has none. */
async function report(it: FakeController, node: string, prefix: string | undefined): Promise<void> {
  await it.speaker(node)
  const status = { prefixes: prefix === undefined ? null : [{ interface: 'eth0', prefix }] }
  const ref = { namespace, name: `speaker-${node}` }
  await it.cluster.patch(CONFIGURATION_STATES, ref, { status }, { subresource: 'status' })
}

const problems = ({ events }: FakeController) =>
  events.filter((text) => text.startsWith('p PrefixUnclear'))

test('pool-prefixes: Services keep the last 64 bits when the prefix changes', async () => {
  const it = await start()
  const requesting = { annotations: { 'metallb.io/loadBalancerIPs': '::10:42' } }
  await it.service('a', SIX, requesting)
  await it.service('b', SIX)
  await it.service('four')
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { a: [], b: [], four: ['10.0.0.0'] })
  assert.equal(problems(it).length, 1)
  for (const node of ['w1', 'w2']) await report(it, node, FIRST)
  await it.waitUntilIdle()
  const before = { a: ['2001:db8:1:1::10:42'], b: ['2001:db8:1:1::10:0'], four: ['10.0.0.0'] }
  assert.deepEqual(await it.addresses(), before)
  assert.equal((await it.poolStatus('p'))['prefix'], FIRST)
  for (const node of ['w1', 'w2']) await report(it, node, SECOND)
  await it.waitUntilIdle()
  const after = { a: ['2001:db8:2:2::10:42'], b: ['2001:db8:2:2::10:0'], four: ['10.0.0.0'] }
  assert.deepEqual(await it.addresses(), after)
  assert.equal(
    it.events.at(-1),
    'b IPAllocated Assigned IP ["2001:db8:2:2::10:0"] from pool "p", whose IPv6 prefix has changed',
  )
  assert.equal(problems(it).length, 1)
})

test('pool-prefixes: a prefix that changes while no controller runs moves the addresses, too', async () => {
  const it = await start()
  for (const node of ['w1', 'w2']) await report(it, node, FIRST)
  for (const name of ['a', 'b', 'c']) await it.service(name, SIX)
  await it.waitUntilIdle()
  await it.deleteService('a')
  await it.waitUntilIdle()
  it.kill()
  for (const node of ['w1', 'w2']) await report(it, node, SECOND)
  it.start()
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), {
    b: ['2001:db8:2:2::10:1'],
    c: ['2001:db8:2:2::10:2'],
  })
})

for (const restarts of [false, true]) {
  test(`pool-prefixes: no Service gets the address of another by a new prefix${restarts ? ' after a restart' : ''}`, async () => {
    const it = await start()
    await report(it, 'w1', FIRST)
    const requesting = { annotations: { 'metallb.io/loadBalancerIPs': '::10:1' } }
    for (const [name, meta] of [['a'], ['web', requesting], ['a', requesting]] as const) {
      await it.service(name, SIX, meta)
      await it.waitUntilIdle()
    }
    const [a, web] = ['::10:0', '::10:1']
    assert.deepEqual(await it.addresses(), { a: [`2001:db8:1:1${a}`], web: [`2001:db8:1:1${web}`] })
    if (restarts) {
      it.kill()
      // The former controller stopped before it wrote the Services.
      const ref = { namespace, name: 'p' }
      const status = { prefix: SECOND }
      await it.cluster.patch(IP_ADDRESS_POOLS, ref, { status }, { subresource: 'status' })
    }
    await report(it, 'w1', SECOND)
    if (restarts) it.start()
    await it.waitUntilIdle()
    assert.deepEqual(await it.addresses(), { a: [`2001:db8:2:2${a}`], web: [`2001:db8:2:2${web}`] })
  })
}

test('pool-prefixes: a new leader keeps the last 64 bits of an address from a second pool', async () => {
  const it = await start()
  await it.pool('p', { addresses: ['::10:0-::10:ff'] }, { 'bellwether.io/prefix-from': 'eth0' })
  await it.pool('four', { addresses: ['10.0.0.0/30'] })
  for (const node of ['w1', 'w2']) await report(it, node, FIRST)
  await it.waitUntilIdle()
  await it.service('a', SIX)
  await it.service('b', {
    ipFamilyPolicy: 'RequireDualStack',
    ipFamilies: ['IPv4', 'IPv6'],
    clusterIPs: ['10.96.0.7', 'fd00:96::7'],
  })
  await it.waitUntilIdle()
  it.kill()
  await it.deleteService('a')
  const status = { prefix: SECOND }
  await it.cluster.patch(
    IP_ADDRESS_POOLS,
    { namespace, name: 'p' },
    { status },
    { subresource: 'status' },
  )
  for (const node of ['w1', 'w2']) await report(it, node, SECOND)
  it.start()
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { b: ['10.0.0.0', '2001:db8:2:2::10:1'] })
})

test('pool-prefixes: a retained address follows the prefix', async () => {
  const it = await start()
  const annotations = {
    'bellwether.io/retain-addresses': '1h',
    'bellwether.io/prefix-from': 'eth0',
  }
  await it.pool('p', POOL, annotations)
  await report(it, 'w1', FIRST)
  const dual = {
    ipFamilies: ['IPv4', 'IPv6'],
    clusterIPs: ['10.96.0.7', 'fd00:96::7'],
    ipFamilyPolicy: 'PreferDualStack',
  }
  await it.service('web', dual)
  await it.waitUntilIdle()
  await it.deleteService('web')
  await report(it, 'w1', SECOND)
  for (const name of ['other', 'web']) {
    await it.waitUntilIdle()
    await it.service(name, dual)
  }
  await it.waitUntilIdle()
  assert.deepEqual((await it.addresses())['web'], ['10.0.0.0', '2001:db8:2:2::10:0'])
})

test('pool-prefixes: while nodes disagree or have none, addresses stay, and one event says so', async () => {
  const it = await start()
  for (const node of ['w1', 'w2']) await report(it, node, FIRST)
  await it.service('a', SIX)
  await it.waitUntilIdle()
  await report(it, 'w2', SECOND)
  await it.waitUntilIdle()
  await it.clock.advance(60_000)
  assert.deepEqual(await it.addresses(), { a: ['2001:db8:1:1::10:0'] })
  assert.deepEqual(problems(it), [
    `p PrefixUnclear the nodes have different IPv6 prefixes on eth0: ${FIRST} (w1), ${SECOND} (w2). The pool keeps ${FIRST}. Check the router advertisements: nodes that forward need net.ipv6.conf.eth0.accept_ra=2, or IPv6AcceptRA=yes with systemd-networkd`,
  ])
  // A speaker that restarts changes nothing, but a dead node does not count for ever.
  for (const name of ['w1', 'w2', 'w1']) {
    await setReady(it, name, false)
    await it.clock.advance(3000)
    await setReady(it, name, true)
    await it.clock.advance(3000)
    assert.deepEqual(await it.addresses(), { a: ['2001:db8:1:1::10:0'] })
  }
  await setReady(it, 'w1', false)
  await it.clock.advance(60_000)
  await it.waitUntilIdle()
  assert.deepEqual(await it.addresses(), { a: ['2001:db8:2:2::10:0'] })
  await report(it, 'w2', undefined)
  await it.waitUntilIdle()
  await it.clock.advance(120_000)
  assert.deepEqual(await it.addresses(), { a: ['2001:db8:2:2::10:0'] })
  assert.match(problems(it)[1] ?? '', /no node has a global IPv6 prefix on eth0/)
  assert.equal(problems(it).length, 2)
  await it.pool('p', POOL)
  await it.waitUntilIdle()
  assert.equal((await it.poolStatus('p'))['prefix'], undefined)
})

test('pool-prefixes: a speaker that holds a rollout counts while no other is ready', async () => {
  const it = await start()
  await report(it, 'w1', SECOND)
  await report(it, 'w2', FIRST)
  const status = { networkProblems: [{ reason: 'BGPSessionsLost', message: '', subjects: [] }] }
  const ref = { namespace, name: 'speaker-w1' }
  await it.cluster.patch(CONFIGURATION_STATES, ref, { status }, { subresource: 'status' })
  await setReady(it, 'w1', false)
  await it.waitUntilIdle()
  assert.equal((await it.poolStatus('p'))['prefix'], FIRST)
  await it.cluster.delete(CONFIGURATION_STATES, { namespace, name: 'speaker-w2' })
  await it.waitUntilIdle()
  // The last report of w2 counts for a minute.
  await it.clock.advance(60_000)
  await it.waitUntilIdle()
  assert.equal((await it.poolStatus('p'))['prefix'], SECOND)
})
