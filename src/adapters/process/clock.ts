/** Clock of the operating system. */
import { readUnixMs } from '../../ports/clock.ts'
import type { Clock } from '../../ports/clock.ts'

export const systemClock: Clock = {
  now: () => performance.now(),
  after(ms, fire) {
    // After a process pause, a deadline can be in the past. Node.js would print a warning.
    const timer = setTimeout(fire, Math.max(0, ms))
    return { cancel: () => clearTimeout(timer) }
  },
}

/** Returns the same clock for a part of the program that ends with `signal`: then no timer fires any more. */
export function clockUntil(signal: AbortSignal, clock: Clock): Clock {
  const timers = new Set<{ cancel(): void }>()
  const cancelAll = () => timers.forEach((timer) => timer.cancel())
  signal.addEventListener('abort', cancelAll, { once: true })
  return {
    now: () => clock.now(),
    unixMs: () => readUnixMs(clock),
    after(ms, fire) {
      if (signal.aborted) return { cancel: () => undefined }
      const timer = clock.after(ms, () => {
        timers.delete(timer)
        fire()
      })
      timers.add(timer)
      return {
        cancel() {
          timers.delete(timer)
          timer.cancel()
        },
      }
    },
  }
}
