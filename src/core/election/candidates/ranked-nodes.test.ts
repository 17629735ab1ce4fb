import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { countHashes } from '../../../../test/fakes/count-hashes.ts'
import { electionOrder } from './order.ts'
import { MAX_RANKED, RankedGroup } from './ranked-nodes.ts'
import { NodeGroups } from './ranking.ts'

const NAMES = Array.from({ length: 2 * MAX_RANKED }, (_, i) => `w${i}`)
const IP = '10.0.0.1'

const change = fc.record({
  name: fc.constantFrom(...NAMES),
  weight: fc.option(fc.constantFrom(0, 10)),
  /** The next change comes before the next election. */
  isBatched: fc.boolean(),
})

test('election/ranked-nodes: after any changes of a group, its order is that of a new election', async () => {
  await fc.assert(
    fc.property(fc.array(change), fc.subarray(NAMES), (changes, available) => {
      const group = { nodes: new Map(NAMES.map((name) => [name, { name, weight: 0 }])) }
      const ranked = new RankedGroup(group, IP)
      ranked.rank()
      for (const { name, weight, isBatched } of changes) {
        group.nodes = new Map(group.nodes)
        if (weight === null) group.nodes.delete(name)
        else group.nodes.set(name, { name, weight })
        if (isBatched) continue
        const order = electionOrder(group.nodes.values(), IP)
        const isAvailable = (node: string) => available.includes(node)
        assert.equal(ranked.find(isAvailable), order.find(isAvailable))
        assert.equal(ranked.some(isAvailable), order.some(isAvailable))
        assert.deepEqual(ranked.rank(), order.slice(0, ranked.rank().length))
        assert.deepEqual([...ranked], order)
      }
    }),
  )
})

test('election/ranked-nodes: nodes that leave cost no hash while one of the first ones is left', () => {
  const group = { nodes: new Map(NAMES.map((name) => [name, { name, weight: 0 }])) }
  const ranked = new RankedGroup(group, IP)
  const [first, second] = ranked.rank()
  group.nodes = new Map([...group.nodes].filter(([name]) => name !== first))
  assert.deepEqual(
    countHashes(() => ranked.find(() => true)),
    [second, 0],
  )
})

test('election/ranked-nodes: the Services on one address compute the hashes of a group once', () => {
  const nodes = new Map(NAMES.map((name) => [name, { name, weight: 0 }]))
  const { rank } = new NodeGroups()
  const [owners, hashes] = countHashes(() =>
    Array.from({ length: 100 }, () => rank(nodes, IP, 'all').find(() => true)),
  )
  assert.deepEqual([...new Set(owners)], electionOrder(nodes.values(), IP, 1))
  assert.equal(hashes, NAMES.length)
})
