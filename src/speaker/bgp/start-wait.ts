/**
 * Limits how long a new speaker is not ready because of BGP. A rolling update stops the next speaker once this one is ready,
 * so the time for the sessions begins with their first attempt, however slowly the node has come that far.
 */
import type { Clock } from '../../ports/clock.ts'

/** Longer than one attempt to connect. A router that is down delays an update by this time for each node. */
export const SESSIONS_TIMEOUT_MS = 12_000
/** Without their CRDs or permissions, the BGP objects are never listed. Layer 2 does not need them. */
const OBJECTS_TIMEOUT_MS = 60_000

export class StartWait {
  readonly #clock: Clock
  #deadline: number

  constructor(clock: Clock) {
    this.#clock = clock
    this.#deadline = clock.now() + OBJECTS_TIMEOUT_MS
  }

  /** Once true, it stays true. */
  get isOver(): boolean {
    return this.#clock.now() >= this.#deadline
  }

  /** The BGP objects are listed, so the first routes will come. Call it only before these. */
  awaitAttempt(): void {
    if (!this.isOver) this.#deadline = Infinity
  }

  endWithin(ms: number): void {
    this.#deadline = Math.min(this.#deadline, this.#clock.now() + ms)
  }
}
