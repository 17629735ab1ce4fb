/**
 * Finds addresses that this node no longer forwards because the rules of kube-proxy are gone, for example after
 * `nft flush ruleset`. A check is a half-open TCP connection (speaker/packet-thread/forwarding-probe.ts). Only a check that
 * shows that there are no rules counts: pods that do not answer would not answer on another node either.
 */

/**
 * `refused`: there are rules, but the pod refuses the port. `unanswered`: there are rules, but no pod answers this node, for example
 * because of a NetworkPolicy. `missing`: there are no rules. `unknown`: the check shows nothing.
 */
export type ForwardingResult = 'forwarded' | 'refused' | 'unanswered' | 'missing' | 'unknown'
export type ForwardingResults = readonly (readonly [ip: string, ForwardingResult])[]

const CHECK_INTERVAL_MS = 10_000
/** Interval while rules seem to be missing. */
const CONFIRM_INTERVAL_MS = 2000
/** Rules that were there do not come and go. */
const LOST_MS = 4000
const MIN_CHECKS = 3
/** kube-proxy can be late with new rules, with thousands of Services. */
const LATE_MS = 30_000
/** Time between two checks of an address that another node has: the kernel then no longer uses its neighbor entry. */
const RECHECK_MS = 60_000
const ROUND_SIZE = 8
/** With more addresses of a family, the node has lost all rules. The metadata have room for these. */
export const MAX_UNFORWARDED = { 4: 12, 6: 4 } as const

interface Missing {
  readonly since: number
  /** Last check that showed that there are no rules. */
  lastAt: number
  checkedAt: number
  /** Of such checks. */
  count: number
}

export class ForwardingMonitor {
  /** Addresses that have answered. */
  readonly #known = new Set<string>()
  readonly #missing = new Map<string, Missing>()
  #unforwarded: ReadonlySet<string> = new Set()
  /** Address after which the next round begins. */
  #last = ''

  /** Addresses that this node should forward, but does not. */
  get unforwarded(): ReadonlySet<string> {
    return this.#unforwarded
  }

  get intervalMs(): number {
    return this.#missing.size > this.#unforwarded.size ? CONFIRM_INTERVAL_MS : CHECK_INTERVAL_MS
  }

  /**
   * Returns the addresses to check now: some of `own`, and those without rules. `exists`: returns false if no Service has the
   * address any more.
   */
  nextRound(now: number, own: readonly string[], exists: (ip: string) => boolean): string[] {
    for (const ip of [...this.#known, ...this.#missing.keys()]) if (!exists(ip)) this.#forget(ip)
    const start = own.indexOf(this.#last) + 1
    const turn = [...own.slice(start), ...own.slice(0, start)]
      .filter((ip) => !this.#missing.has(ip))
      .slice(0, ROUND_SIZE)
    this.#last = turn.at(-1) ?? ''
    const due = [...this.#missing].filter(
      ([ip, { checkedAt }]) => !this.#unforwarded.has(ip) || now - checkedAt >= RECHECK_MS,
    )
    return [...turn, ...due.slice(0, MAX_UNFORWARDED[4] + ROUND_SIZE).map(([ip]) => ip)]
  }

  /** Takes the results of the last round. Returns whether `unforwarded` has changed. */
  update(now: number, results: ForwardingResults): boolean {
    for (const [ip, result] of results) {
      this.#forgetUnconfirmed(ip, now)
      const missing = this.#missing.get(ip)
      if (missing) missing.checkedAt = now
      if (result === 'missing') {
        if (missing) Object.assign(missing, { lastAt: now, count: missing.count + 1 })
        else this.#missing.set(ip, { since: now, lastAt: now, checkedAt: now, count: 1 })
      } else if (result !== 'unknown') {
        this.#known.add(ip)
        this.#missing.delete(ip)
      }
    }
    const before = this.#unforwarded
    const isLost = ([ip, { since, lastAt, count }]: readonly [string, Missing]) =>
      before.has(ip) ||
      (count >= MIN_CHECKS && lastAt - since >= (this.#known.has(ip) ? LOST_MS : LATE_MS))
    this.#unforwarded = new Set([...this.#missing].filter(isLost).map(([ip]) => ip))
    return this.#unforwarded.symmetricDifference(before).size > 0
  }

  /** Single results must not add up: beside the pings of a client, those between them may show nothing. */
  #forgetUnconfirmed(ip: string, now: number): void {
    const { lastAt = now } = this.#missing.get(ip) ?? {}
    if (!this.#unforwarded.has(ip) && now - lastAt > CHECK_INTERVAL_MS) this.#missing.delete(ip)
  }

  #forget(ip: string): void {
    this.#known.delete(ip)
    this.#missing.delete(ip)
  }
}
