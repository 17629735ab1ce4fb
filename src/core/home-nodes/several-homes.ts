/**
 * Home nodes of a Service with several addresses of a family. They stay after a failover: while a home node is away, the
 * speakers give its address to a substitute, which is no home node (election/choice/preferences.ts).
 *
 * Any new home node can change the substitutes, and so move their addresses. So while there are substitutes, a new address
 * gets a node that is away as its home node. It gets another one when all home nodes are back.
 *
 * A home node that cannot stay one, as after the deletion of its Node, is replaced by its substitute: that moves no address.
 */
import type { OrderedNodes } from './bounded-loads.ts'
import type { Substitute } from './owner-reports.ts'

interface RankedNodes extends OrderedNodes, Iterable<string> {
  readonly length: number
  includes(node: string): boolean
}

export interface SeveralHomesInput {
  /** Number of addresses in the larger family. */
  readonly count: number
  readonly stored: readonly string[]
  /** In the order of the addresses. Undefined: not known yet. */
  readonly substitutes: readonly Substitute[] | undefined
  /** Nodes that can stay a home node. */
  readonly possible: RankedNodes
  /** Nodes that can become one, best first. At least one. */
  readonly ready: RankedNodes
}

/** Returns a home node for each address: those of before if they can be. With too few nodes, they take turns. */
export function chooseHomes(input: SeveralHomesInput): string[] {
  const { count, stored, substitutes, possible, ready } = input
  const substitutesOf = (home: string | undefined) =>
    substitutes?.flatMap(({ node, homeNode }) => (homeNode === home ? node : [])) ?? []
  const away = stored.filter((node) => substitutesOf(node).length > 0 && possible.includes(node))
  const mayRepeat = (node: string) => !substitutes || away.includes(node)
  const kept = stored.map((node, i) =>
    possible.includes(node) && (stored.indexOf(node) === i || mayRepeat(node)) ? node : undefined,
  )
  const homes: string[] = []
  const loadOf = (node: string) =>
    [...homes, ...kept.slice(homes.length, count)].filter((it) => it === node).length
  const isFree = (node: string) => !kept.includes(node) && !homes.includes(node)
  const choose = (before: string | undefined) => {
    const substitute = substitutesOf(before).find((node) => ready.includes(node) && isFree(node))
    const free = substitute ?? ready.find(isFree)
    if (free !== undefined) return away[0] ?? free
    // The order of the nodes changes with the first address of the Service, which must not move the others.
    if (before !== undefined && possible.includes(before) && loadOf(before) < count / ready.length)
      return before
    return [...ready].reduce((best, node) => (loadOf(node) < loadOf(best) ? node : best))
  }
  for (let i = 0; i < count; i++) homes.push(kept[i] ?? choose(stored[i]))
  return homes
}
