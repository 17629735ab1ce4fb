/**
 * Addresses whose home node is this node, and that another node owns for now. After a boot, the pod network can start later than the
 * speaker. So this node checks them as it does its own (proxy-rule-monitor.ts), and an address that fails here does not return:
 *
 *   state       | meaning                                                             | the address may return
 *   ------------|---------------------------------------------------------------------|--------------------------
 *   passed      | a pod has answered, or there is no port to check                    | yes
 *   unconfirmed | no pod has answered; this node asks the owner (peer-evidence.ts)    | after EVIDENCE_MS
 *   confirmed   | the pods answer the owner, but not this node                        | no, until a pod answers
 */
import { familyOf } from '../net/ip.ts'
import type { LostAddress } from './lost-rules.ts'
import { isAnswer } from './proxy-rule-monitor.ts'
import type { ProxyRuleResults } from './proxy-rule-monitor.ts'

/** The owner needs a second to check an address, and to publish the result. */
export const EVIDENCE_MS = 3000
/** Of each kind, passed and failed. Enough to see in one round that the node reaches no pod at all (lost-rules.ts). */
const ROUND_SIZE = 32

interface Failure {
  readonly since: number
  readonly isConfirmed: boolean
}

export class AwaitedAddresses {
  /** The one that was checked last comes last. */
  readonly #awaited = new Set<string>()
  readonly #failures = new Map<string, Failure>()
  /** Last time at which a pod of any Service answered. */
  readonly #answeredAt = { 4: -Infinity, 6: -Infinity }

  has(ip: string): boolean {
    return this.#awaited.has(ip)
  }

  /** Takes all awaited addresses, and returns those to check now. */
  nextRound(awaited: ReadonlySet<string>): string[] {
    for (const ip of this.#awaited) if (!awaited.has(ip)) this.forget(ip)
    const all = [...awaited.difference(this.#awaited), ...this.#awaited]
    const round = [true, false].flatMap((hasFailed) =>
      all.filter((ip) => this.#failures.has(ip) === hasFailed).slice(0, ROUND_SIZE),
    )
    for (const ip of round) {
      this.#awaited.delete(ip)
      this.#awaited.add(ip)
    }
    return round
  }

  forget(ip: string): void {
    this.#awaited.delete(ip)
    this.#failures.delete(ip)
  }

  /** Takes the results of a round, also those of other addresses. */
  update(now: number, results: ProxyRuleResults, answersOwner: (ip: string) => boolean): void {
    for (const [ip, result] of results) {
      if (isAnswer(result)) {
        this.#answeredAt[familyOf(ip)] = now
        this.#failures.delete(ip)
      } else if (this.#awaited.has(ip)) {
        const { since = now, isConfirmed = false } = this.#failures.get(ip) ?? {}
        this.#failures.set(ip, { since, isConfirmed: isConfirmed || answersOwner(ip) })
      }
    }
  }

  /** Returns the addresses that have failed. */
  listFailed(now: number, namespaceOf: (ip: string) => string): LostAddress[] {
    return Array.from(this.#failures, ([ip, { since, isConfirmed }]) => ({
      ip,
      namespace: namespaceOf(ip),
      isException: this.#answeredAt[familyOf(ip)] >= since,
      state: isConfirmed ? 'confirmed' : 'unconfirmed',
      // Addresses that do not work on their owner come first.
      askedAt: now,
      isAwaited: true,
      isHeldBack: now < since + EVIDENCE_MS,
    }))
  }
}
