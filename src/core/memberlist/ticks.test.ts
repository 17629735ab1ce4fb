import assert from 'node:assert/strict'
import { test } from 'node:test'
import { seeded } from '../../../test/simulation/gossip/seeded.ts'
import { Ticks } from './ticks.ts'

test('memberlist/ticks: the next tick is later, by at most one interval', () => {
  const random = seeded(1)
  for (const intervalMs of [0.1, 33.3, 200, 30_000]) {
    const ticks = new Ticks(random)
    for (let i = 0, at = random(); i < 1000; i++) {
      const next = ticks.after(at, intervalMs)
      assert.ok(next > at && next <= at + intervalMs + 1e-6, `${next} after ${at}`)
      at = next
    }
  }
})

test('memberlist/ticks: a late timer does not shift the next one', () => {
  const ticks = new Ticks(seeded(1))
  const first = ticks.after(0, 1000)
  assert.equal(ticks.after(first + 37.5, 200), first + 200)
  assert.equal(ticks.after(first + 801, 200), ticks.after(first, 1000))
})
