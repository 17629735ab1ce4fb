/**
 * Time of the allocator, in ms since 1970. It starts at the date, and then follows the monotonic clock, so a step of the
 * wall clock ends no retention. The next leader reads stored times by its own date, so these must follow each step.
 */
import { readUnixMs } from '../../ports/clock.ts'
import type { Clock } from '../../ports/clock.ts'

/** Each step rewrites all stored times. */
const MIN_STEP_MS = 5000
/** While addresses are retained. */
export const DATE_CHECK_INTERVAL_MS = 60_000

export class TermTime {
  readonly #clock: Clock
  #origin = 0

  constructor(clock: Clock) {
    this.#clock = clock
    this.setToDate()
  }

  now(): number {
    return this.#origin + this.#clock.now()
  }

  /** Call it before stored times are read. */
  setToDate(): void {
    this.#origin = readUnixMs(this.#clock) - this.#clock.now()
  }

  /** Returns by how much the date is ahead of `now`; `lastMs` unless the wall clock has made a step. */
  readDateOffset(lastMs: number): number {
    const offsetMs = Math.round(readUnixMs(this.#clock) - this.now())
    return Math.abs(offsetMs - lastMs) < MIN_STEP_MS ? lastMs : offsetMs
  }
}
