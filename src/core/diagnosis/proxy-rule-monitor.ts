/**
 * Finds addresses that this node no longer forwards because the rules of kube-proxy are gone, for example after
 * `nft flush ruleset`. A check is a half-open TCP connection (speaker/packet-thread/proxy-rule-probe.ts). Only a check that
 * shows that there are no rules counts: pods that do not answer would not answer on another node either.
 */
import { familyOf } from '../net/ip.ts'

/**
 * `refused`: there are rules, but the pod refuses the port. `unanswered`: there are rules, but no pod answers this node, for example
 * because of a NetworkPolicy. `missing`: there are no rules. `answered`: a pod has answered, but perhaps through another node, so
 * the check shows nothing about the rules. Nor does `unknown`, which has no answer.
 */
export type ProxyRuleResult =
  | 'forwarded'
  | 'refused'
  | 'unanswered'
  | 'missing'
  | 'answered'
  | 'unknown'
export type ProxyRuleResults = readonly (readonly [ip: string, ProxyRuleResult])[]

export const isAnswer = (result: ProxyRuleResult): boolean =>
  result === 'forwarded' || result === 'refused' || result === 'answered'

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
/** The metadata have room for these. With more addresses of a family, the node may have lost all rules (lost-rules.ts). */
export const MAX_UNFORWARDED = { 4: 12, 6: 4 } as const

interface Missing {
  readonly since: number
  /** Last check that showed that there are no rules. */
  lastAt: number
  checkedAt: number
  /** Of such checks. */
  count: number
}

export class ProxyRuleMonitor {
  /** Addresses that have answered. */
  readonly #known = new Set<string>()
  readonly #missing = new Map<string, Missing>()
  readonly #unforwarded = new Set<string>()
  /** Address after which the next round begins. */
  #last = ''
  /** Last time at which a pod answered. */
  readonly #answeredAt = { 4: -Infinity, 6: -Infinity }

  /** Addresses that this node should forward, but does not. */
  get unforwarded(): ReadonlySet<string> {
    return this.#unforwarded
  }

  /** Returns whether another address of the family has answered since this one lost its rules. */
  isException(ip: string): boolean {
    return this.#answeredAt[familyOf(ip)] >= (this.#missing.get(ip)?.since ?? Infinity)
  }

  get intervalMs(): number {
    return this.#missing.size > this.#unforwarded.size ? CONFIRM_INTERVAL_MS : CHECK_INTERVAL_MS
  }

  /**
   * Returns the addresses to check now: some of `own`, and those without rules. `exists`: returns false if the earlier
   * results of the address no longer count.
   */
  nextRound(now: number, own: readonly string[], exists: (ip: string) => boolean): string[] {
    for (const ip of [...this.#known, ...this.#missing.keys()]) if (!exists(ip)) this.#forget(ip)
    const start = own.indexOf(this.#last) + 1
    const turn = own
      .slice(start)
      .concat(own.slice(0, start))
      .values()
      .filter((ip) => !this.#missing.has(ip))
      .take(ROUND_SIZE)
      .toArray()
    this.#last = turn.at(-1) ?? ''
    const due = [...this.#missing].filter(
      ([ip, { checkedAt }]) => !this.#unforwarded.has(ip) || now - checkedAt >= RECHECK_MS,
    )
    return [...turn, ...due.slice(0, MAX_UNFORWARDED[4] + ROUND_SIZE).map(([ip]) => ip)]
  }

  /** Takes the results of the last round. */
  update(now: number, results: ProxyRuleResults): void {
    for (const [ip, result] of results) {
      this.#forgetUnconfirmed(ip, now)
      const missing = this.#missing.get(ip)
      if (missing) missing.checkedAt = now
      if (result === 'forwarded' || result === 'refused') this.#answeredAt[familyOf(ip)] = now
      if (result === 'missing') {
        if (missing) Object.assign(missing, { lastAt: now, count: missing.count + 1 })
        else this.#missing.set(ip, { since: now, lastAt: now, checkedAt: now, count: 1 })
      } else if (result !== 'unknown' && result !== 'answered') {
        this.#forget(ip)
        this.#known.add(ip)
      }
    }
    for (const [ip, { since, lastAt, count }] of this.#missing) {
      const minMs = this.#known.has(ip) ? LOST_MS : LATE_MS
      if (count >= MIN_CHECKS && lastAt - since >= minMs) this.#unforwarded.add(ip)
    }
  }

  /** Single results must not add up: beside the pings of a client, those between them may show nothing. */
  #forgetUnconfirmed(ip: string, now: number): void {
    const { lastAt = now } = this.#missing.get(ip) ?? {}
    if (!this.#unforwarded.has(ip) && now - lastAt > CHECK_INTERVAL_MS) this.#missing.delete(ip)
  }

  #forget(ip: string): void {
    this.#known.delete(ip)
    this.#unforwarded.delete(ip)
    this.#missing.delete(ip)
  }
}
