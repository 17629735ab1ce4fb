/** Waits for conditions outside of this process by polling. */
import { setTimeout as delay } from 'node:timers/promises'
import { lateness } from './lateness.ts'
import { formatReadings, recordReadings } from './readings.ts'
import type { Readings } from './readings.ts'

/**
 * Calls `poll` until it returns a value other than undefined or false, and returns that value. Exceptions
 * count as "not yet". Rejects after `timeoutMs` with `what`, the last result, and what the last attempt
 * has read (readings.ts). Time in which this process did not run is not counted, and the last attempt starts
 * after the timeout.
 */
export async function until<T>(
  what: string,
  poll: () => Promise<T | undefined | false> | T | undefined | false,
  { timeoutMs = 60_000, everyMs = 200 } = {},
): Promise<T> {
  const [started, late] = [performance.now(), lateness()]
  const readings: Readings = new Map()
  let last: unknown
  for (;;) {
    const isLast = performance.now() - started - late() > timeoutMs
    try {
      const result = await (isLast ? recordReadings(readings, poll) : poll())
      if (result !== undefined && result !== false) {
        late.end()
        return result
      }
      last = result
    } catch (error) {
      last = error instanceof Error ? error.message : error
    }
    if (isLast) {
      late.end()
      const found = `${String(last)}${formatReadings(readings)}`
      throw new Error(`waited ${timeoutMs / 1000} s for ${what}; last: ${found}`)
    }
    await delay(everyMs)
  }
}

/** Waits until the assertions of `check` pass. */
export async function passes(what: string, check: () => Promise<void> | void): Promise<void> {
  await until(what, async () => {
    await check()
    return true
  })
}
