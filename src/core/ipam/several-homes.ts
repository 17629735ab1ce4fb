/**
 * Home nodes of a Service with several addresses of a family. They do not follow the owners: while a home node is away,
 * the speakers give its address to a node that is no home node (core/election/choose-owner.ts).
 */
import type { RankedNodes } from '../election/ranked-nodes.ts'

export interface SeveralHomesInput {
  /** Number of addresses in the larger family. */
  readonly count: number
  readonly stored: readonly string[]
  /** Nodes that report to announce an address of the Service. */
  readonly owners: ReadonlySet<string>
  /** Nodes that can stay a home node. */
  readonly possible: RankedNodes
  /** Nodes that can become one, best first. At least one. */
  readonly ready: RankedNodes
}

/** Returns a home node for each address: those of before if they can be, and different ones unless one is away. */
export function chooseHomes(input: SeveralHomesInput): string[] {
  const { count, stored, owners, possible, ready } = input
  const kept = stored.map((node, i) => {
    const hasTwoAddresses = stored.indexOf(node) < i && owners.has(node)
    return possible.includes(node) && !hasTwoAddresses ? node : undefined
  })
  // One more home node would move the addresses of this one again, so a new address joins them.
  const away = owners.size > 0 ? kept.find((node) => node && !owners.has(node)) : undefined
  const homes: string[] = []
  for (let i = 0; i < count; i++) homes.push(kept[i] ?? choose(i))
  return homes

  function choose(index: number): string {
    const free = ready.find((node) => !kept.includes(node) && !homes.includes(node))
    return free === undefined ? ([...ready][index % ready.length] ?? '') : (away ?? free)
  }
}
