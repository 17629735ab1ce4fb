import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findMisses } from './limits.ts'

test('bench/limits: a figure misses each limit that it exceeds, and none that it equals', () => {
  const figure = { title: '', ms: 150, limitMs: 150, mainTurnMs: 500, gossipTurnMs: 100 }
  assert.deepEqual(findMisses(figure, 10), [])
  assert.deepEqual(findMisses({ ...figure, ms: 151 }, 10), ['TIME', 'GROWTH'])
  assert.deepEqual(findMisses({ ...figure, mainTurnMs: 501 }, 10), ['TURN'])
  assert.deepEqual(findMisses({ ...figure, gossipTurnMs: 101 }, 10), ['TURN'])
})

test('bench/limits: noise is no growth, and a figure that is no number misses', () => {
  assert.deepEqual(findMisses({ title: '', ms: 20 }, 0.1), [])
  assert.deepEqual(findMisses({ title: '', ms: NaN }, 10), ['TIME', 'GROWTH'])
})
