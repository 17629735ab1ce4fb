/**
 * Collects changes that can wait, while many Services are created. In a quiet cluster, a budget is never used up, so nothing waits.
 * Urgent changes, such as moves, do not ask the budget.
 */
import { TokenBucket } from '../core/token-bucket.ts'
import type { Clock } from '../ports/clock.ts'
import { DeadlineTimer } from '../ports/deadline-timer.ts'

interface Limits {
  /** The longest wait after an update of usual cost. */
  readonly intervalMs: number
  /** Updates of usual cost before any change waits. */
  readonly burst: number
}

/** Each write to the connection filter replaces a whole table. */
export const TABLE_WRITES: Limits = { intervalMs: 5000, burst: 10 }

/**
 * A large table is written less often, since each write takes longer. But a write costs at most one
 * update for each address by which the table grows or shrinks: a few Services must not make all others wait.
 */
export const costOfTable = (addresses: number, added: number): number =>
  Math.max(1, Math.min(addresses / 500, Math.abs(added), TABLE_WRITES.burst - 1))

export class UpdateBudget {
  readonly #clock: Clock
  readonly #update: () => void
  readonly #timer: DeadlineTimer
  readonly #updates: TokenBucket

  constructor(clock: Clock, { intervalMs, burst }: Limits, update: () => void) {
    this.#clock = clock
    this.#update = update
    this.#timer = new DeadlineTimer(clock, () => this.updateSoon())
    this.#updates = new TokenBucket(1000 / intervalMs, burst)
  }

  /** Calls `update` now, or when the budget allows it. */
  updateSoon(): void {
    const { readyAt } = this.#updates
    if (readyAt <= this.#clock.now()) this.#update()
    else this.#timer.set(readyAt)
  }

  /** Call it for each update. Urgent ones beyond the budget do not make other changes wait longer. */
  count(cost = 1): void {
    const now = this.#clock.now()
    if (this.#updates.readyAt <= now) this.#updates.take(now, cost)
  }
}
