/** Writes the rules that bring copies through the queue `fq` (core/data-path/rules/fq-rules.ts), only on a node that has it. */
import { release } from 'node:os'
import { isDeepStrictEqual } from 'node:util'
import { listFqInterfaces } from '../adapters/sockets/fq-interfaces.ts'
import type { ForwardingTable } from '../core/data-path/forwarding-table.ts'
import {
  DELETE_EGRESS_TABLE,
  DELETE_FQ_RULES,
  buildFqRules,
  canResendCopies,
} from '../core/data-path/rules/fq-rules.ts'
import { runScript, runTool } from './run-tool.ts'

const tryScript = (script: string): Promise<boolean> =>
  runScript(script).then(
    () => true,
    () => false,
  )

export class FqRules {
  /** An interrupted dump leaves this list as it is. */
  #interfaces: readonly string[] = []
  /** The previous process may have left rules. */
  #mayExist = true
  /** The interfaces of the last script, if the kernel has accepted it. */
  #written: readonly string[] | undefined

  /** The interfaces with `fq` for which the kernel has no rule. */
  get unprotected(): readonly string[] {
    return this.#written ? [] : this.#interfaces
  }

  /**
   * Replaces the rules; null: removes them. The speaker repeats its table each minute, so they follow a change of the queues.
   * A refusal is no error: without timestamps the copies pass anyway, and with them the network test fails.
   */
  async setTable(table: ForwardingTable | null): Promise<void> {
    if (table) this.#interfaces = listFqInterfaces() ?? this.#interfaces
    if (!canResendCopies(release())) return
    if (table && this.#interfaces.length > 0) {
      this.#mayExist = true
      const interfaces = this.#interfaces
      const rules = buildFqRules(interfaces, table)
      const isAccepted =
        (isDeepStrictEqual(interfaces, this.#written) && (await tryScript(rules))) ||
        (await tryScript(DELETE_EGRESS_TABLE + rules))
      this.#written = isAccepted ? interfaces : undefined
    } else if (this.#mayExist) {
      const { code } = await runTool('nft', ['-f', '-'], DELETE_FQ_RULES)
      // A kernel without the family `netdev` refuses each time, so only a run that did not end is repeated.
      this.#mayExist = code === null
    }
  }
}
