/** Time slicing of long work: sockets, timers and the Lease of the same thread must not wait for thousands of Services. */
import type { Steps } from '../../core/steps.ts'
import type { Clock } from '../../ports/clock.ts'
import { delay } from './delay.ts'

/** Far below 100 ms: one turn of the event loop can have slices of several works, and a garbage collection. */
export const SLICE_MS = 10

/** Runs the first slice at once. Returns a promise only if the work has paused, or returns one itself. */
export function runInSlices<T = void>(clock: Clock, steps: Steps<T | Promise<T>>): T | Promise<T> {
  const pausesAt = clock.now() + SLICE_MS
  for (;;) {
    const step = steps.next()
    if (step.done) return step.value
    if (clock.now() >= pausesAt) return delay(clock, 0).then(() => runInSlices(clock, steps))
  }
}
