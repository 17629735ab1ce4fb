/**
 * Collects changes that can wait, while many Services are created: each write to the connection filter replaces a whole table. In a
 * quiet cluster, the budget is never used up, so nothing waits.
 */
import { TokenBucket } from '../../core/token-bucket.ts'
import type { Clock } from '../../ports/clock.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'

/** The longest wait of a change. */
export const WRITE_INTERVAL_MS = 5000
export const BURST_WRITES = 10

export class WriteBudget {
  readonly #clock: Clock
  readonly #update: () => void
  readonly #timer: DeadlineTimer
  readonly #writes = new TokenBucket(1000 / WRITE_INTERVAL_MS, BURST_WRITES)

  constructor(clock: Clock, update: () => void) {
    this.#clock = clock
    this.#update = update
    this.#timer = new DeadlineTimer(clock, () => this.updateSoon())
  }

  /** Calls `update` now, or when the budget allows the next write. */
  updateSoon(): void {
    const { readyAt } = this.#writes
    if (readyAt <= this.#clock.now()) this.#update()
    else this.#timer.set(readyAt)
  }

  /** Urgent writes beyond the budget do not make other changes wait longer. */
  countWrite(): void {
    const now = this.#clock.now()
    if (this.#writes.readyAt <= now) this.#writes.take(now)
  }
}
