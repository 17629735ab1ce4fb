/** Remembers what the test questions are about (core/data-path/rules/test-question.ts). */
import type { ForwardingTable } from '../core/data-path/forwarding-table.ts'
import { LIST_OVERDUE_PORTS } from '../core/data-path/rules/network-test.ts'
import { parseStoredPorts } from '../core/data-path/rules/nft-output.ts'
import { formatDestination } from '../core/data-path/rules/test-question.ts'
import type { Destination } from '../core/data-path/rules/test-question.ts'
import { readCounters } from './nftables-objects.ts'
import { runTool } from './run-tool.ts'

/** A destination stays, since a node that is left out causes no further overdue connection, and must go on failing its tests. */
export class OverduePorts {
  /** At most one of each family. */
  readonly #destinations: (Destination | undefined)[] = []
  /** The counter of overdue packets when the set was last read. */
  #count = 0

  /**
   * Returns the destinations. `table`: other nodes answer only questions about its addresses. `servicePorts`: results of
   * `formatDestination`. A stray packet to another port can be overdue, too.
   */
  async find(
    table: ForwardingTable | null,
    servicePorts: ReadonlySet<string>,
  ): Promise<Destination[]> {
    if (servicePorts.size === 0) return []
    const isServicePort = (it: Destination) => servicePorts.has(formatDestination(it))
    const { overdue } = readCounters()
    const commands = overdue === this.#count ? [] : LIST_OVERDUE_PORTS
    this.#count = overdue
    for (const [i, args] of commands.entries()) {
      const stored = parseStoredPorts((await runTool('nft', args)).output)
      const first = stored.map(([ip, port]) => ({ ip, port })).find(isServicePort)
      if (first) this.#destinations[i] = first
    }
    const addresses = table ? [...table.routes, ...table.allNodes] : []
    return this.#destinations.flatMap((it) =>
      it && isServicePort(it) && addresses.some(({ ip }) => ip === it.ip) ? it : [],
    )
  }
}
