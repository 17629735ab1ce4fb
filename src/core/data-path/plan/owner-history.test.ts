import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { TestRecords } from '../../../../test/fakes/address-records.ts'

const VIP = '172.18.0.10'
const NODES = ['a', 'b', 'c', 'd', 'e']
const MINUTE = 60_000

type Histories = ReadonlyMap<string, TestRecords>

const histories = (names: readonly string[] = NODES): Histories =>
  new Map(names.map((name) => [name, new TestRecords(name)]))

function move(nodes: Histories, owner: string | undefined, now = 0): void {
  for (const history of nodes.values()) history.setOwner(VIP, owner, now)
}

const previousOf = (nodes: Histories, node: string) => nodes.get(node)?.plan(0).routes[0]?.nodes

test('data-path/owner-history: each node asks the owner before it takes over', () => {
  const nodes = histories()
  move(nodes, 'a')
  assert.deepEqual([previousOf(nodes, 'a'), previousOf(nodes, 'b')], [[], ['a']])
  move(nodes, 'b')
  assert.deepEqual([previousOf(nodes, 'a'), previousOf(nodes, 'b')], [['b'], ['a']])
})

const owners = fc.array(fc.constantFrom(...NODES), { minLength: 1, maxLength: 20 })

test('data-path/owner-history: the latest four other owners, each once', async () => {
  await fc.assert(
    fc.property(owners, (sequence) => {
      const nodes = histories()
      for (const owner of sequence) move(nodes, owner)
      for (const node of NODES) {
        const others = [...new Set(sequence.toReversed())].filter((it) => it !== node)
        assert.deepEqual(previousOf(nodes, node), others.slice(0, 4))
      }
    }),
  )
})

test('data-path/owner-history: dead nodes get nothing until they own the address again', async () => {
  await fc.assert(
    fc.property(owners, fc.subarray(NODES), owners, (before, dead, after) => {
      const nodes = histories()
      for (const owner of before) move(nodes, owner)
      for (const history of nodes.values()) {
        history.setGone(dead, 0)
        history.setOwner(VIP, undefined, 0)
        history.setGone([], 0)
      }
      for (const owner of after) move(nodes, owner)
      const alive = before.filter((node) => !dead.includes(node))
      const expected = new Set([...alive, ...after].filter((node) => node !== 'a'))
      assert.deepEqual(new Set(previousOf(nodes, 'a')), expected)
    }),
  )
})

test('data-path/owner-history: a report with a dead owner comes too late', () => {
  const [history] = histories(['b']).values()
  history?.setOwner(VIP, 'a', 0)
  history?.setGone(['a'], 0)
  history?.setOwner(VIP, 'a', 0)
  history?.setOwner(VIP, 'b', 0)
  assert.deepEqual(history?.plan(0).routes[0]?.nodes, [])
})

test('data-path/owner-history: a new owner asks for UDP flows for two minutes, the others always', () => {
  const nodes = histories()
  move(nodes, 'a', 0)
  move(nodes, 'b', 10 * MINUTE)
  const hasUdp = (node: string, minutes: number) =>
    nodes.get(node)?.plan(minutes * MINUTE).routes[0]?.udp
  assert.deepEqual([hasUdp('b', 11.9), hasUdp('b', 12.1), hasUdp('a', 20)], [1, 0, 1])
})

test('data-path/owner-history: a restarted speaker goes on where the last one stopped', async () => {
  await fc.assert(
    fc.property(owners, fc.constantFrom(...NODES), (sequence, name) => {
      const nodes = histories()
      for (const owner of sequence) move(nodes, owner)
      const before = previousOf(nodes, name) ?? []
      const restarted = new TestRecords(name)
      restarted.restore([{ ip: VIP, previous: before }], 0, 0)
      restarted.setOwner(VIP, sequence.at(-1), 0)
      assert.deepEqual(restarted.plan(0).routes[0]?.nodes, before)
    }),
  )
})

test('data-path/owner-history: forgets an address that had no owner for ten minutes', () => {
  const [history] = histories(['a']).values()
  history?.setOwner(VIP, 'b', 0)
  const addressesAt = (minutes: number) => {
    history?.setUnused(VIP, minutes * MINUTE)
    return history?.plan(minutes * MINUTE).routes.map(({ ip }) => ip)
  }
  assert.deepEqual([addressesAt(1), addressesAt(10), addressesAt(11)], [[VIP], [VIP], []])
})

test('data-path/owner-history: peers are asked last, and never about UDP flows', () => {
  const records = new TestRecords('a')
  records.peers = ['b', 'c']
  records.setOwner(VIP, 'a', 0)
  assert.deepEqual(records.plan(0).routes, [{ ip: VIP, nodes: ['b', 'c'], udp: 0 }])
  for (const owner of ['c', 'a']) records.setOwner(VIP, owner, 0)
  assert.deepEqual(records.plan(0).routes, [{ ip: VIP, nodes: ['c', 'b'], udp: 1 }])
})

/** Returns the records of the node a after these owners, one each minute. */
function afterOwners(...nodes: string[]): TestRecords {
  const records = new TestRecords('a')
  for (const [i, owner] of nodes.entries()) records.setOwner(VIP, owner, i * MINUTE)
  return records
}

test('data-path/owner-history: only the owners of the last two minutes are asked about UDP flows', () => {
  const { routes } = afterOwners('b', 'c', 'd', 'a').plan(3.5 * MINUTE)
  assert.deepEqual(routes, [{ ip: VIP, nodes: ['d', 'c', 'b'], udp: 2 }])
})

test('data-path/owner-history: a silent node is asked last until it is back, and not about UDP', () => {
  const records = afterOwners('c', 'b', 'a')
  records.setSilent(['b'], 2 * MINUTE)
  assert.deepEqual(records.plan(2 * MINUTE).routes, [{ ip: VIP, nodes: ['c', 'b'], udp: 1 }])
  records.setSilent([], 2 * MINUTE)
  assert.deepEqual(records.plan(2 * MINUTE).routes, [{ ip: VIP, nodes: ['b', 'c'], udp: 2 }])
})

test('data-path/owner-history: a node whose speaker stops keeps its UDP flows only if it was still the owner', () => {
  const records = afterOwners('c', 'b')
  records.endUdp(new Set(['b', 'c']), new Set())
  records.setOwner(VIP, 'a', MINUTE)
  assert.deepEqual(records.plan(MINUTE).routes, [{ ip: VIP, nodes: ['b', 'c'], udp: 1 }])
})

test('data-path/owner-history: a silent node loses its buckets at once, and is still asked about them', () => {
  const records = afterOwners('a')
  records.request([VIP], ['a', 'b'])
  records.plan(0)
  const countOfB = (now: number) => {
    const { current = [], previous = [] } = records.plan(now).allNodes[0] ?? {}
    const count = (numbers: readonly number[] = []) => numbers.filter((it) => it > 0).length
    return { serves: count(current), isAsked: count(previous[0]) }
  }
  const { serves } = countOfB(MINUTE)
  assert.ok(serves > 0)
  records.setSilent(['b'], MINUTE)
  assert.equal(countOfB(MINUTE).serves, 0)
  assert.ok(countOfB(MINUTE).isAsked >= serves)
  records.request([VIP], ['a'])
  records.setSilent([], MINUTE)
  assert.ok(countOfB(MINUTE).isAsked >= serves)
})
