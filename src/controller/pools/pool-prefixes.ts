/** Prefixes of the pools that take them from the nodes (core/ipam/pools/pool-prefix.ts). */
import type { Pool } from '../../core/config/model.ts'
import { choosePrefix } from '../../core/ipam/pools/pool-prefix.ts'
import type { NodePrefix, PrefixChoice } from '../../core/ipam/pools/pool-prefix.ts'

/** The nodes learn of a new prefix one after another. */
const REPORT_AFTER_MS = 30_000
/** A node whose speaker restarts still has its prefix; a dead one does not count for ever. */
const FORGET_AFTER_MS = 60_000

interface KnownPrefix extends NodePrefix {
  /** Until when it counts (ms since 1970). Infinity: the speaker reports it. */
  readonly until: number
}

export class PoolPrefixes {
  /** By node and interface. */
  readonly #nodes = new Map<string, KnownPrefix>()
  #hasChanged = false
  /** When to report that the prefix of a pool is unclear (ms since 1970), by pool. Infinity: it has been reported. */
  readonly #reportAt = new Map<string, number>()

  /**
   * Takes what all speakers that are ready report. Returns whether any node has a prefix, or had one a moment ago: then call
   * `takeChange`. `now`: ms since 1970.
   */
  setNodes(reported: readonly NodePrefix[], now: number): boolean {
    // A speaker without the API server stays ready, and its last report would keep all pools in the old prefix.
    const outdated = new Set(reported.flatMap(({ outdatedNodes = [] }) => outdatedNodes))
    for (const [key, it] of this.#nodes) {
      if (outdated.has(it.node)) this.#hasChanged = this.#nodes.delete(key)
      else if (it.until === Infinity) this.#nodes.set(key, { ...it, until: now + FORGET_AFTER_MS })
    }
    for (const it of reported.filter(({ node }) => !outdated.has(node))) {
      const key = `${it.node} ${it.interface}`
      if (this.#nodes.get(key)?.prefix !== it.prefix) this.#hasChanged = true
      this.#nodes.set(key, { ...it, until: Infinity })
    }
    return this.#nodes.size > 0
  }

  /** Returns whether pools may have another prefix than at the last call. `now`: ms since 1970. */
  takeChange(now: number): boolean {
    let hasChanged = this.#hasChanged
    this.#hasChanged = false
    for (const [key, { until }] of this.#nodes) {
      if (until <= now) hasChanged = this.#nodes.delete(key)
    }
    return hasChanged
  }

  /** Returns the prefix for the status of the pool. */
  choose({ prefix }: Pool): string | undefined {
    return prefix && this.#choose(prefix).prefix
  }

  #choose(prefix: NonNullable<Pool['prefix']>): PrefixChoice {
    return choosePrefix(prefix, [...this.#nodes.values()])
  }

  /** Returns what is unclear for a while now, by pool, each only once. `now`: ms since 1970. */
  takeProblems(pools: readonly Pool[], now: number): ReadonlyMap<string, string> {
    const due = new Map<string, string>()
    const before = new Map(this.#reportAt)
    this.#reportAt.clear()
    for (const { name, prefix } of pools) {
      const problem = prefix && this.#choose(prefix).problem
      if (problem === undefined) continue
      const reportAt = before.get(name) ?? now + REPORT_AFTER_MS
      this.#reportAt.set(name, reportAt > now ? reportAt : Infinity)
      if (reportAt <= now) due.set(name, problem)
    }
    return due
  }

  /** Time of the next report or change without an event (ms since 1970); Infinity: none. */
  get nextDeadline(): number {
    const ends = Array.from(this.#nodes.values(), ({ until }) => until)
    return Math.min(...this.#reportAt.values(), ...ends)
  }
}
