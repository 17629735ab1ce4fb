/** ForwardingClient with a pool in a VLAN, whose addresses the Node objects do not have. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ACCEPTED, NO_FAILURES, receiveTables } from '../../../test/fakes/forwarding-state.ts'
import { FakeClock, flushPromises } from '../../../test/fakes/clock.ts'
import type { ForwardingTable } from '../../core/data-path/forwarding-table.ts'
import { LIFETIME_S } from '../../core/data-path/rules/tables.ts'
import { parseIps } from '../../core/net/ip.ts'
import { parseRange } from '../../core/net/ip-range.ts'
import { ForwardingClient } from './forwarding-client.ts'
import { REFRESH_MS } from './table-writer.ts'
import { PeerNodes } from './peer-nodes.ts'

const VIP = '10.5.0.200'
const NAMES = ['w1', 'w2', 'w3']
const SUBNETS: Readonly<Record<string, string>> = { eth0: '172.18.0.0/16', 'eth0.5': '10.5.0.0/24' }
const firstOf = (node: string) => `172.18.0.${node.slice(1)}`
const secondOf = (node: string) => `10.5.0.${node.slice(1)}`

/** `stored`: the previous nodes in the kernel. `members`: at the start. */
function setUp(stored: readonly string[] = [], members = NAMES) {
  const clock = new FakeClock()
  const state = {
    table: undefined as ForwardingTable | undefined,
    tables: [] as ForwardingTable[],
    problem: undefined as string | undefined,
    isRefused: false,
    /** Addresses to which the network carries no packets of clients. */
    filtered: [] as string[],
  }
  const common = {
    clock,
    self: 'w1',
    nodes: new Map(NAMES.map((name) => [name, { addresses: parseIps([firstOf(name)]) }])),
  }
  const peers = new PeerNodes(common)
  const client = new ForwardingClient({
    ...common,
    peers,
    ...receiveTables((table) => {
      if (state.isRefused) return Promise.reject(new Error('refused'))
      state.table = table
      state.tables.push(table)
      return Promise.resolve(ACCEPTED)
    }),
    fetchCounters: () => Promise.resolve(NO_FAILURES),
    fetchRoutes: () => Promise.resolve({ previous: { [VIP]: stored }, buckets: {}, senders: {} }),
    testNodes: (ips) =>
      Promise.resolve({ reached: ips.filter((it) => !state.filtered.includes(it)), dropped: [] }),
    listServicePorts: () => [],
    countConnections: () => Promise.resolve(0),
    subnetsOf(name) {
      const subnet = parseRange(SUBNETS[name] ?? '')
      return subnet.ok ? [subnet.value] : []
    },
    onPrepared: () => undefined,
    onTraits: () => undefined,
    onCanForward: () => undefined,
    onProblem: (detail) => (state.problem = detail),
  })
  /** `inVlan`: the members that have an address there. */
  const setMembers = (inVlan: readonly string[], names = NAMES) =>
    peers.setMembers(
      names.map((name) => {
        const addresses = [firstOf(name), ...(inVlan.includes(name) ? [secondOf(name)] : [])]
        return { name, address: '', state: 'alive', addresses }
      }),
    )
  const setOwner = (owner?: string) => {
    const view = { service: 'default/web', ip: VIP, owner, why: '', state: 'none' } as const
    client.setOwners([{ ip: VIP, owners: owner === undefined ? [] : [view] }])
    return clock.advance(10)
  }
  const serveByAll = async () => {
    const weights = new Map(NAMES.map((name) => [name, 1]))
    client.setAllNodes([{ ip: VIP, weights, byClient: false }])
    await flushPromises()
    await clock.advance(5000)
    return Object.fromEntries(client.shares.get(VIP) ?? [])
  }
  setMembers(NAMES, members)
  client.setAllNodes([])
  client.setInterfaces(Object.keys(SUBNETS))
  return { client, clock, state, setMembers, setOwner, serveByAll }
}

test('speaker/other-networks: packets go to the previous owner, and back, in the network of the VIP', async () => {
  const { client, state, setOwner } = setUp()
  const mac = '02:00:00:00:00:02'
  client.setMacs([[mac, firstOf('w2')]])
  for (const owner of ['w2', 'w1']) await setOwner(owner)
  assert.deepEqual(state.table?.routes[0]?.nodes, [secondOf('w2')])
  assert.deepEqual(state.table.nodes, [
    { mac, addresses: [firstOf('w2')] },
    { mac, addresses: [secondOf('w2')], interface: 'eth0.5' },
  ])
  assert.equal(state.problem, undefined)
})

test('speaker/other-networks: a node gets packets while its speaker restarts, but not long without its link', async () => {
  const { clock, state, setMembers, setOwner } = setUp()
  for (const owner of ['w2', 'w1']) await setOwner(owner)
  setMembers(NAMES, ['w1', 'w3'])
  await clock.advance(120_000)
  assert.deepEqual(state.table?.routes[0]?.nodes, [secondOf('w2')])
  setMembers(['w1', 'w3'])
  await clock.advance(2900)
  assert.deepEqual(state.table.routes[0]?.nodes, [secondOf('w2')])
  await clock.advance(200)
  assert.deepEqual(state.table.routes[0]?.nodes, [])
})

test('speaker/other-networks: a restarted speaker knows the previous owners', async () => {
  const { state, setOwner } = setUp([secondOf('w3')])
  await setOwner('w1')
  assert.deepEqual(state.table?.routes[0]?.nodes, [secondOf('w3')])
})

test('speaker/other-networks: a speaker that restarts before the others keeps the routes to them', async () => {
  const stored = [secondOf('w3'), secondOf('w2')]
  const { client, clock, state, setMembers, setOwner } = setUp(stored, ['w1'])
  await setOwner('w1')
  assert.deepEqual(state.table?.routes[0]?.nodes, stored)
  assert.deepEqual(client.findPreviousOwners(VIP), [], 'an address is no name of a node')
  setMembers(NAMES, ['w1', 'w3'])
  await clock.advance(10)
  assert.deepEqual(state.table.routes[0]?.nodes, stored)
  setMembers(NAMES)
  await clock.advance(10)
  assert.deepEqual(state.table.routes[0]?.nodes, stored)
  assert.deepEqual(client.findPreviousOwners(VIP), ['w3', 'w2'])
  assert.equal(state.problem, undefined)
})

test('speaker/other-networks: a route to an unknown node ends with a failed test, or with its rules', async () => {
  const { clock, state, setOwner } = setUp([secondOf('w3'), secondOf('w2')], ['w1'])
  state.filtered = [secondOf('w3')]
  await setOwner('w1')
  assert.deepEqual(state.table?.routes[0]?.nodes, [secondOf('w2')])
  await clock.advance(LIFETIME_S * 1000 + REFRESH_MS)
  assert.deepEqual(state.table.routes[0]?.nodes, [])
  assert.equal(state.problem, undefined)
})

test('speaker/other-networks: a node that has failed its test comes last when its name gets known', async () => {
  const { clock, state, setMembers, setOwner } = setUp([secondOf('w3'), secondOf('w2')], ['w1'])
  state.filtered = [secondOf('w3')]
  await setOwner('w1')
  const before = state.tables.length
  setMembers(NAMES, ['w1', 'w3'])
  await clock.advance(10)
  const firstAsked = state.tables.slice(before).map(({ routes }) => routes[0]?.nodes[0])
  assert.deepEqual(new Set(firstAsked), new Set([secondOf('w2')]))
})

test('speaker/other-networks: the warning about an owner in another network ends with the Service', async () => {
  const { clock, state, setMembers, setOwner } = setUp()
  setMembers(['w1'])
  await clock.advance(5000)
  await setOwner('w3')
  assert.equal(
    state.problem,
    'no address of w3 is on the segment of this node. Give the nodes an address in the network of the pool',
  )
  await setOwner(undefined)
  assert.equal(state.problem, undefined)
})

test('speaker/other-networks: the nodes in the network of the VIP share its clients', async () => {
  const { setMembers, setOwner, serveByAll } = setUp()
  await setOwner('w1')
  assert.deepEqual(Object.keys(await serveByAll()).sort(), NAMES)
  setMembers(['w1', 'w2'])
  assert.deepEqual(await serveByAll(), { w1: 128, w2: 128 })
})

test('speaker/other-networks: the shares are those in the kernel', async () => {
  const { clock, state, setOwner, serveByAll } = setUp()
  state.filtered = [secondOf('w3')]
  state.isRefused = true
  await setOwner('w1')
  assert.deepEqual(await serveByAll(), {})
  state.isRefused = false
  await clock.advance(10_000)
  assert.deepEqual(Object.keys(await serveByAll()).sort(), ['w1', 'w2'])
})
