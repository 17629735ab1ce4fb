/** Home nodes of Services: who changes them and when. The API server is in memory. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { flushPromises } from '../../../test/fakes/clock.ts'
import { startWithNodes } from '../../../test/fakes/home-nodes.ts'
import { ApiError } from '../../ports/cluster.ts'
import { IP_ADDRESS_POOLS, NODES as NODE_OBJECTS, SERVICES } from '../../ports/resources.ts'

const NODES = ['w1', 'w2', 'w3']
const otherThan = (node: string | undefined) => NODES.find((it) => it !== node) ?? ''

test('home-nodes: a new Service gets its home node in the same write as its address', async () => {
  const it = await startWithNodes()
  for (let i = 0; i < 12; i++) await it.service(`s${i}`)
  await it.waitUntilIdle()
  assert.equal(it.writes, 12)
  const loads = Map.groupBy(Object.values(await it.homeNodes()), (node) => node)
  assert.deepEqual([...loads.keys()].sort(), NODES)
  assert.ok([...loads.values()].every(({ length }) => length <= 5))
  it.kill()
  it.start()
  await it.waitUntilIdle()
  assert.equal(it.writes, 12)
})

test('home-nodes: the home node follows the report of the owner after 2 s', async () => {
  const it = await startWithNodes()
  await it.service('s')
  await flushPromises()
  const home = await it.homeNode('s')
  const other = otherThan(home)
  await it.announce('s', other, home)
  await it.clock.advance(60_000)
  assert.equal(await it.homeNode('s'), home)
  await it.announce('s', other)
  await it.clock.advance(1900)
  assert.equal(await it.homeNode('s'), home)
  await it.clock.advance(700)
  assert.equal(await it.homeNode('s'), other)
  assert.equal(it.writes, 2)
})

test('home-nodes: an owner that reports no home node becomes it after a minute', async () => {
  const it = await startWithNodes()
  await it.service('s')
  await flushPromises()
  const home = await it.homeNode('s')
  await it.announce('s', otherThan(home), null)
  await it.clock.advance(59_000)
  assert.equal(await it.homeNode('s'), home)
  await it.clock.advance(2000)
  assert.equal(await it.homeNode('s'), otherThan(home))
})

test('home-nodes: no address waits for a deleted node', async () => {
  const it = await startWithNodes()
  await it.service('s')
  await flushPromises()
  const home = (await it.homeNode('s')) ?? ''
  await it.announce('s', otherThan(home), home)
  await it.waitUntilIdle()
  await it.cluster.delete(NODE_OBJECTS, { name: home })
  await it.waitUntilIdle()
  assert.equal(await it.homeNode('s'), otherThan(home))
})

test('home-nodes: a Service without the annotation gets the node that announces it, else a choice', async () => {
  const it = await startWithNodes(async (it) => {
    for (const [i, name] of ['a', 'b', 'c', 'd', 'idle'].entries()) {
      const status = { loadBalancer: { ingress: [{ ip: `10.0.0.${i}` }] } }
      const metadata = {
        namespace: 'd',
        name,
        annotations: { 'metallb.io/ip-allocated-from-pool': 'p' },
      }
      const spec = { type: 'LoadBalancer', clusterIPs: ['10.96.0.7'], ports: [{ port: 80 }] }
      await it.cluster.create(SERVICES, { metadata, spec, status })
      if (name !== 'idle') await it.announce(name, 'w2', null)
    }
    await it.advertise()
  })
  const { idle, ...announced } = await it.homeNodes()
  assert.deepEqual(announced, { a: 'w2', b: 'w2', c: 'w2', d: 'w2' })
  assert.ok(idle === 'w1' || idle === 'w3')
})

test('home-nodes: a user can move an address, but only to a node that announces it', async () => {
  const it = await startWithNodes()
  await it.service('s')
  await flushPromises()
  const home = (await it.homeNode('s')) ?? ''
  await it.announce('s', home)
  const target = otherThan(home)
  await it.setHomeNode('s', target)
  await it.clock.advance(1000)
  await it.announce('s', target)
  await it.waitUntilIdle()
  assert.equal(await it.homeNode('s'), target)
  assert.deepEqual(
    it.events.filter((text) => text.includes('HomeNode')),
    [],
  )
  await it.setHomeNode('s', 'w9')
  await it.waitUntilIdle()
  assert.equal(await it.homeNode('s'), target)
  assert.deepEqual(
    it.events.filter((text) => text.includes('HomeNode')),
    [
      `s HomeNodeRejected "w9" does not announce 10.0.0.0 (there is no such node), the home node is ${target} again`,
    ],
  )
})

test('home-nodes: restores a removed annotation less and less often', async () => {
  const it = await startWithNodes()
  await it.service('s')
  await flushPromises()
  const home = await it.homeNode('s')
  for (let second = 0; second < 120; second++) {
    if ((await it.homeNode('s')) !== undefined) await it.setHomeNode('s', null)
    await it.clock.advance(1000)
  }
  assert.ok(it.writes < 12, `${it.writes} writes`)
  await it.waitUntilIdle()
  await it.clock.advance(60_000)
  assert.equal(await it.homeNode('s'), home)
})

test('home-nodes: rejects no node that has announced the address, if another program removes the annotation', async () => {
  const it = await startWithNodes()
  await it.service('s')
  await flushPromises()
  const target = otherThan(await it.homeNode('s'))
  await it.setHomeNode('s', target)
  await it.announce('s', target)
  for (let i = 0; i < 4; i++) {
    await it.setHomeNode('s', null)
    await it.clock.advance(2000)
  }
  await it.announce('s', otherThan(target))
  await it.waitUntilIdle()
  await it.clock.advance(60_000)
  assert.equal(await it.homeNode('s'), otherThan(target))
  assert.deepEqual(
    it.events.filter((text) => text.includes('HomeNode')),
    [],
  )
})

test('home-nodes: writes the address without the annotation if the API server refuses it', async () => {
  const it = await startWithNodes()
  const updateStatus = it.cluster.updateStatus.bind(it.cluster)
  let refusals = 0
  it.cluster.updateStatus = async (resource, object) => {
    if (object.metadata.annotations?.['bellwether.io/home-node'] === undefined) {
      return updateStatus(resource, object)
    }
    refusals++
    throw new ApiError(422, 'Invalid', 'denied request: the controller may only change its own')
  }
  for (const name of ['a', 'b', 'c']) {
    await it.service(name)
    await it.clock.advance(10)
    await it.announce(name, 'w1')
  }
  await it.clock.advance(60_000)
  assert.deepEqual(await it.addresses(), { a: ['10.0.0.0'], b: ['10.0.0.1'], c: ['10.0.0.2'] })
  assert.deepEqual([refusals, it.writes], [1, 3])
  assert.equal(it.log.lines.filter((line) => line.event === 'home-node-refused').length, 1)
  it.cluster.updateStatus = updateStatus
  await it.clock.advance(600_000)
  assert.deepEqual(await it.homeNodes(), { a: 'w1', b: 'w1', c: 'w1' })
})

test('home-nodes: not on nodes that are not ready or have no speaker, and none without layer 2', async () => {
  const it = await startWithNodes(async (it) => {
    await it.addNode('failed', { ready: false })
    for (let i = 0; i < 10; i++) await it.addNode(`gpu${i}`, { hasSpeaker: false })
    await it.advertise({ ipAddressPools: ['p'] })
  })
  await it.pool('bgp', { addresses: ['10.1.0.0/24'], autoAssign: false })
  for (let i = 0; i < 20; i++) await it.service(`s${i}`)
  await it.waitUntilIdle()
  assert.deepEqual([...new Set(Object.values(await it.homeNodes()))].sort(), NODES)
  await it.service('by-bgp', {}, { annotations: { 'metallb.io/address-pool': 'bgp' } })
  await it.waitUntilIdle()
  assert.equal(await it.homeNode('by-bgp'), undefined)
})

test('home-nodes: a Service gets one when a label brings its pool into an advertisement', async () => {
  const labels = { segment: 'lan' }
  const it = await startWithNodes((it) =>
    it.advertise({ ipAddressPoolSelectors: [{ matchLabels: labels }] }),
  )
  await it.service('s')
  await it.waitUntilIdle()
  assert.equal(await it.homeNode('s'), undefined)
  const { metadata } = (await it.poolObject('p')) ?? assert.fail()
  await it.cluster.patch(IP_ADDRESS_POOLS, metadata, { metadata: { labels } })
  await it.waitUntilIdle()
  assert.ok(NODES.includes((await it.homeNode('s')) ?? ''))
})

test('home-nodes: after a node failure with 1,000 addresses, a new Service does not wait', async () => {
  const it = await startWithNodes()
  for (let i = 0; i < 1000; i++) await it.service(`s${i}`)
  await it.waitUntilIdle()
  const homes = await it.homeNodes()
  for (const [name, home] of Object.entries(homes)) {
    await it.announce(name, otherThan(home))
  }
  const gate = Promise.withResolvers<void>()
  const updateStatus = it.cluster.updateStatus.bind(it.cluster)
  let waiting = 0
  it.cluster.updateStatus = async (resource, object) => {
    if (object.metadata.name !== 'new') {
      waiting++
      await gate.promise
    }
    return updateStatus(resource, object)
  }
  await it.clock.advance(3000)
  await it.service('new')
  await flushPromises()
  assert.equal((await it.addresses())['new']?.length, 1)
  assert.equal(waiting, 8)
  gate.resolve()
  await it.waitUntilIdle()
  assert.equal(it.writes, 2001)
})

test('home-nodes: no change of one Service changes the home node of another', async () => {
  const name = fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f', 'g', 'h')
  const change = fc.oneof(
    fc.record({ name, kind: fc.constantFrom('create', 'delete', 'touch', 'restart') }),
    fc.record({ name, kind: fc.constant('announce'), node: fc.constantFrom(...NODES) }),
    fc.record({ name, kind: fc.constant('choose'), node: fc.constantFrom(...NODES, 'w9') }),
    fc.record({ name, kind: fc.constant('remove') }),
  )
  const history = fc.array(change, { minLength: 5, maxLength: 25 })
  await fc.assert(
    fc.property(history, async (changes) => {
      const it = await startWithNodes()
      for (const current of changes) {
        const { name, kind } = current
        const { [name]: _before, ...before } = await it.homeNodes()
        const exists = (await it.serviceObject(name)) !== undefined
        const node = 'node' in current ? current.node : ''
        if (kind === 'create') await it.service(name)
        else if (kind === 'restart') {
          it.kill()
          it.start()
        } else if (exists) {
          if (kind === 'delete') await it.deleteService(name)
          if (kind === 'touch') await it.service(name, { loadBalancerIP: '10.0.7.7' })
          if (kind === 'announce') await it.announce(name, node)
          if (kind === 'choose') await it.setHomeNode(name, node)
          if (kind === 'remove') await it.setHomeNode(name, null)
        }
        await it.waitUntilIdle()
        const { [name]: _after, ...after } = await it.homeNodes()
        assert.deepEqual(after, before, JSON.stringify(current))
      }
    }),
    { numRuns: 40 },
  )
})
