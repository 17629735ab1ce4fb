/**
 * Holds back the reports about new addresses while many Services are created, as in the restore of a backup. Four of our five writes
 * for a Service are reports, and they would take the time of the API server from Services that have no address yet.
 *
 *   state    | a new report | next
 *   ---------|--------------|--------------------------------------------------------------
 *   quiet    | is sent      | flood, when reports have come faster than PER_SECOND beyond BURST
 *   flood    | waits        | draining, when they have kept to that rate for FLOOD_END_MS
 *   draining | is sent      | quiet, when the waiting ones are sent; flood, as above
 *
 * No report is dropped, and none waits longer than MAX_WAIT_MS.
 */
import { TokenBucket } from '../../core/token-bucket.ts'
import type { Clock } from '../../ports/clock.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'

export const BURST = 30
const PER_SECOND = 1
/** Nodes announce new addresses in batches, when kube-proxy has their rules. */
export const FLOOD_END_MS = 5000
/** No faster than a speaker writes statuses: the reports of a failover must not queue behind the waiting ones. */
export const DRAIN_INTERVAL_MS = 100
export const MAX_WAIT_MS = 60_000

export class ReportBacklog {
  readonly #clock: Clock
  readonly #timer: DeadlineTimer
  readonly #arrivals = new TokenBucket(PER_SECOND, BURST)
  /** By Service, the oldest first. */
  readonly #waiting = new Map<string, { readonly send: () => void; readonly dueAt: number }>()
  #floodUntil = -Infinity

  constructor(clock: Clock) {
    this.#clock = clock
    this.#timer = new DeadlineTimer(clock, () => this.#sendDue())
  }

  has(service: string): boolean {
    return this.#waiting.has(service)
  }

  /** Calls `send` now or later. */
  add(service: string, send: () => void): void {
    this.flush(service)
    const now = this.#clock.now()
    if (this.#arrivals.readyAt <= now) this.#arrivals.take(now)
    else this.#floodUntil = now + FLOOD_END_MS
    if (now >= this.#floodUntil) return send()
    if (this.#waiting.size === 0) this.#timer.set(this.#floodUntil)
    this.#waiting.set(service, { send, dueAt: now + MAX_WAIT_MS })
  }

  /** Sends the waiting report of a Service, if any. Call it before each other report, to keep their order. */
  flush(service: string): void {
    const report = this.#waiting.get(service)
    this.#waiting.delete(service)
    report?.send()
  }

  flushAll(): void {
    for (const service of this.#waiting.keys()) this.flush(service)
  }

  #sendDue(): void {
    const now = this.#clock.now()
    let nextAt = this.#floodUntil
    for (const [service, { dueAt }] of this.#waiting) {
      const at = Math.min(dueAt, nextAt)
      if (at > now) return this.#timer.set(at)
      this.flush(service)
      nextAt = Math.max(nextAt, now + DRAIN_INTERVAL_MS)
    }
  }
}
