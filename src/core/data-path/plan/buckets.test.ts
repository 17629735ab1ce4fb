import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { assignBuckets } from './buckets.ts'
import { BUCKETS } from '../forwarding-table.ts'

const weights = fc
  .uniqueArray(fc.integer({ min: 1, max: 40 }), { minLength: 1, maxLength: 30 })
  .chain((numbers) =>
    fc.tuple(...numbers.map((i) => fc.tuple(fc.constant(`w${i}`), fc.integer({ min: 1, max: 5 })))),
  )
  .map((entries) => new Map(entries))

const count = (buckets: readonly string[], node: string) =>
  buckets.filter((it) => it === node).length

test('data-path/buckets: the order of the facts does not matter', async () => {
  await fc.assert(
    fc.property(weights, (nodes) => {
      const reversed = new Map([['idle', 0], ...[...nodes].reverse()])
      assert.deepEqual(assignBuckets(reversed), assignBuckets(nodes))
    }),
  )
})

test('data-path/buckets: shares follow the number of pods, to one bucket', async () => {
  await fc.assert(
    fc.property(weights, (nodes) => {
      const buckets = assignBuckets(nodes)
      assert.equal(buckets.length, BUCKETS)
      const total = [...nodes.values()].reduce((a, b) => a + b)
      for (const [node, weight] of nodes) {
        assert.ok(Math.abs(count(buckets, node) - (BUCKETS * weight) / total) < 1)
      }
    }),
  )
  const buckets = assignBuckets(
    new Map([
      ['w1', 2],
      ['w2', 2],
      ['w3', 2],
    ]),
  )
  assert.deepEqual(['w1', 'w2', 'w3'].map((node) => count(buckets, node)).sort(), [85, 85, 86])
})

test('data-path/buckets: a node that comes or goes moves few buckets of the others', async () => {
  await fc.assert(
    fc.property(weights, (nodes) => {
      const others = new Map([...nodes].slice(1))
      const [node = ''] = nodes.keys()
      const [before, after] = [assignBuckets(nodes), assignBuckets(others)]
      const moved = before.filter((it, i) => it !== after[i]).length
      const needed = others.size === 0 ? BUCKETS : count(before, node)
      assert.ok(moved <= 3 * needed + 8, `${moved} moved, ${needed} needed`)
    }),
  )
})

test('data-path/buckets: no pods, no table', () => {
  assert.deepEqual(assignBuckets(new Map([['w1', 0]])), [])
})
