import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { findPeak } from '../../../test/fakes/frame-rate.ts'
import { BUDGET_WINDOW_MS, FrameBudget } from './frame-budget.ts'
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

for (const [replies, corrective, urgent] of [
  [0, 4, 0],
  [3, 1, 3],
  [500, 0, 4],
] as const) {
  test(`layer2/frame-budget: ${replies} replies to probes leave ${corrective} corrective frames, and take no others`, () => {
    const budget = new FrameBudget(5000, () => 6)
    for (let i = 0; i < replies; i++) budget.recordReply(i, 2)
    assert.equal(useUp(budget, 500, 3, 'corrective'), 12, 'on another interface')
    const priorities = ['routine', 'corrective', 'urgent'] as const
    assert.deepEqual(
      priorities.map((priority) => useUp(budget, 500, 2, priority)),
      [8, corrective, urgent],
    )
  })
}

test('layer2/frame-budget: a corrective frame is ready when enough frames or replies have left the window', () => {
  const budget = new FrameBudget(5000, () => 6)
  for (const at of [0, 200]) budget.recordReply(at, 2)
  budget.record(100, 2)
  useUp(budget, 300, 2, 'urgent', 10)
  // Thirteen of twelve: the first reply and the first frame must leave.
  assert.equal(budget.readyAt(2, 'corrective'), 100 + BUDGET_WINDOW_MS)
})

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
