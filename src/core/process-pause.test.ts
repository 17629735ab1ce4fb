import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Timers } from './timers.ts'
import { PauseGuard } from './process-pause.ts'

/**
 * For a timer at 1000: [title, times of `run`, time at which it fires, next deadline before that,
 * pauses in ms].
 */
for (const [what, runs, expected, next, pauses] of [
  ['that is on time', [1000], 1000, undefined, []],
  ['that is slightly late', [1100], 1100, undefined, []],
  ['after a pause fires 20 ms later', [2000, 2020], 2020, 2020, [1000]],
  ['after a pause does not fire earlier on input', [2000, 2005, 2021], 2021, 2020, [1000]],
  ['after two pauses waits only once', [2000, 5000], 5000, 2020, [1000]],
] as const) {
  test(`process-pause: a timer ${what}`, () => {
    const timers = new Timers()
    const pausedMs: number[] = []
    const guard = new PauseGuard(timers, (ms) => pausedMs.push(ms))
    let firedAt: number | undefined
    timers.set(1000, (now) => (firedAt = now))
    assert.equal(guard.nextDeadline, 1000)
    for (const [i, now] of runs.entries()) {
      guard.run(now)
      if (i < runs.length - 1) assert.deepEqual([firedAt, guard.nextDeadline], [undefined, next])
    }
    assert.deepEqual([firedAt, guard.nextDeadline], [expected, Infinity])
    assert.deepEqual(pausedMs, pauses)
  })
}
