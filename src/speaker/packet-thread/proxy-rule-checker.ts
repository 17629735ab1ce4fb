/** Performs the checks of ProxyRuleChecks. */
import { ProxyRuleChecks } from '../../core/layer2/proxy-rule-checks.ts'
import type { ProxyRuleTests, TestConnection } from './kernel.ts'

export class ProxyRuleChecker {
  readonly checks = new ProxyRuleChecks()
  /** Open ones of this round, by address. */
  readonly #round = new Map<string, TestConnection>()
  readonly #tests: ProxyRuleTests

  constructor(tests: ProxyRuleTests) {
    this.#tests = tests
  }

  /** Returns true if more VIPs can be announced than before. */
  run(now: number): boolean {
    if (now < this.checks.nextDeadline) return false
    const before = this.checks.size
    for (const { ip, text, checkPort = 0 } of this.checks.nextRound(now, this.#closeRound())) {
      // A new port each time: the kernel remembers a connection without rules, and would not apply them later.
      this.#round.set(text, this.#tests.connect(ip, checkPort))
    }
    return this.checks.size < before
  }

  /** Returns the addresses that have rules. */
  #closeRound(): string[] {
    const withRules: string[] = []
    for (const [text, connection] of this.#round) {
      if (connection.isAnswered()) withRules.push(text)
      connection.close()
    }
    this.#round.clear()
    return withRules
  }
}
