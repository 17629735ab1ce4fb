/**
 * Home nodes of a Service with several addresses of a family. They stay after a failover: while a home node is away, the
 * speakers give its address to a substitute, which is no home node (election/choose-owner.ts).
 *
 * Any new home node can change the substitutes, and so move their addresses. So while there are substitutes, a new address
 * gets a node that is away as its home node. It gets another one when all home nodes are back.
 */
import type { OrderedNodes } from './bounded-loads.ts'

interface RankedNodes extends OrderedNodes, Iterable<string> {
  readonly length: number
  includes(node: string): boolean
}

export interface SeveralHomesInput {
  /** Number of addresses in the larger family. */
  readonly count: number
  readonly stored: readonly string[]
  /** Home nodes in whose place other nodes announce an address. Undefined: not known yet. */
  readonly substituted: readonly string[] | undefined
  /** Nodes that can stay a home node. */
  readonly possible: RankedNodes
  /** Nodes that can become one, best first. At least one. */
  readonly ready: RankedNodes
}

/** Returns a home node for each address: those of before if they can be. With too few nodes, they take turns. */
export function chooseHomes(input: SeveralHomesInput): string[] {
  const { count, stored, substituted, possible, ready } = input
  const away = stored.filter((node) => substituted?.includes(node) && possible.includes(node))
  const mayRepeat = (node: string) => !substituted || away.includes(node)
  const kept = stored.map((node, i) =>
    possible.includes(node) && (stored.indexOf(node) === i || mayRepeat(node)) ? node : undefined,
  )
  const homes: string[] = []
  const loadOf = (node: string) =>
    [...homes, ...kept.slice(homes.length, count)].filter((it) => it === node).length
  const choose = (before: string | undefined) => {
    const free = ready.find((node) => !kept.includes(node) && !homes.includes(node))
    if (free !== undefined) return away[0] ?? free
    // The order of the nodes changes with the first address of the Service, which must not move the others.
    if (before !== undefined && possible.includes(before) && loadOf(before) < count / ready.length)
      return before
    return [...ready].reduce((best, node) => (loadOf(node) < loadOf(best) ? node : best))
  }
  for (let i = 0; i < count; i++) homes.push(kept[i] ?? choose(stored[i]))
  return homes
}
