/** Reads the counters of the forwarding rules (core/data-path/forwarding-state.ts), and remembers when they have risen. */
import type { ConnectionFilter } from '../../adapters/http/connection-filter.ts'
import type { ForwardingCounters } from '../../core/data-path/forwarding-state.ts'
import type { Clock } from '../../ports/clock.ts'

const INTERVAL_MS = 5000
/** A rise is remembered for this time. */
export const RECENT_MS = 5 * 60_000

/** The counters of packets that forwarding has not delivered. */
export type Loss = 'overdue' | 'undelivered'
const LOSSES: readonly Loss[] = ['overdue', 'undelivered']

export interface CounterWatchDeps extends Pick<ConnectionFilter, 'fetchCounters'> {
  readonly clock: Clock
  readonly onRise: (loss: Loss) => void
}

export class CounterWatch {
  readonly #deps: CounterWatchDeps
  #isStarted = false
  #latest: ForwardingCounters | undefined
  #rises: readonly { readonly loss: Loss; readonly packets: number; readonly at: number }[] = []

  constructor(deps: CounterWatchDeps) {
    this.#deps = deps
  }

  /** Undefined: they have not been read yet. */
  get latest(): ForwardingCounters | undefined {
    return this.#latest
  }

  /** Returns by how much a counter has risen within the last `ms`. */
  countRecent(loss: Loss, ms = RECENT_MS): number {
    const now = this.#deps.clock.now()
    const rises = this.#rises.filter((it) => it.loss === loss && now - it.at < ms)
    return rises.reduce((sum, { packets }) => sum + packets, 0)
  }

  /** Further calls have no effect. */
  start(): void {
    if (this.#isStarted) return
    this.#isStarted = true
    void this.#read()
  }

  async #read(): Promise<void> {
    const { clock, fetchCounters, onRise } = this.#deps
    // The writes of the tables report a connection filter that fails.
    const counters = await fetchCounters().catch(() => undefined)
    clock.after(INTERVAL_MS, () => void this.#read())
    if (!counters) return
    const before = this.#latest ?? counters
    this.#latest = counters
    const at = clock.now()
    const rises = LOSSES.map((loss) => ({
      loss,
      packets: counters[loss] - before[loss],
      at,
    })).filter(({ packets }) => packets > 0)
    this.#rises = [...this.#rises.filter((it) => at - it.at < RECENT_MS), ...rises]
    for (const { loss } of rises) onRise(loss)
  }
}
