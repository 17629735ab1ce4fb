/**
 * Holds back the reports about new addresses while a namespace creates many Services. Four of our five writes for a Service are
 * reports, and they would take the time of the API server from Services that have no address yet.
 *
 *   namespace | a new report | next
 *   ----------|--------------|--------------------------------------------------------------------------
 *   quiet     | is sent      | flooding, when more than BURST reports have come faster than PER_SECOND
 *   flooding  | waits        | quiet, when they have kept to that rate for FLOOD_END_MS
 *
 * The waiting reports follow one by one when all namespaces are quiet, or when they are OVERDUE_MS old. Each namespace has its own
 * state: a ServiceL2Status also protects its address (core/election/reply/in-service.ts), so that of a quiet namespace must not wait.
 */
import { namespaceOf } from '../../core/ipam/ledger/sharing.ts'
import { LruMap } from '../../core/lru-map.ts'
import { TokenBucket } from '../../core/token-bucket.ts'
import type { Clock } from '../../ports/clock.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'

export const BURST = 30
const PER_SECOND = 1
/** Nodes announce new addresses in batches, when kube-proxy has their rules. */
export const FLOOD_END_MS = 5000
export const OVERDUE_MS = 60_000
/** Each further report pushes the oldest one out to its writer. */
export const MAX_WAITING = 1000
const MAX_NAMESPACES = 100

export class ReportBacklog {
  readonly #clock: Clock
  readonly #intervalMs: number
  readonly #timer: DeadlineTimer
  readonly #namespaces = new LruMap<string, { arrivals: TokenBucket; floodUntil: number }>(
    MAX_NAMESPACES,
  )
  /** By Service, the oldest first. */
  readonly #waiting = new Map<string, { readonly send: () => void; readonly overdueAt: number }>()
  #allQuietAt = -Infinity

  /** `intervalMs`: between two reports that have waited. Their writer must keep up, or urgent reports would queue behind them. */
  constructor(clock: Clock, intervalMs: number) {
    this.#clock = clock
    this.#intervalMs = intervalMs
    this.#timer = new DeadlineTimer(clock, () => this.#sendNext())
  }

  has(service: string): boolean {
    return this.#waiting.has(service)
  }

  /** Calls `send` now or later. `service`: `namespace/name`. */
  add(service: string, send: () => void): void {
    this.flush(service)
    const now = this.#clock.now()
    const floodUntil = this.#countArrival(namespaceOf(service), now)
    if (now >= floodUntil) return send()
    this.#allQuietAt = Math.max(this.#allQuietAt, floodUntil)
    const [oldest] = this.#waiting.keys()
    if (oldest === undefined) this.#timer.set(floodUntil)
    else if (this.#waiting.size >= MAX_WAITING) this.flush(oldest)
    this.#waiting.set(service, { send, overdueAt: now + OVERDUE_MS })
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

  /** Returns until when the namespace is flooding. */
  #countArrival(namespace: string, now: number): number {
    const state = this.#namespaces.get(namespace) ?? {
      arrivals: new TokenBucket(PER_SECOND, BURST),
      floodUntil: -Infinity,
    }
    this.#namespaces.set(namespace, state)
    if (state.arrivals.readyAt <= now) state.arrivals.take(now)
    else state.floodUntil = now + FLOOD_END_MS
    return state.floodUntil
  }

  #sendNext(): void {
    const [oldest] = this.#waiting
    if (!oldest) return
    const [service, { overdueAt }] = oldest
    const dueAt = Math.min(overdueAt, this.#allQuietAt)
    if (dueAt > this.#clock.now()) return this.#timer.set(dueAt)
    this.#timer.setDelay(this.#intervalMs)
    this.flush(service)
  }
}
