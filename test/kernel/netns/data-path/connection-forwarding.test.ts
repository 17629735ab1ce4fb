/** Connection forwarding with the kernels of three nodes, on each of which the connection filter runs. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { closeConnections } from '../../../bench/open-connections-run.ts'
import type { Running } from '../../../support/lab/clients/running.ts'
import { until } from '../../../support/lab/timing/until.ts'
import { NODES, VIPS, addressesOf, exec, ip, moveTo, startProxies } from './forwarding-network.ts'
import type { Node } from './forwarding-network.ts'
import {
  SEGMENT,
  countConnections,
  createNodes,
  filters,
  histories,
  hops,
  move,
  openConnections,
  receivedLargeAnswer,
  request,
  reset,
  restartFilters,
  sendTable,
  setOwner,
  someRequests,
  startFilter,
  startManualClient,
} from './forwarding-nodes.ts'
import { startFlows, stopFlows } from './udp-flows.ts'

createNodes()

test('netns/connection-forwarding: without it, connections break when the address moves', async () => {
  await startProxies('Cluster')
  await moveTo('a')
  const client = await openConnections()
  await moveTo('b')
  await until('all connections to end', async () => {
    return (await exec('client', 'ss', '-Htn', 'state', 'established')) === ''
  })
  const { broken } = await closeConnections(client)
  assert.deepEqual(broken, { ECONNRESET: 50 })
})

for (const policy of ['Cluster', 'Local'] as const) {
  test(`netns/connection-forwarding: no connection breaks in six moves, policy ${policy}`, async () => {
    await reset('a', policy)
    const clients = [await openConnections()]
    for (const owner of ['b', 'c', 'a', 'b', 'c', 'a'] as const) {
      await move(owner)
      clients.push(await openConnections(10))
    }
    await someRequests()
    for (const client of clients) assert.deepEqual((await closeConnections(client)).broken, {})
  })
}

/** Returns the number of packets that the node has forwarded since the last call. */
async function countForwarded(node: Node): Promise<number> {
  const text = await exec(node, 'nft', 'reset', 'counters')
  // `moved` counts some of these packets once more.
  const counters = [...text.matchAll(/counter (?!moved )\S+ \{\s+packets (\d+)/g)]
  return counters.reduce((sum, [, count]) => sum + Number(count), 0)
}

/** A reset, or an answer if the packet reached the same pod by chance. */
const isOver = ({ stdout }: Running) => stdout.trim().includes('\n')

const countAll = () => Promise.all(NODES.map(countForwarded))

test('netns/connection-forwarding: each previous owner is asked once about a stray packet', async () => {
  await reset('a')
  const clients = await Promise.all(Object.values(VIPS).map((vip) => startManualClient(vip)))
  for (const owner of ['b', 'c'] as const) await move(owner)
  for (const node of NODES) await exec(node, 'conntrack', '-F')
  await countAll()
  for (const client of clients) {
    process.kill(client.pid ?? 0, 'SIGUSR2')
    await until('the reaction', () => isOver(client), { everyMs: 50 })
    // On a slow machine, the client repeats its packet.
    const [a = 0, b, c] = await countAll()
    assert.ok(a > 0, `forwarded: ${[a, b, c].join()}`)
    assert.deepEqual([b, c], [a, 2 * a])
  }
})

test('netns/connection-forwarding: two nodes that ask each other stop soon', async () => {
  await reset('a')
  const clients = await Promise.all(Object.values(VIPS).map((vip) => startManualClient(vip)))
  for (const node of NODES) await exec(node, 'conntrack', '-F')
  for (const [node, other] of [
    ['a', 'b'],
    ['b', 'a'],
  ] as const) {
    const routes = Object.values(VIPS).map((ip, i) => {
      return { ip, nodes: Array(4).fill(addressesOf(other)[i]), udp: 1 }
    })
    await request(node, 'PUT', { ...SEGMENT, routes, allNodes: [] })
  }
  await countAll()
  for (const client of clients) {
    process.kill(client.pid ?? 0, 'SIGUSR2')
    await until('the reaction', () => isOver(client), { everyMs: 50 })
    const [a = 0, b = 0] = await countAll()
    assert.ok(a > 0 && a % 4 === 0 && b === a, `forwarded: ${a}, ${b}`)
  }
})

test('netns/connection-forwarding: a stray packet does not circle between nodes that do not know each other', async () => {
  await reset('a')
  const clients = await Promise.all(Object.values(VIPS).map((vip) => startManualClient(vip)))
  for (const node of NODES) await exec(node, 'conntrack', '-F')
  for (const [node, other] of [
    ['a', 'b'],
    ['b', 'a'],
  ] as const) {
    const routes = Object.values(VIPS).map((ip, i) => {
      return { ip, nodes: [addressesOf(other)[i]], udp: 1 }
    })
    await request(node, 'PUT', { ...SEGMENT, nodes: [], routes, allNodes: [] })
  }
  await countAll()
  for (const client of clients) {
    process.kill(client.pid ?? 0, 'SIGUSR2')
    await until('the reaction', () => isOver(client), { everyMs: 50 })
    const [a = 0, b] = await countAll()
    assert.ok(a > 0 && b === 0, `forwarded: ${a}, ${b}`)
  }
})

test('netns/connection-forwarding: a packet that the router sends back expires', async (t) => {
  await reset('a')
  const clients = await Promise.all(Object.values(VIPS).map((vip) => startManualClient(vip)))
  await move('b')
  // As for addresses outside of the subnet, whose Service is deleted while the router still has the MAC.
  const routes = [`${VIPS[4]} via 10.98.0.254`, `${VIPS[6]} via fd98::254`]
  await ip('b', ...routes.map((it) => `route add ${it}`))
  t.after(async () => {
    await ip('b', ...routes.map((it) => `route del ${it}`))
    for (const client of clients) await client.stop()
    await exec('router', 'nft', 'delete table inet expiry')
  })
  await exec('b', 'nft', 'flush table ip proxy; flush table ip6 proxy')
  await exec('a', 'conntrack', '-F')
  const settings = ['all', 'br0'].map((it) => `net.ipv4.conf.${it}.rp_filter=0`)
  await exec('router', 'sysctl', '-qw', ...settings)
  const hook = 'type filter hook prerouting priority 0'
  const rules = 'tcp dport 80 ip ttl < 3 counter; tcp dport 80 ip6 hoplimit < 3 counter'
  await exec('router', 'nft', `table inet expiry { chain last-hop { ${hook}; ${rules}; }; }`)
  for (const { pid = 0 } of clients) process.kill(pid, 'SIGUSR2')
  await until('the last hop in both families', async () => {
    return !(await exec('router', 'nft', 'list table inet expiry')).includes('packets 0')
  })
})

async function connectionsOfPods(): Promise<Set<string>> {
  const lists = NODES.map((node) => exec(`pod-${node}`, 'ss', '-Htn', 'state', 'connected'))
  const lines = (await Promise.all(lists)).flatMap((list) => list.trim().split('\n'))
  // Without the state and the queues.
  return new Set(lines.map((line) => line.split(/\s+/).slice(-2).join()))
}

test('netns/connection-forwarding: closed connections end at the pods, and at the previous owner', async () => {
  await reset('a')
  const before = await connectionsOfPods()
  const client = await openConnections()
  await move('b')
  assert.deepEqual([await countConnections('a'), await countConnections('b')], [50, 0])
  const opened = (await connectionsOfPods()).difference(before)
  // Not all: some may have the ports of connections that another test has left at the pods.
  assert.ok(opened.size > 0, [...before].join('\n'))
  await closeConnections(client)
  await until('the pods to have none of them', async () => {
    return (await connectionsOfPods()).isDisjointFrom(opened)
  })
  assert.equal(await countConnections('a'), 0)
})

test('netns/connection-forwarding: a pod learns of a smaller path MTU', async () => {
  await reset('a')
  const vips = Object.values(VIPS)
  const clients = await Promise.all(vips.map((vip) => startManualClient(vip, '/large')))
  await move('b')
  await exec('router', 'ip', 'link', 'set', 'eth1', 'mtu', '1300')
  try {
    for (const client of clients) {
      process.kill(client.pid ?? 0, 'SIGUSR2')
      await receivedLargeAnswer(client)
    }
  } finally {
    await exec('router', 'ip', 'link', 'set', 'eth1', 'mtu', '1500')
  }
})

test('netns/connection-forwarding: UDP flows keep their path, and new ones are known to the new owner', async () => {
  await reset('a')
  const clients = [await startFlows()]
  for (const owner of ['b', 'c'] as const) {
    await move(owner)
    clients.push(await startFlows())
  }
  const known = await exec('c', 'conntrack', '-L', '-p', 'udp', '--dst', VIPS[4])
  assert.equal(known.trim().split('\n').length, 5, known)
  for (const client of clients) assert.deepEqual(await stopFlows(client), Array(10).fill(1))
})

test('netns/connection-forwarding: connections through a dead node are reset', async () => {
  await reset('a', 'Cluster', ['b', 'c'])
  const clients = await Promise.all(Object.values(VIPS).map((vip) => startManualClient(vip)))
  await move('b')
  await exec('router', 'ip', 'link', 'set', 'to-a', 'down')
  try {
    for (const { pid = 0 } of clients) process.kill(pid, 'SIGUSR2')
    const history = histories.get('b') ?? assert.fail()
    history.setGone(['a'], performance.now())
    await sendTable('b', history)
    for (const client of clients) {
      await until('the reset', () => client.stdout.includes('ECONNRESET'), { everyMs: 50 })
    }
  } finally {
    await exec('router', 'ip', 'link', 'set', 'to-a', 'up')
  }
})

test('netns/connection-forwarding: connections through a silent node wait for it', async () => {
  await reset('a', 'Cluster', ['b', 'c'])
  const client = await openConnections()
  const history = histories.get('b') ?? assert.fail()
  // Node a is in no route, so only the drop of unknown packets saves its connections.
  history.setDeadNodes(new Set(['a']), new Set(), performance.now())
  const table = { ...SEGMENT, ...history.plan(performance.now(), hops), dropsUnknown: true }
  await request('b', 'PUT', table)
  await moveTo('b')
  await until(
    'repeated packets on all connections',
    async () => {
      const sockets = await exec('client', 'ss', '-Htni', 'state', 'established')
      return (sockets.match(/backoff:/g) ?? []).length === 50
    },
    { everyMs: 50 },
  )
  history.setSilent([], performance.now())
  await sendTable('b', history)
  await until(
    'replies on all connections',
    async () => {
      return !(await exec('client', 'ss', '-Htni', 'state', 'established')).includes('backoff:')
    },
    { everyMs: 50 },
  )
  assert.deepEqual((await closeConnections(client)).broken, {})
})

test('netns/connection-forwarding: a new UDP flow does not wait for a node that is asked only about TCP', async () => {
  await reset('a')
  await move('b')
  // No host has the second address.
  const routes = Object.values(VIPS).map((ip, i) => {
    return { ip, nodes: [addressesOf('a')[i], ['10.98.0.99', 'fd98::99'][i]], udp: 1 }
  })
  await request('b', 'PUT', { ...SEGMENT, routes, allNodes: [] })
  assert.deepEqual(await stopFlows(await startFlows()), Array(10).fill(1))
})

test('netns/connection-forwarding: the rules outlast the container, and the next one reads them', async () => {
  await reset('a')
  const client = await openConnections()
  const routes = await request('b', 'GET')
  await filters.get('b')?.stop()
  await moveTo('b')
  await someRequests()
  assert.deepEqual((await closeConnections(client)).broken, {})
  filters.set('b', await startFilter('b'))
  assert.equal(await request('b', 'GET'), routes)
  assert.match(routes, /"10\.98\.0\.200":\["10\.98\.0\.1"\]/)
  await request('b', 'PUT', null)
  assert.equal(
    await exec('b', 'nft', 'list', 'table', 'ip', 'bellwether'),
    'table ip bellwether {\n}\n',
  )
})

test('netns/connection-forwarding: a kernel without the statement dup copies packets by iptables', async () => {
  await restartFilters('dup to')
  await reset('a')
  const clients = [await openConnections()]
  for (const owner of ['b', 'c', 'a'] as const) {
    await move(owner)
    clients.push(await openConnections(10))
  }
  await someRequests()
  assert.match(await exec('b', 'iptables', '-t', 'mangle', '-S'), /-j TEE --gateway 10\.98\.0\.1/)
  for (const client of clients) assert.deepEqual((await closeConnections(client)).broken, {})
  await restartFilters()
  assert.doesNotMatch(await exec('b', 'iptables', '-t', 'mangle', '-S'), /BELLWETHER/)
})

test('netns/connection-forwarding: rules of iptables are written again only if one is lost', async () => {
  await restartFilters('dup to')
  await reset('a')
  const mangle = (...args: string[]) => exec('b', 'iptables', '-t', 'mangle', ...args)
  await setOwner('a')
  const rules = await mangle('-S')
  // Each rule gets a new handle when it is written.
  const handles = async () =>
    (await exec('b', 'nft', '-a', 'list', 'chain', 'ip', 'mangle', 'BELLWETHER')).match(
      /handle \d+/g,
    )
  const before = await handles()
  await setOwner('a')
  assert.deepEqual(await handles(), before)
  for (const chain of ['PREROUTING', 'BELLWETHER']) {
    await mangle('-F', chain)
    await setOwner('a')
    assert.equal(await mangle('-S'), rules)
  }
  await restartFilters()
})

test('netns/connection-forwarding: leaves out a route with text that is not an address', async () => {
  const routes = [
    { ip: '10.98.0.200', nodes: ['10.98.0.1 }; flush ruleset'], udp: 1 },
    { ip: '10.98.0.201', nodes: ['10.98.0.2'], udp: 1 },
  ]
  const table = { ...SEGMENT, routes, allNodes: [] }
  await request('a', 'PUT', table)
  const { previous } = JSON.parse(await request('a', 'GET')) as { previous: unknown }
  assert.deepEqual(previous, { '10.98.0.201': ['10.98.0.2'] })
})
