/**
 * Finds out when this node has the rules for its new VIPs, because connections before that would hang, and kube-proxy does not
 * report it. Each check is a half-open TCP connection from the node itself: it takes the same rules of kube-proxy as one
 * from outside. A reset counts as an answer, since it comes from the pod. An ICMP error or silence can mean that there are
 * no rules yet, or that the pods do not answer this node.
 *
 * kube-proxy adds the rules of many Services at once, the oldest first. So a round has only the oldest VIP and, in turn, one
 * of the others. After an answer, the next round has twice as many. More checks would delay kube-proxy: with many Services,
 * its rules cost each packet up to 1 ms.
 */
import { TokenBucket } from '../token-bucket.ts'
import type { Vip } from './vip-table.ts'

/** Pods on all nodes answer within this time. */
export const CHECK_INTERVAL_MS = 20
/** Longest wait. Silence does not show that clients fail, too: a NetworkPolicy may block only the node. */
export const SILENT_MS = 5000
/** The interval grows with the time since the last answer, by this part of it. After 200 ms, applications would notice a check. */
const INTERVAL_GROWTH = 0.02
/** Rounds per second while many Services are created: then there is always a new VIP, and the interval never grows. */
const STEADY_ROUNDS = 10
/**
 * VIPs in one round. While there are no rules, the kernel looks for the VIP on the segment: thousands of such neighbors
 * would fill its table.
 */
export const MAX_CHECKED = 128

export class ProxyRuleChecks {
  /** New VIPs that this node has not announced yet, by address. */
  #vips: ReadonlyMap<string, Vip> = new Map()
  /** Those of them that did not answer yet, with the time since when. The next ones to check come first. */
  readonly #pending = new Map<string, number>()
  /** Checks are running. */
  #isChecking = false
  #nextAt = 0
  readonly #silentRounds = new TokenBucket(STEADY_ROUNDS, SILENT_MS / CHECK_INTERVAL_MS)
  /** Last time at which a VIP answered or was new. */
  #progressAt = 0

  /** Takes the VIPs that this node has not announced yet. */
  update(now: number, vips: readonly Vip[]): void {
    const before = this.#vips
    const checked = vips.filter(({ checkPort }) => checkPort !== undefined)
    this.#vips = new Map(checked.map((vip) => [vip.text, vip]))
    for (const text of this.#pending.keys()) if (!this.#vips.has(text)) this.#pending.delete(text)
    for (const [text, { ageMs = 0 }] of this.#vips) {
      if (before.has(text)) continue
      this.#pending.set(text, now - ageMs)
      this.#progressAt = now
      this.#nextAt = Math.min(this.#nextAt, now + CHECK_INTERVAL_MS)
    }
    this.#giveUp(now)
  }

  /** Addresses of the last `update` that have a port to check. */
  get ips(): Iterable<string> {
    return this.#vips.keys()
  }

  /** Number of VIPs that must not be announced yet. */
  get size(): number {
    return this.#pending.size
  }

  /** Returns whether the VIP must not be announced yet. */
  isPending({ text }: Vip): boolean {
    return this.#pending.has(text)
  }

  #giveUp(now: number): void {
    for (const [text, since] of this.#pending) {
      if (now - since >= SILENT_MS) this.#pending.delete(text)
    }
  }

  /** When to call `nextRound`; Infinity: not before the next `update`. */
  get nextDeadline(): number {
    return this.#isChecking || this.#pending.size > 0
      ? Math.max(this.#nextAt, this.#silentRounds.readyAt)
      : Infinity
  }

  /** Takes the addresses that have rules, by the last round. Returns the VIPs to check until the next one. */
  nextRound(now: number, withRules: readonly string[]): readonly Vip[] {
    for (const text of withRules) this.#pending.delete(text)
    this.#giveUp(now)
    if (withRules.length > 0) this.#progressAt = now
    else this.#silentRounds.take(now)
    const size = Math.min(Math.max(2, 2 * withRules.length), MAX_CHECKED)
    this.#nextAt = now + Math.max(CHECK_INTERVAL_MS, INTERVAL_GROWTH * (now - this.#progressAt))
    const oldest = [...this.#vips.keys()].filter((text) => this.#pending.has(text))
    const round = [...new Set([...oldest.slice(0, size / 2), ...this.#pending.keys()])].slice(
      0,
      size,
    )
    this.#isChecking = round.length > 0
    for (const text of round) {
      const since = this.#pending.get(text) ?? now
      this.#pending.delete(text)
      this.#pending.set(text, since)
    }
    return round.flatMap((text) => this.#vips.get(text) ?? [])
  }
}
