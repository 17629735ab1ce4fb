/**
 * Runs in an emulated machine (run-on-kernel.ts): the connection filters of three nodes load each script that they can generate,
 * and packets pass each part of the data path.
 */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { acceptedTable } from '../../../src/core/data-path/forwarding-state.ts'
import type { OwnAddresses } from '../../../src/core/data-path/rules/own-addresses.ts'
import { must } from '../../../tools/host/processes.ts'
import { until } from '../../support/lab/timing/until.ts'
import {
  NODES,
  addBridge,
  addressesOf,
  exec,
  podOf,
} from '../netns/data-path/forwarding-network.ts'
import type { Node } from '../netns/data-path/forwarding-network.ts'
import {
  SEGMENT,
  SERVER,
  printStateOnFailure,
  removeNodes,
  request,
  restartFilters,
  send,
  start,
  startNodes,
  testFilteredNetwork,
  testNetwork,
} from '../netns/data-path/forwarding-nodes.ts'
import { checkAcknowledgments, checkConntrack } from './client-firewalls.ts'
import { Clients } from './clients.ts'
import type { Ask, Target } from './clients.ts'
import { checkDeadline, expectResets, openAndMove } from './deadlines.ts'
import type { Mode, Scene } from './deadlines.ts'
import {
  HAS_EGRESS_HOOK,
  addMultiqueueInterface,
  listResendingInterfaces,
  withFq,
} from './fq-queues.ts'
import { FIRST_NETWORK, VLAN, addVlan, startProxy } from './networks.ts'
import type { Network, Policy, ProxyMode } from './networks.ts'
import { Speakers } from './speakers.ts'
import { checkTickles } from './tickles.ts'

const IS_SOAK = process.env['BELLWETHER_SOAK'] === '1'
const MODES: readonly ProxyMode[] = ['nftables', 'ipvs']
/** `make test-long` has each mode and each network once, `make soak` all pairs. */
const networksOf = (mode: ProxyMode): readonly Network[] =>
  IS_SOAK ? [FIRST_NETWORK, VLAN] : [mode === 'ipvs' ? VLAN : FIRST_NETWORK]
const CLIENT = ['10.97.0.2', 'fd97::2']
/** Whole, and in three fragments. */
const SIZES = [1, 4000]

const clients = new Map<string, Clients>()

before(async () => {
  await startNodes()
  await addVlan()
  // The nodes have one kernel here. Linux 5.10 skips a `dup` on one node while that of another one runs.
  for (const node of NODES)
    await exec('router', 'tc', 'qdisc', 'add', 'dev', `to-${node}`, 'root', 'netem', 'delay', '1ms')
  start('client', process.execPath, '-e', SERVER)
  for (const host of ['client', 'router', 'pod-a']) clients.set(host, new Clients(host))
  // These wait until a deadline has passed.
  for (const host of ['client', 'router'])
    clients.set(`patient ${host}`, new Clients(host, 120_000))
  await until('the server', async () => (await exec('client', 'ss', '-Hltn')) !== '')
})
printStateOnFailure()
after(async () => {
  for (const it of clients.values()) it.stop()
  await removeNodes()
})

async function setUp(mode: ProxyMode, policy: Policy, network: Network): Promise<Speakers> {
  for (const node of NODES) await startProxy(node, mode, policy, network)
  return new Speakers(network)
}

async function setUpScene(proxy: ProxyMode, network: Network, mode: Mode): Promise<Scene> {
  const speakers = await setUp(proxy, 'Local', network)
  return {
    mode,
    network,
    speakers,
    clients: clients.get(`patient ${network.clientHost}`) ?? assert.fail(),
  }
}

interface Flows {
  readonly ask: Ask
  /** To the first request. */
  readonly replies: readonly string[]
}

/** Opens flows of each kind to both addresses, and checks that all get an answer. */
async function openFlows(network: Network, count = 3): Promise<Flows> {
  const { vips, clientHost, withoutFragments = [] } = network
  const targets = vips.flatMap((host): Target[] => [
    { host, protocol: 'tcp' },
    ...(withoutFragments.includes(host) ? SIZES.slice(0, 1) : SIZES).map(
      (size) => ({ host, protocol: 'udp', size }) as const,
    ),
  ])
  const all = targets.flatMap((target) => Array<Target>(count).fill(target))
  const ask = (clients.get(clientHost) ?? assert.fail()).open(all)
  const replies = await ask()
  const failed = all.filter(
    ({ size }, i) => !replies[i]?.startsWith(size ? `${size} ` : 'answered'),
  )
  assert.deepEqual(failed, [], replies.join())
  return { ask, replies }
}

/** A flow of UDP that changes its path gets another pod, address or port. */
async function assertSamePaths(all: readonly Flows[]): Promise<void> {
  for (const { ask, replies } of all) assert.deepEqual(await ask(), replies)
}

async function checkMoves(mode: ProxyMode, network: Network): Promise<void> {
  const speakers = await setUp(mode, 'Cluster', network)
  const all: Flows[] = []
  for (const owner of NODES) {
    await speakers.setOwner(owner)
    await assertSamePaths(all)
    all.push(await openFlows(network))
  }
  assert.deepEqual(
    await speakers.testNetwork('a'),
    (['b', 'c'] as const).flatMap(network.addressesOf),
  )
}

async function checkSearch(mode: ProxyMode, network: Network): Promise<void> {
  const speakers = await setUp(mode, 'Cluster', network)
  await speakers.startSearch()
  await speakers.routeTo('c')
  // One connection to each pod. Node c is the last one that the others ask.
  const targets = network.vips.flatMap((host) =>
    NODES.map((): Target => ({ host, protocol: 'tcp' })),
  )
  const ask = (clients.get(network.clientHost) ?? assert.fail()).open(targets)
  for (const node of ['c', 'a', 'b', 'a'] as const) {
    await speakers.routeTo(node)
    const replies = await ask()
    assert.deepEqual([...new Set(replies)], ['answered'], `${node}: ${replies.join()}`)
  }
  const counters = await exec('a', 'nft', 'reset', 'counters')
  assert.equal(counters.match(/search-forwarded \{\s+packets [1-9]/g)?.length, 2, counters)
  await openFlows(network, 1)
}

async function checkAllNodes(mode: ProxyMode, network: Network): Promise<void> {
  const speakers = await setUp(mode, 'Local', network)
  // The owner has no share, so each flow shows that it was passed on.
  await speakers.setOwner('a', ['b', 'c'])
  const first = await openFlows(network)
  for (const vip of network.vips) {
    assert.equal(await exec('a', 'conntrack', '-L', '--dst', vip), '')
  }
  await speakers.setOwner('b', ['a'])
  await assertSamePaths([first])
  await openFlows(network, 1)
}

const setOwnAddresses = (node: Node, values: Partial<OwnAddresses>): Promise<string> => {
  const empty = { addresses: [], prefixes: [], egress: [], cluster: [] }
  const own = { ...empty, node: addressesOf(node), interfaces: ['eth0'], ...values }
  return send(node, 'PUT', '/own-addresses', JSON.stringify(own))
}

const forgetConnections = async () => {
  for (const node of NODES) await exec(node, 'conntrack', '-F')
}

for (const mode of MODES) {
  test(`${mode}: the node answers pings, and egress has the address, also after a move`, async () => {
    const { vips } = FIRST_NETWORK
    const speakers = await setUp(mode, 'Local', FIRST_NETWORK)
    await speakers.setOwner('a')
    await setOwnAddresses('a', {
      addresses: vips,
      prefixes: ['10.96.0.0/24', 'fd96::/64'],
      egress: ([4, 6] as const).map((it, i) => ({
        pod: podOf('a', it),
        address: vips[i] ?? '',
        interfaces: ['eth0'],
      })),
      cluster: NODES.flatMap(addressesOf),
    })
    for (const vip of vips) await exec('client', 'ping', '-c1', '-W30', vip)
    const targets = CLIENT.map((host) => ({ host, protocol: 'udp', size: 1 }) as const)
    const ask = (clients.get('pod-a') ?? assert.fail()).open(targets)
    const replies = await ask()
    assert.deepEqual(
      replies.map((reply) => reply.split(' ')[2]),
      vips,
    )
    await speakers.setOwner('b')
    await assertSamePaths([{ ask, replies }])
    await setOwnAddresses('a', {})
  })

  for (const network of networksOf(mode)) {
    test(`${mode}, ${network.interface}: flows keep their path when the address moves, and new ones work`, () =>
      checkMoves(mode, network))
    test(`${mode}, ${network.interface}: connections to a BGP address are found`, () =>
      checkSearch(mode, network))
    test(`${mode}, ${network.interface}: all nodes serve`, async () => {
      await forgetConnections()
      await checkAllNodes(mode, network)
      assert.match(await exec('a', 'nft', 'list', 'tables'), /netdev bellwether/)
    })
  }
}

test('control packets of the network test come back', async () => {
  await new Speakers(FIRST_NETWORK).setOwner('a')
  assert.deepEqual(await testFilteredNetwork(), { reached: [], dropped: addressesOf('b') })
})

test('the network test finds a stateful firewall', async () => {
  await new Speakers(FIRST_NETWORK).setOwner('a')
  const b = addressesOf('b')
  assert.deepEqual((await testNetwork('a', b)).oneSided, { passed: b, dropped: [] })
  const chain = 'chain guests { type filter hook forward priority 0; ct state invalid drop; }'
  await exec('router', 'nft', `table bridge firewall { ${chain}; }`)
  try {
    assert.deepEqual((await testNetwork('a', b)).oneSided, { passed: [], dropped: b })
  } finally {
    await exec('router', 'nft', 'delete table bridge firewall')
  }
})

// In `make test-long`, ../netns/data-path/forwarding-deadline.test.ts has this case, and the one without `dup`.
if (IS_SOAK) {
  test('nftables: a connection that the previous owner swallows is reset', async () => {
    await checkDeadline(await setUpScene('nftables', FIRST_NETWORK, 'layer 2'))
  })
}

test('ipvs: a connection that its node swallows is reset', async () => {
  await checkDeadline(await setUpScene('ipvs', VLAN, 'likely'))
})

test('tickle ACKs end only lost connections', async () => {
  await checkTickles(await setUpScene('nftables', FIRST_NETWORK, 'search'), 'sends')
  await checkTickles(await setUpScene('ipvs', VLAN, 'layer 2'), 'is idle')
})

test('tickle ACKs pass the firewall of a client', async () => {
  await checkConntrack(
    await setUpScene('nftables', FIRST_NETWORK, 'search'),
    'drops invalid packets',
  )
  await checkAcknowledgments(await setUpScene('ipvs', FIRST_NETWORK, 'layer 2'))
})

test('fq: flows keep their path when the address moves', () =>
  withFq(() => checkMoves('nftables', FIRST_NETWORK)))

test('fq: connections to a BGP address are found', () =>
  withFq(() => checkSearch('nftables', FIRST_NETWORK)))

if (!HAS_EGRESS_HOOK) {
  test('fq: without a rule for timestamps, connections are reset, and the filter names the queue', async () => {
    const scene = await setUpScene('nftables', FIRST_NETWORK, 'layer 2')
    await withFq(async () => {
      await expectResets(await openAndMove(scene))
      const table = { ...SEGMENT, routes: [], allNodes: [] }
      assert.match(await request('a', 'PUT', table), /"fqInterfaces":\["eth0"\]/)
    }, true)
  })
}

test('fq: all packets of the network test come back, and the rules follow the queues', async () => {
  const speakers = new Speakers(FIRST_NETWORK)
  const b = addressesOf('b')
  await addMultiqueueInterface('a', 'multi0')
  await withFq(async () => {
    await speakers.setOwner('a')
    assert.deepEqual((await testNetwork('a', b)).reached, b)
    assert.deepEqual(await testFilteredNetwork(), { reached: [], dropped: b })
    assert.deepEqual(await listResendingInterfaces('a'), HAS_EGRESS_HOOK ? ['eth0', 'multi0'] : [])
    const listChains = async () =>
      (await exec('a', 'nft', '-a', 'list', 'ruleset')).match(/(table|chain) .* # handle \d+/g)
    const chains = await listChains()
    await speakers.setOwner('a')
    assert.deepEqual(await listChains(), chains, 'a copy would skip a chain that is replaced')
    assert.deepEqual(await listResendingInterfaces('a'), HAS_EGRESS_HOOK ? ['eth0', 'multi0'] : [])
    await request('a', 'PUT', null)
    assert.doesNotMatch(await exec('a', 'nft', 'list', 'ruleset'), /fq/)
  })
  await exec('a', 'ip', 'link', 'del', 'multi0')
  await speakers.setOwner('a')
  assert.doesNotMatch(await exec('b', 'nft', 'list', 'ruleset'), /fq/)
})

test('a kernel with a flowtable promises no confirmations', async () => {
  const confirms = async () =>
    acceptedTable.parse(JSON.parse(await request('a', 'PUT', null))).confirms
  assert.equal(await confirms(), true)
  await exec(
    'a',
    'nft',
    'table inet fast { flowtable flows { hook ingress priority 0; devices = { eth0 }; }; }',
  )
  assert.equal(await confirms(), false)
  await exec('a', 'nft', 'delete table inet fast')
})

test('the scripts for dead endpoints, session affinity and the removal of all rules load', async () => {
  await send('a', 'PUT', '/', '10.98.9.9\nfd98:9::9')
  await send('a', 'PUT', '/', '')
  await new Speakers(FIRST_NETWORK).setOwner('a', NODES, true)
  assert.match(await request('b', 'GET'), /"10\.98\.0\.200 \d+":"10\.98\.0\.1"/)
  await request('a', 'PUT', null)
  assert.doesNotMatch(await exec('a', 'nft', 'list', 'ruleset'), /dup to|fwd ip|dead-endpoints/)
})

test('ipvs, without dup: iptables sends the copies', async () => {
  await restartFilters('dup to')
  await checkSearch('ipvs', VLAN)
  await checkTickles(await setUpScene('ipvs', VLAN, 'search'), 'is idle')
  if (IS_SOAK) await checkDeadline(await setUpScene('ipvs', VLAN, 'likely'))
  // The queue belongs to the interface below the VLAN.
  await withFq(() => checkMoves('ipvs', VLAN))
  assert.match(await exec('b', 'iptables', '-t', 'mangle', '-S'), /-j TEE/)
  assert.deepEqual(await testFilteredNetwork(), { reached: [], dropped: addressesOf('b') })
  await restartFilters()
})

// The last one: the bridges stay.
test('ipvs, with a bridge: all nodes serve', async () => {
  await must(['modprobe', 'br_netfilter'])
  for (const node of NODES) await addBridge(node)
  await forgetConnections()
  // Behind a bridge, IPVS itself loses fragmented datagrams of IPv6.
  await checkAllNodes('ipvs', { ...FIRST_NETWORK, withoutFragments: FIRST_NETWORK.vips.slice(1) })
})
