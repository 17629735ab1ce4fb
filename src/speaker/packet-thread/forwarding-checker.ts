/** Performs the checks of ForwardingChecks. */
import { ForwardingChecks } from '../../core/layer2/forwarding-checks.ts'
import type { LinkTable } from '../../core/net/links.ts'
import { MAX_OPEN_MS, isUntranslated } from './forwarding-probe.ts'
import type { ForwardingTests, TestConnection } from './kernel.ts'

interface Check {
  readonly connection: TestConnection
  /** The node has rules for the VIP, but its pods do not answer. */
  readonly isHidden: boolean
}

export class ForwardingChecker {
  readonly checks = new ForwardingChecks()
  /** Open ones of this round, by address. */
  readonly #round = new Map<string, Check>()
  #roundAt = 0
  readonly #tests: ForwardingTests

  constructor(tests: ForwardingTests) {
    this.#tests = tests
  }

  /** When to call `run` next; Infinity: not before the next `checks.update`. */
  get deadline(): number {
    const closeAt = this.#round.size > 0 ? this.#roundAt + MAX_OPEN_MS : Infinity
    return Math.min(this.checks.deadline, closeAt)
  }

  /** Returns true if more VIPs can be announced than before. `links`: of this node. */
  run(now: number, links: Pick<LinkTable, 'addresses'>): boolean {
    if (now < this.deadline) return false
    const { addresses } = links
    const before = this.checks.size
    const forwarded = this.#closeRound()
    if (forwarded.length === 0 && now < this.checks.deadline) return false
    this.#roundAt = now
    for (const vip of this.checks.nextRound(now, forwarded)) {
      const { ip, text, checkPort = 0 } = vip
      // A new port each time: the kernel remembers a connection without rules, and would not apply them later.
      const connection = this.#tests.connect(ip, checkPort)
      const isSilent = this.checks.isSilent(now, vip)
      const isHidden =
        isSilent && !isUntranslated(connection, this.#tests.findNeighbor(ip, addresses))
      this.#round.set(text, { connection, isHidden })
    }
    return this.checks.size < before
  }

  /** Returns the addresses that this node forwards. */
  #closeRound(): string[] {
    const forwarded: string[] = []
    for (const [text, { connection, isHidden }] of this.#round) {
      if (isHidden || connection.isAnswered()) forwarded.push(text)
      connection.close()
    }
    this.#round.clear()
    return forwarded
  }
}
