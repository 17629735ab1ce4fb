/** Delays and timeouts on a Clock. */
import type { Clock } from '../../ports/clock.ts'

/** Resolves after `ms`, or as soon as `signal` aborts. */
export function delay(clock: Clock, ms: number, signal?: AbortSignal): Promise<void> {
  if (signal?.aborted) return Promise.resolve()
  return new Promise((resolve) => {
    const done = () => {
      timer.cancel()
      signal?.removeEventListener('abort', done)
      resolve()
    }
    const timer = clock.after(ms, done)
    signal?.addEventListener('abort', done)
  })
}

/** Resolves to the result of `work`, or to undefined after `ms`. */
export function withTimeout<T>(clock: Clock, ms: number, work: Promise<T>): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const timer = clock.after(ms, () => resolve(undefined))
    work.then(resolve, reject).finally(() => timer.cancel())
  })
}

/** Resolves with true at the first success; with false when all attempts have failed, or `ms` have passed. */
export async function anySucceeds(
  clock: Clock,
  ms: number,
  attempts: readonly Promise<boolean>[],
): Promise<boolean> {
  const last = Promise.all(attempts).then((results) => results.includes(true))
  const first = Promise.race([last, ...attempts.map(async (it) => (await it) || last)])
  return (await withTimeout(clock, ms, first)) ?? false
}
