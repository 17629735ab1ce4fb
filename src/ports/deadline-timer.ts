/** One timer for the next deadline: each `set` replaces the one before. */
import type { Clock } from './clock.ts'

/** Longest delay of setTimeout: a longer one would fire at once. */
const MAX_DELAY_MS = 2 ** 31 - 1

export class DeadlineTimer {
  readonly #clock: Clock
  readonly #onDue: () => void
  #timer: { cancel(): void } | undefined

  constructor(clock: Clock, onDue: () => void) {
    this.#clock = clock
    this.#onDue = onDue
  }

  /** Fires at `deadline`, in the time of `Clock.now`; Infinity: not at all. */
  set(deadline: number): void {
    this.setDelay(deadline - this.#clock.now())
  }

  /** Fires in `ms`; at once if that is negative, never for Infinity, and otherwise after MAX_DELAY_MS at the latest. */
  setDelay(ms: number): void {
    this.cancel()
    if (ms === Infinity) return
    this.#timer = this.#clock.after(Math.min(MAX_DELAY_MS, Math.max(0, ms)), this.#onDue)
  }

  cancel(): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }
}
