/** One address, served by the pods of three nodes, with the client's address. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BUCKETS } from '../../../../src/core/data-path/forwarding-table.ts'
import { closeConnections } from '../../../bench/open-connections-run.ts'
import { AllNodesSpeakers, clientsOf, isClient } from './all-nodes-speakers.ts'
import { NODES, VIPS, addressesOf, exec, hostName } from './forwarding-network.ts'
import type { Node } from './forwarding-network.ts'
import {
  SEGMENT,
  countConnections,
  createNodes,
  filters,
  openConnections,
  receivedLargeAnswer,
  request,
  restartFilters,
  someRequests,
  startFilter,
  startManualClient,
} from './forwarding-nodes.ts'
import { startFlows, stopFlows } from './udp-flows.ts'

createNodes()

/** With our table among them, the owner passes packets as soon as they arrive. */
const listIngressTables = () => exec('a', 'nft', 'list', 'tables', 'netdev')

test('netns/all-nodes: the pods of all nodes get their share, and see the client', async () => {
  await AllNodesSpeakers.start('a')
  assert.match(await listIngressTables(), /bellwether/)
  const client = await openConnections(300)
  const clients = await Promise.all(NODES.map(clientsOf))
  for (const list of clients) {
    assert.ok(list.length > 60 && list.length < 140, `${list.length} of 300`)
    assert.ok(
      list.every(isClient),
      list.find((it) => !isClient(it)),
    )
  }
  assert.deepEqual((await closeConnections(client)).broken, {})
})

test('netns/all-nodes: no connection breaks when the owner moves, and when nodes come and go', async () => {
  const speakers = await AllNodesSpeakers.start('a')
  const clients = [await openConnections()]
  const changes: (readonly [Node, readonly Node[]])[] = [
    ['b', NODES],
    ['b', ['b', 'c']],
    ['c', ['b', 'c']],
    ['c', NODES],
    ['a', ['a']],
    ['a', NODES],
  ]
  for (const [owner, nodes] of changes) {
    await speakers.move(owner, nodes)
    clients.push(await openConnections(10))
  }
  await someRequests()
  for (const client of clients) assert.deepEqual((await closeConnections(client)).broken, {})
})

test('netns/all-nodes: UDP flows keep their node, also in fragments', async () => {
  const speakers = await AllNodesSpeakers.start('a')
  const flows = [await startFlows(30)]
  for (const [owner, nodes] of [
    ['a', ['b', 'c']],
    ['b', NODES],
  ] as const) {
    await speakers.move(owner, nodes)
    flows.push(await startFlows(10))
  }
  await someRequests()
  for (const client of flows) assert.deepEqual(new Set(await stopFlows(client)), new Set([1]))
})

test('netns/all-nodes: the pods of all nodes learn of a smaller path MTU', async () => {
  for (const node of ['a', 'b'] as const) {
    await AllNodesSpeakers.start('a', [node])
    const clients = await Promise.all(
      Object.values(VIPS).map((vip) => startManualClient(vip, '/large')),
    )
    await exec('router', 'ip', 'link', 'set', 'eth1', 'mtu', '1300')
    try {
      for (const client of clients) {
        process.kill(client.pid ?? 0, 'SIGUSR2')
        await receivedLargeAnswer(client)
      }
    } finally {
      await exec('router', 'ip', 'link', 'set', 'eth1', 'mtu', '1500')
    }
  }
})

test('netns/all-nodes: with session affinity, one node serves all connections of a client', async () => {
  const speakers = await AllNodesSpeakers.start('a', NODES, true)
  assert.match(await listIngressTables(), /bellwether/)
  const client = await openConnections(40)
  const counts = await Promise.all(NODES.map(countConnections))
  // One node for each family.
  assert.deepEqual(new Set(counts.filter((count) => count % 20 !== 0)), new Set(), counts.join())
  await speakers.move('b', ['b', 'c'])
  await speakers.move('c')
  await someRequests()
  assert.deepEqual((await closeConnections(client)).broken, {})
})

test('netns/all-nodes: a kernel without the statement fwd also passes connections', async () => {
  await restartFilters('fwd ip')
  const speakers = await AllNodesSpeakers.start('a')
  assert.doesNotMatch(await listIngressTables(), /bellwether/)
  const client = await openConnections(60)
  const counts = await Promise.all(NODES.map(countConnections))
  assert.ok(Math.min(...counts) > 0, counts.join())
  await speakers.move('b', ['b', 'c'])
  await someRequests()
  assert.deepEqual((await closeConnections(client)).broken, {})
  await restartFilters()
})

test('netns/all-nodes: when a node dies, only its connections end', async () => {
  const speakers = await AllNodesSpeakers.start('a')
  const client = await openConnections(100)
  await exec('router', 'ip', 'link', 'set', 'to-c', 'down')
  try {
    await speakers.setDead('c')
    const { shares } = speakers
    assert.deepEqual([...shares.keys()].sort(), ['a', 'b'])
    assert.equal(
      [...shares.values()].reduce((sum, count) => sum + count),
      BUCKETS,
    )
    const later = await openConnections()
    await someRequests()
    assert.deepEqual((await closeConnections(later)).broken, {})
    const { broken } = await closeConnections(client)
    assert.deepEqual(Object.keys(broken), ['ECONNRESET'])
    assert.ok((broken['ECONNRESET'] ?? 0) < 60, JSON.stringify(broken))
  } finally {
    await exec('router', 'ip', 'link', 'set', 'to-c', 'up')
  }
})

test('netns/all-nodes: a restarted container removes the rules of its predecessor', async () => {
  await AllNodesSpeakers.start('a')
  assert.match(await listIngressTables(), /bellwether/)
  await filters.get('a')?.stop()
  filters.set('a', await startFilter('a'))
  await request('a', 'PUT', { ...SEGMENT, routes: [], allNodes: [] })
  assert.doesNotMatch(await listIngressTables(), /bellwether/)
})

test('netns/all-nodes: packets from an interface that does not lead to the other nodes reach them', async () => {
  await AllNodesSpeakers.start('a', ['b'])
  const mac = '02:98:00:00:01:01'
  const link = ['type', 'veth', 'peer', 'name', 'eth1', 'address', mac, 'netns', hostName('a')]
  await exec('router', 'ip', 'link', 'add', 'second', 'up', ...link)
  await exec('a', 'ip', 'link', 'set', 'eth1', 'up')
  for (const vip of Object.values(VIPS)) {
    await exec('router', 'ip', 'route', 'add', vip, 'dev', 'second')
    await exec('router', 'ip', 'neighbor', 'add', vip, 'lladdr', mac, 'dev', 'second')
  }
  try {
    const allNodes = Object.values(VIPS).map((ip, i) => {
      const none = Array<number>(BUCKETS).fill(0)
      const [nodes, current] = [[addressesOf('b')[i]], none.map(() => 1)]
      return { ip, byClient: false, nodes, current, previous: Array(4).fill(none), udp: none }
    })
    const interfaces = ['eth0', 'eth1']
    await request('a', 'PUT', { ...SEGMENT, interfaces, routes: [], allNodes })
    assert.match(await listIngressTables(), /bellwether/)
    assert.deepEqual((await closeConnections(await openConnections())).broken, {})
  } finally {
    await exec('router', 'ip', 'link', 'del', 'second')
  }
})
