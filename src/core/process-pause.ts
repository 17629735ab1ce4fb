/**
 * Detects pauses of this process. After one, timers are overdue while answers wait in the socket buffers. The sockets
 * are drained first, then the timers fire, even if the event loop reports the timers first.
 */
import type { Timers } from './timers.ts'

/** A timer later than this means that the process was paused. */
export const PAUSE_THRESHOLD_MS = 100
/** Time to drain a full socket buffer. */
const DRAIN_MS = 20

export class PauseGuard {
  readonly #timers: Timers
  readonly #onResume: (pausedMs: number, now: number) => void
  #drainingUntil = -Infinity

  /** `onResume` is called once per pause, with its minimum length. */
  constructor(timers: Timers, onResume: (pausedMs: number, now: number) => void) {
    this.#timers = timers
    this.#onResume = onResume
  }

  /** Fires due timers; after a pause only once the sockets had time to drain. */
  run(now: number): void {
    const overdueMs = this.#timers.overdueMs(now)
    // Timers that were due before the sockets were drained do not start another drain.
    if (overdueMs > PAUSE_THRESHOLD_MS && now - overdueMs > this.#drainingUntil) {
      this.#drainingUntil = now + DRAIN_MS
      this.#onResume(overdueMs, now)
    }
    if (now >= this.#drainingUntil) this.#timers.run(now)
  }

  /** Time of the next call of `run`. */
  get nextDeadline(): number {
    return Math.max(this.#timers.nextDeadline, this.#drainingUntil)
  }
}
