import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { AllNodesPlanner, MAX_ALL_NODES_ADDRESSES, countBuckets } from './all-nodes-planner.ts'
import type { AllNodesAddress } from './forwarding-table.ts'
import { OwnerHistory } from './owner-history.ts'

const VIP = '10.0.0.100'
const NODES = ['a', 'b', 'c', 'd']
/** Some of them are enough. */
const TESTED_BUCKETS = [0, 50, 100, 150, 200, 255]

type Tables = ReadonlyMap<string, AllNodesAddress>

const hops = { find: (_: string, node: string) => node }

const nodeAt = ({ nodes }: AllNodesAddress, number = 0): string | undefined => nodes[number - 1]

/** Returns the node to which the owner passes a new connection. */
function serverOf(tables: Tables, owner: string, i: number): string {
  const table = tables.get(owner) ?? assert.fail()
  return nodeAt(table, table.current[i]) ?? owner
}

/** Returns the nodes that see a packet of a connection, as the rules of unknown-chain.ts send it. */
function findAsked(tables: Tables, owner: string, i: number): (string | undefined)[] {
  const first = serverOf(tables, owner, i)
  const table = tables.get(first) ?? assert.fail()
  return [first, ...table.previous.map((numbers) => nodeAt(table, numbers[i]))]
}

const change = fc.record({
  owner: fc.constantFrom(...NODES),
  nodes: fc.subarray(NODES, { minLength: 1 }),
  /** Time until the next change. */
  pauseMs: fc.integer({ min: 0, max: 8000 }),
  /** When each speaker learns of it. */
  delaysMs: fc.tuple(...NODES.map(() => fc.integer({ min: 0, max: 900 }))),
})

test('data-path/all-nodes-planner: connections survive changes that speakers see at different times', () => {
  fc.assert(
    fc.property(fc.array(change, { minLength: 1, maxLength: 7 }), (changes) => {
      const planners = new Map(NODES.map((node) => [node, new AllNodesPlanner(node)]))
      const connections: { readonly bucket: number; readonly server: string }[] = []
      let now = 0
      let owner = 'a'
      const learnedAt: number[] = []
      const events: { readonly at: number; readonly run: () => void }[] = []
      for (const [i, { owner: newOwner, nodes, pauseMs, delaysMs }] of changes.entries()) {
        const weights = new Map(nodes.map((node) => [node, 1]))
        const address = { ip: VIP, owner: newOwner, weights, byClient: false, formerOwners: [] }
        for (const [n, planner] of [...planners.values()].entries()) {
          const at = Math.max(now + (i === 0 ? 0 : (delaysMs[n] ?? 0)), learnedAt[n] ?? 0)
          learnedAt[n] = at
          events.push({ at, run: () => planner.setAddresses([address], at) })
        }
        events.push({ at: now + 900, run: () => (owner = newOwner) })
        now += pauseMs
      }
      const end = now + 10_000
      for (now = 0; now <= end; now += 100) {
        for (const event of events.filter(({ at }) => at > now - 100 && at <= now)) event.run()
        const tables = new Map(
          [...planners].map(([name, planner]) => {
            planner.advance(now)
            const [table = assert.fail()] = planner.plan(hops, now)
            return [name, table]
          }),
        )
        for (const { bucket, server } of connections) {
          const asked = findAsked(tables, owner, bucket)
          assert.ok(
            asked.includes(server),
            `at ${now}, bucket ${bucket}: ${server} not in ${asked.join()}`,
          )
        }
        if (now % 1000 > 0) continue
        for (const bucket of TESTED_BUCKETS) {
          connections.push({ bucket, server: serverOf(tables, owner, bucket) })
        }
      }
    }),
    { numRuns: 30 },
  )
})

test('data-path/all-nodes-planner: a dead node loses its buckets at once, and the others keep theirs', () => {
  const planner = new AllNodesPlanner('a')
  const weights = new Map(NODES.map((node) => [node, 1]))
  planner.setAddresses([{ ip: VIP, owner: 'a', weights, byClient: false, formerOwners: [] }], 0)
  for (const now of [1000, 5000]) planner.advance(now)
  const nodesOf = () => {
    const [table = assert.fail()] = planner.plan(hops, 6000)
    return table.current.map((number) => nodeAt(table, number))
  }
  const before = nodesOf()
  planner.setDeadNodes(new Set(['c']), 6000)
  const after = nodesOf()
  assert.ok(!after.includes('c'))
  const moved = before.filter((node, i) => node !== 'c' && node !== after[i])
  assert.equal(moved.length, 0)
})

test('data-path/all-nodes-planner: without a ready pod elsewhere, the owner serves alone', () => {
  const planner = new AllNodesPlanner('a')
  const address = { ip: VIP, owner: 'b', byClient: false, formerOwners: ['c'] }
  planner.setAddresses([{ ...address, weights: new Map() }], 0)
  const [table = assert.fail()] = planner.plan(hops, 0)
  assert.deepEqual(countBuckets(table, 'a', new Map([['b', 'b']])), new Map([['b', 256]]))
  assert.deepEqual(table.nodes, ['b', 'c'])
})

const servedBy = (ip: string, ...nodes: string[]) => {
  const weights = new Map(nodes.map((node) => [node, 1]))
  return { ip, owner: 'b', byClient: false, formerOwners: [], weights }
}

test('data-path/all-nodes-planner: a node that was dead for a moment is asked about its buckets', () => {
  const planner = new AllNodesPlanner('a')
  planner.setAddresses([servedBy(VIP, 'b')], 0)
  planner.setDeadNodes(new Set(['b']), 1000)
  planner.setDeadNodes(new Set(), 7000)
  planner.setAddresses([servedBy(VIP, 'a', 'b')], 40_000)
  planner.advance(42_000)
  const [table = assert.fail()] = planner.plan(hops, 42_000)
  assert.deepEqual(new Set(table.previous[0]?.map((it) => nodeAt(table, it))), new Set(['b']))
})

test('data-path/all-nodes-planner: former addresses stay beyond the limit only for a while, and only some', () => {
  const planner = new AllNodesPlanner('a')
  const ips = Array.from({ length: 2 * MAX_ALL_NODES_ADDRESSES }, (_, i) => `10.0.1.${i}`)
  const want = (from: number, now: number) => {
    const wanted = ips.slice(from, from + MAX_ALL_NODES_ADDRESSES)
    planner.makeRoom(new Set(wanted), now)
    const all = new Set([...planner.addresses, ...wanted])
    planner.setAddresses(
      [...all].map((ip) => servedBy(ip, 'b')),
      now,
    )
    return [...planner.addresses]
  }
  want(0, 0)
  assert.deepEqual(want(1, 0), ips.slice(0, 101))
  assert.deepEqual(want(100, 1000), ips.slice(50))
  assert.deepEqual(want(100, 11 * 60_000), ips.slice(100))
})

test('data-path/all-nodes-planner: plans an address again only if its nodes or their next hops change', (t) => {
  const planner = new AllNodesPlanner('a')
  const { mock } = t.mock.method(OwnerHistory.prototype, 'previousOf')
  const plan = (find: (ip: string, node: string) => string) => {
    mock.resetCalls()
    planner.setAddresses([{ ...servedBy(VIP, 'c'), formerOwners: ['d'] }], 0)
    const [table = assert.fail()] = planner.plan({ find }, 0)
    return [table.nodes.join(), mock.callCount() > 0]
  }
  assert.deepEqual(plan(hops.find), ['c,b,d', true])
  assert.deepEqual(plan(hops.find), ['c,b,d', false])
  planner.setDeadNodes(new Set(['d']), 0)
  assert.deepEqual(plan(hops.find), ['c,b', true])
  assert.deepEqual(
    plan((_, node) => node.toUpperCase()),
    ['C,B', true],
  )
})

test('data-path/all-nodes-planner: forgets a deleted address in time while nodes come and go', () => {
  const planner = new AllNodesPlanner('a')
  const weights = new Map([['a', 1]])
  planner.setAddresses([{ ip: VIP, owner: 'a', formerOwners: [], weights, byClient: false }], 0)
  planner.setAddresses([], 0)
  planner.setDeadNodes(new Set(['b']), 300_000)
  planner.advance(600_000)
  assert.deepEqual([...planner.addresses], [])
})
