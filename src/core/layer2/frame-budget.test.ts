import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { findPeak } from '../../../test/fakes/frame-rate.ts'
import { FrameBudget } from './frame-budget.ts'
import type { Priority } from './frame-budget.ts'

/** Returns how many frames the budget allows at this moment, up to `most`. */
function useUp(budget: FrameBudget, now: number, ifindex: number, priority: Priority, most = 999) {
  let sent = 0
  for (; sent < most && budget.readyAt(ifindex, priority) <= now; sent++)
    budget.record(now, ifindex)
  return sent
}

for (const [rate, addresses, routine, urgent, onOtherInterface] of [
  [5000, 0, 8, 4, 12],
  [5000, 6, 8, 4, 12],
  [5000, 100, 196, 4, 200],
  [10, 100, 6, 4, 0],
  [1, 100, 1, 0, 0],
  [Infinity, 1, 999, 999, 999],
] as const) {
  test(`layer2/frame-budget: rate ${rate}, ${addresses} addresses: ${routine} routine frames leave ${urgent} urgent ones`, () => {
    const budget = new FrameBudget(rate, () => addresses)
    assert.deepEqual(
      [
        useUp(budget, 0, 2, 'routine'),
        useUp(budget, 0, 2, 'urgent'),
        useUp(budget, 0, 3, 'urgent'),
      ],
      [routine, urgent, onOtherInterface],
    )
  })
}

test('layer2/frame-budget: both limits hold in each single second', async () => {
  const burst = fc.record({ pauseMs: fc.nat(700), ifindex: fc.nat(2), frames: fc.nat(20) })
  const bursts = fc.array(burst, { maxLength: 60, size: 'max' })
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 40 }), fc.nat(10), bursts, (rate, addresses, all) => {
      const budget = new FrameBudget(rate, () => addresses)
      let now = 0
      const sent = all.flatMap(({ pauseMs, ifindex, frames }) => {
        const length = useUp(budget, (now += pauseMs), ifindex, 'urgent', frames)
        return Array.from({ length }, () => ({ at: now, ifindex }))
      })
      const peakOf = (frames: typeof sent) => findPeak(frames.map(({ at }) => at))
      assert.ok(peakOf(sent) <= rate)
      for (const frames of Map.groupBy(sent, (it) => it.ifindex).values())
        assert.ok(peakOf(frames) <= Math.max(12, 2 * addresses))
    }),
  )
})
