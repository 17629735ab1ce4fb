/** Reads the counters of the forwarding rules (core/data-path/forwarding-state.ts), and remembers when they have risen. */
import type { ConnectionFilter } from '../../adapters/http/connection-filter.ts'
import type { ForwardingCounters } from '../../core/data-path/forwarding-state.ts'
import type { Clock } from '../../ports/clock.ts'

const INTERVAL_MS = 5000
/** A rise is remembered for this time. */
export const RECENT_MS = 5 * 60_000
/** The network tests that a rise starts need this time to find its cause. */
const TESTS_MS = 20_000

/** The counters of packets that forwarding has not delivered. */
export type Loss = 'overdue' | 'undelivered'
const LOSSES: readonly Loss[] = ['overdue', 'undelivered']

export interface CounterWatchDeps extends Pick<ConnectionFilter, 'fetchCounters'> {
  readonly clock: Clock
  readonly onOverdue: () => void
  /** Called after each rise, and when it begins to count as unexplained. */
  readonly onChange: () => void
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

  /** Returns by how much a counter has risen in RECENT_MS, without a cause that the network tests have found. */
  countUnexplained(loss: Loss): number {
    const now = this.#deps.clock.now()
    const isCounted = (ageMs: number) => ageMs >= TESTS_MS && ageMs < RECENT_MS
    const rises = this.#rises.filter((it) => it.loss === loss && isCounted(now - it.at))
    return rises.reduce((sum, { packets }) => sum + packets, 0)
  }

  /** A cause of the rises so far is known. */
  setExplained(): void {
    this.#rises = []
  }

  /** Further calls have no effect. */
  start(): void {
    if (this.#isStarted) return
    this.#isStarted = true
    void this.#read()
  }

  async #read(): Promise<void> {
    const { clock, fetchCounters, onOverdue, onChange } = this.#deps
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
    if (rises.length === 0) return
    if (counters.overdue > before.overdue) onOverdue()
    onChange()
    clock.after(TESTS_MS, onChange)
  }
}
