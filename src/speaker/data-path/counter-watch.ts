/** Reads the counters of the forwarding rules (core/data-path/forwarding-state.ts), and reports overdue connections. */
import type { ConnectionFilter } from '../../adapters/http/connection-filter.ts'
import type { ForwardingCounters } from '../../core/data-path/forwarding-state.ts'
import type { Clock } from '../../ports/clock.ts'

const INTERVAL_MS = 5000

export interface CounterWatchDeps extends Pick<ConnectionFilter, 'fetchCounters'> {
  readonly clock: Clock
  readonly onOverdue: () => void
}

export class CounterWatch {
  readonly #deps: CounterWatchDeps
  #isStarted = false
  #latest: ForwardingCounters | undefined

  constructor(deps: CounterWatchDeps) {
    this.#deps = deps
  }

  /** Undefined: they have not been read yet. */
  get latest(): ForwardingCounters | undefined {
    return this.#latest
  }

  /** Further calls have no effect. */
  start(): void {
    if (this.#isStarted) return
    this.#isStarted = true
    void this.#read()
  }

  async #read(): Promise<void> {
    const { clock, fetchCounters, onOverdue } = this.#deps
    // The writes of the tables report a connection filter that fails.
    const counters = await fetchCounters().catch(() => undefined)
    clock.after(INTERVAL_MS, () => void this.#read())
    if (!counters) return
    const before = this.#latest ?? counters
    this.#latest = counters
    if (counters.overdue > before.overdue) onOverdue()
  }
}
