/** Finds addresses whose pods do not answer this node, from the checks of proxy-rule-monitor.ts. */
import type { ProxyRuleResults } from './proxy-rule-monitor.ts'

/** A check waits only for a moment, and a pod may just be replaced. */
const MIN_CHECKS = 3
const MIN_MS = 15_000
/** Some pods may still answer. */
const ANSWERS_TO_END = 2
const MAX_SUSPECTS = 8

interface Suspect {
  readonly since: number
  /** Of each kind, in a row. */
  readonly failures: number
  readonly answers: number
  readonly isConfirmed: boolean
}

export class UnansweredAddresses {
  /** The one that was checked last comes last. */
  readonly #suspects = new Map<string, Suspect>()

  /** Sorted: each other order would be written to the ConfigurationState. */
  get confirmed(): string[] {
    return [...this.#suspects].flatMap(([ip, { isConfirmed }]) => (isConfirmed ? ip : [])).sort()
  }

  /** Returns the addresses to check out of turn. `exists`: returns false if the results of the address no longer count. */
  nextRound(exists: (ip: string) => boolean): string[] {
    for (const ip of this.#suspects.keys()) if (!exists(ip)) this.forget(ip)
    return [...this.#suspects.keys()].slice(0, MAX_SUSPECTS)
  }

  forget(ip: string): void {
    this.#suspects.delete(ip)
  }

  update(now: number, results: ProxyRuleResults): void {
    for (const [ip, result] of results) {
      const before = this.#suspects.get(ip)
      this.forget(ip)
      if (result === 'unanswered') {
        const { since = now, failures = 0, isConfirmed = false } = before ?? {}
        const isLong = failures + 1 >= MIN_CHECKS && now - since >= MIN_MS
        const counts = { failures: failures + 1, answers: 0 }
        this.#suspects.set(ip, { since, ...counts, isConfirmed: isConfirmed || isLong })
      } else if (before && (result === 'unknown' || result === 'answered'))
        this.#suspects.set(ip, before)
      else if (before?.isConfirmed && before.answers + 1 < ANSWERS_TO_END) {
        this.#suspects.set(ip, { ...before, answers: before.answers + 1 })
      }
    }
  }
}
