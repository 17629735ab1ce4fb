/** Retry loop for an optional part of a program, such as a server whose port is in use. */
import { doubleDelay } from '../../core/backoff.ts'
import type { Clock } from '../../ports/clock.ts'
import { delay } from './delay.ts'

const MIN_RETRY_MS = 5000
/** Long: an attempt may start a process or a thread, and each failure is logged. */
const MAX_RETRY_MS = 300_000

/** Runs `attempt` with exponential back-off until it resolves or `signal` aborts. */
export async function retry(
  clock: Clock,
  signal: AbortSignal,
  attempt: () => Promise<void>,
  onFailure: (error: unknown, retryMs: number) => void,
): Promise<void> {
  for (let ms = MIN_RETRY_MS; !signal.aborted; ms = doubleDelay(ms, { maxMs: MAX_RETRY_MS })) {
    try {
      return await attempt()
    } catch (error) {
      if (!signal.aborted) onFailure(error, ms)
    }
    await delay(clock, ms, signal)
  }
}
