import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { spreadEvenly } from './even-spread.ts'

const NODES = ['w1', 'w2', 'w3', 'w4', 'w5']

const spread = (items: readonly { home: string; targets: ReadonlySet<string> }[]) =>
  spreadEvenly(Map.groupBy(items, ({ home }) => home))

test('even-spread: each item ends on its node or a target, and no further move helps', async () => {
  const targets = fc.subarray(NODES).map((it) => new Set(it))
  const items = fc.array(targets, { minLength: 1, maxLength: 8 }).chain((sets) => {
    const item = fc.record({ home: fc.constantFrom(...NODES), targets: fc.constantFrom(...sets) })
    return fc.array(item, { maxLength: 60, size: 'max' })
  })
  await fc.assert(
    fc.property(items, (all) => {
      const after = spread(all)
      const placed = [...after].flatMap(([node, its]) => [...its].map((item) => ({ node, item })))
      assert.equal(placed.length, all.length)
      assert.equal(new Set(placed.map(({ item }) => item)).size, all.length)
      const loadOf = (node: string) => after.get(node)?.size ?? 0
      for (const { node, item } of placed) {
        assert.ok(node === item.home || item.targets.has(node))
        assert.ok([...item.targets].every((it) => loadOf(it) >= loadOf(node) - 1))
      }
    }),
  )
})

test('even-spread: prefers the item that can go to the least loaded node', () => {
  const on = (home: string, length: number, ...targets: string[]) =>
    Array.from({ length }, () => ({ home, targets: new Set(targets) }))
  const items = [...on('w1', 3, 'w2'), ...on('w1', 3, 'w3'), ...on('w2', 3, 'w3')]
  const moves = [...spread(items)].flatMap(([to, its]) =>
    [...its].flatMap(({ home }) => (home === to ? [] : `${home} ${to}`)),
  )
  assert.deepEqual(moves, ['w1 w3', 'w1 w3', 'w1 w3'])
})
