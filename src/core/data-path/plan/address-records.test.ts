import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { NAMED_HOPS, TestRecords } from '../../../../test/fakes/address-records.ts'
import { countBuckets } from './address-buckets.ts'
import { AddressRecords } from './address-records.ts'
import { MAX_ALL_NODES_ADDRESSES } from './all-nodes-slots.ts'
import { BUCKETS } from '../forwarding-table.ts'
import type { AllNodesAddress } from '../forwarding-table.ts'
import { OwnerHistory } from './owner-history.ts'

const VIP = '10.0.0.100'
const NODES = ['a', 'b', 'c', 'd']
/** Some of them are enough. */
const TESTED_BUCKETS = [0, 50, 100, 150, 200, 255]

type Tables = ReadonlyMap<string, AllNodesAddress>

const tableOf = (records: TestRecords, now: number, hops = NAMED_HOPS): AllNodesAddress =>
  records.plan(now, hops).allNodes[0] ?? assert.fail()

/** The speaker learns of the owner, and of the nodes with pods. */
function serve(records: TestRecords, owner: string, nodes: readonly string[], now: number) {
  records.setOwner(VIP, owner, now)
  records.request([VIP], nodes)
  return tableOf(records, now)
}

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

test('data-path/address-records: connections survive changes that speakers see at different times', async () => {
  await fc.assert(
    fc.property(fc.array(change, { minLength: 1, maxLength: 7 }), (changes) => {
      const speakers = new Map(NODES.map((node) => [node, new TestRecords(node)]))
      const connections: { readonly bucket: number; readonly server: string }[] = []
      let now = 0
      let owner = 'a'
      const learnedAt: number[] = []
      const events: { readonly at: number; readonly run: () => void }[] = []
      for (const [i, { owner: newOwner, nodes, pauseMs, delaysMs }] of changes.entries()) {
        for (const [n, records] of [...speakers.values()].entries()) {
          const at = Math.max(now + (i === 0 ? 0 : (delaysMs[n] ?? 0)), learnedAt[n] ?? 0)
          learnedAt[n] = at
          events.push({ at, run: () => serve(records, newOwner, nodes, at) })
        }
        events.push({ at: now + 900, run: () => (owner = newOwner) })
        now += pauseMs
      }
      const end = now + 10_000
      for (now = 0; now <= end; now += 100) {
        for (const event of events.filter(({ at }) => at > now - 100 && at <= now)) event.run()
        const tables = new Map(
          [...speakers].map(([name, records]) => [name, tableOf(records, now)]),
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

test('data-path/address-records: a dead node loses its buckets at once, and the others keep theirs', () => {
  const records = new TestRecords('a')
  serve(records, 'a', NODES, 0)
  const nodesOf = () => {
    const table = tableOf(records, 6000)
    return table.current.map((number) => nodeAt(table, number))
  }
  const before = nodesOf()
  records.setGone(['c'], 6000)
  const after = nodesOf()
  assert.ok(!after.includes('c'))
  const moved = before.filter((node, i) => node !== 'c' && node !== after[i])
  assert.equal(moved.length, 0)
})

test('data-path/address-records: without a ready pod elsewhere, the owner serves alone', () => {
  const records = new TestRecords('a')
  records.setOwner(VIP, 'c', 0)
  const table = serve(records, 'b', [], 0)
  assert.deepEqual(countBuckets(table, 'a', new Map([['b', 'b']])), new Map([['b', 256]]))
  assert.deepEqual(table.nodes, ['b', 'c'])
})

test('data-path/address-records: a node that was dead for a moment is asked about its buckets', () => {
  const records = new TestRecords('a')
  serve(records, 'b', ['b'], 0)
  records.setGone(['b'], 1000)
  records.setGone([], 7000)
  serve(records, 'b', ['a', 'b'], 40_000)
  const table = tableOf(records, 42_000)
  assert.deepEqual(new Set(table.previous[0]?.map((it) => nodeAt(table, it))), new Set(['b']))
})

test('data-path/address-records: former addresses stay beyond the limit only for a while, and only some', () => {
  const records = new TestRecords('a')
  const ips = Array.from({ length: 2 * MAX_ALL_NODES_ADDRESSES }, (_, i) => `10.0.1.${i}`)
  const want = (from: number, now: number) => {
    const wanted = ips.slice(from, from + MAX_ALL_NODES_ADDRESSES)
    records.setOwners(wanted, 'b', now)
    records.request(wanted, ['b'])
    return records.plan(now).allNodes.map(({ ip }) => ip)
  }
  want(0, 0)
  assert.deepEqual(want(1, 0), ips.slice(0, 101))
  assert.deepEqual(want(100, 1000), ips.slice(50))
  assert.deepEqual(want(100, 11 * 60_000), ips.slice(100))
})

test('data-path/address-records: buckets end ten minutes after their request, and their nodes are still asked', () => {
  const records = new TestRecords('a')
  serve(records, 'a', ['b', 'c'], 0)
  tableOf(records, 2000)
  records.request([], [])
  for (const now of [5000, 604_000]) assert.equal(records.plan(now).allNodes.length, 1)
  const { allNodes, routes } = records.plan(605_000)
  assert.deepEqual([allNodes, routes.map(({ nodes }) => nodes.toSorted())], [[], [['b', 'c']]])
})

test('data-path/address-records: plans an address again only if its nodes or their next hops change', (t) => {
  const records = new TestRecords('a')
  const { mock } = t.mock.method(OwnerHistory.prototype, 'findAsked')
  for (const owner of ['d', 'b']) records.setOwner(VIP, owner, 0)
  const plan = (find: typeof NAMED_HOPS.find) => {
    mock.resetCalls()
    records.request([VIP], ['c'])
    const table = tableOf(records, 0, { ...NAMED_HOPS, find })
    return [table.nodes.join(), mock.callCount() >= BUCKETS]
  }
  assert.deepEqual(plan(NAMED_HOPS.find), ['c,b,d', true])
  assert.deepEqual(plan(NAMED_HOPS.find), ['c,b,d', false])
  records.setGone(['d'], 0)
  assert.deepEqual(plan(NAMED_HOPS.find), ['c,b', true])
  assert.deepEqual(
    plan((_, node) => node.toUpperCase()),
    ['C,B', true],
  )
})

test('data-path/address-records: forgets a deleted address in time while nodes come and go', () => {
  const records = new TestRecords('a')
  serve(records, 'a', ['a'], 0)
  records.setUnused(VIP, 0)
  records.setGone(['b'], 300_000)
  assert.deepEqual(records.plan(600_000), { routes: [], allNodes: [] })
})

const serversOf = (table: AllNodesAddress) => [
  ...new Set(table.current.map((it) => nodeAt(table, it))),
]

test('data-path/address-records: an address that returns starts at its owner, as for a new speaker', () => {
  const records = new TestRecords('a')
  serve(records, 'b', ['c'], 0)
  records.setUnused(VIP, 5000)
  assert.deepEqual(serversOf(tableOf(records, 5000)), ['c'])
  const table = serve(records, 'd', ['d'], 60_000)
  assert.deepEqual([serversOf(table), table.nodes], [['d'], ['d', 'c', 'b']])
})

test('data-path/address-records: restored buckets go on only if the kernel still uses them', () => {
  const buckets = Array.from({ length: BUCKETS }, () => ['c'])
  const serversAt = (now: number) => {
    const records = new TestRecords('a')
    records.setOwner(VIP, 'b', now)
    records.restore([{ ip: VIP, previous: [], buckets }], 0, now)
    return serversOf(tableOf(records, now))
  }
  assert.deepEqual([serversAt(5000), serversAt(200_000)], [['c'], ['b']])
})

test('data-path/address-records: restored buckets leave a node without pods at once, unless this node passes packets', () => {
  const buckets = Array.from({ length: BUCKETS }, () => ['c'])
  const serversOfRestored = (
    owner: string,
    nodes: readonly string[],
    absent: readonly string[] = [],
  ) => {
    const records = new TestRecords('a')
    records.absent = absent
    records.setOwner(VIP, owner, 0)
    records.restore([{ ip: VIP, previous: [], buckets }], 0, 0)
    const table = serve(records, owner, nodes, 0)
    assert.ok(table.nodes.includes('c'), 'its connections may still be open')
    return serversOf(table)
  }
  assert.deepEqual(serversOfRestored('b', ['b']), ['b'])
  assert.deepEqual(serversOfRestored('b', ['b', 'c']), ['c'])
  assert.deepEqual(serversOfRestored('b', ['b'], ['c']), ['c'])
  assert.deepEqual(serversOfRestored('a', ['b']), ['c'])
})

test('data-path/address-records: a speaker that knows no peers yet asks the nodes of all restored buckets', () => {
  const buckets = Array.from({ length: BUCKETS }, (_, i) => (i === 0 ? ['b'] : ['a', 'b', 'c']))
  const records = new TestRecords('a')
  records.setOwner(VIP, 'a', 0)
  records.restore([{ ip: VIP, previous: [], buckets }], 0, 0)
  serve(records, 'a', ['a'], 0)
  const table = tableOf(records, 1000)
  assert.deepEqual(
    table.previous.flatMap((it) => nodeAt(table, it[0]) ?? []),
    ['b', 'c'],
  )
})

test('data-path/address-records: in a large cluster, a node that returns asks who had its buckets', () => {
  const others = Array.from({ length: 11 }, (_, i) => `n${i}`)
  const [owner, returned] = [new TestRecords('n0'), new TestRecords('a')]
  serve(owner, 'n0', others, 0)
  serve(returned, 'n0', ['a', ...others], 0)
  const before = new Map([['n0', tableOf(owner, 1000)]])
  const after = new Map([['a', tableOf(returned, 1000)]])
  for (let i = 0; i < BUCKETS; i++) {
    if (serverOf(after, 'a', i) !== 'a') continue
    assert.ok(findAsked(after, 'a', i).includes(serverOf(before, 'n0', i)), `bucket ${i}`)
  }
})

test('data-path/address-records: the buckets of a dead owner move before the next one is elected', () => {
  const records = new TestRecords('a')
  serve(records, 'b', ['b', 'c'], 0)
  records.setGone(['b'], 5000)
  assert.deepEqual(serversOf(tableOf(records, 5000)), ['c'])
})

test('data-path/address-records: a node asks its peers about a bucket whose node it cannot reach', () => {
  const records = new TestRecords('a')
  records.peers = ['c']
  serve(records, 'b', ['b'], 0)
  records.setGone(['b'], 5000)
  assert.ok(findAsked(new Map([['a', tableOf(records, 5000)]]), 'a', 0).includes('c'))
})

test('data-path/address-records: a node without buckets looks up its peers, so that they are tested in time', () => {
  const records = new AddressRecords('a')
  const found = new Set<string>()
  const hops = { ...NAMED_HOPS, find: (_: string, node: string) => found.add(node) && node }
  const weighted = [{ ip: VIP, weights: new Map([['b', 1]]), byClient: false }]
  records.setOwner(VIP, 'b', 0)
  Array.from(records.step({ requested: [VIP], weighted, ready: new Set(['b', 'c']), hops }, 0))
  assert.deepEqual([...found], ['b', 'c'])
})
