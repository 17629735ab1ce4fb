/**
 * Nodes in election order. In a large cluster, most Services have the same nodes, and share them. Only the first ones for
 * each address are ranked ahead of time, since lists of all nodes would take much memory. The others matter only if these
 * fail together.
 */
import { memoize } from '../../memoize.ts'
import { electionOrder } from './order.ts'
import type { Candidate } from './order.ts'

/** Best first. A complete list is valid, too. */
export interface RankedNodes extends Iterable<string> {
  readonly length: number
  includes(node: string): boolean
  some(condition: (node: string) => boolean): boolean
  /** Returns the first node that fulfils the condition. */
  find(condition: (node: string) => boolean): string | undefined
  /** Keeps the order. */
  filter(condition: (node: string) => boolean): RankedNodes
  /** In any order. */
  forEach(visit: (node: string) => void): void
}

/** By name. */
export type CandidatesByName = ReadonlyMap<string, Candidate>

/** Nodes that are eligible for many Services: when one joins or leaves, only this object changes. */
export interface NodeGroup {
  nodes: CandidatesByName
}

/** Number of nodes that are ranked ahead of time. So few need no group. */
export const MAX_RANKED = 8

/** The nodes of a group for one address. */
export class RankedGroup implements RankedNodes {
  readonly group: NodeGroup
  readonly ip: string
  #first: readonly string[]
  /** Nodes of the group when `#first` was computed. */
  #ranked: CandidatesByName | undefined

  /** `first`: a result of `rank` for the same nodes. */
  constructor(group: NodeGroup, ip: string, first?: readonly string[]) {
    this.group = group
    this.ip = ip
    this.#first = first ?? []
    this.#ranked = first && group.nodes
  }

  get length(): number {
    return this.group.nodes.size
  }

  /** Returns the first nodes, fewer after some of them have left. The first call computes the hashes of all nodes, later ones few. */
  rank(): readonly string[] {
    const { nodes } = this.group
    if (this.#ranked === nodes) return this.#first
    const changed = this.#ranked && compareNodes(this.#ranked)(nodes)
    this.#ranked = nodes
    const kept = changed ? this.#first.filter((name) => !changed.names.has(name)) : []
    const last = kept.at(-1)
    if (!changed || last === undefined) {
      return (this.#first = this.#order(nodes.values(), MAX_RANKED))
    }
    if (changed.present.length === 0) return (this.#first = kept)
    const known = [...kept.flatMap((name) => nodes.get(name) ?? []), ...changed.present]
    const order = this.#order(known, MAX_RANKED)
    // Any other node can come after the last known one.
    return (this.#first = order.includes(last) ? order.slice(0, order.indexOf(last) + 1) : order)
  }

  includes(node: string): boolean {
    return this.group.nodes.has(node)
  }

  some(condition: (node: string) => boolean): boolean {
    for (const name of this.group.nodes.keys()) if (condition(name)) return true
    return false
  }

  find(condition: (node: string) => boolean): string | undefined {
    const others = () => [...this.group.nodes.values()].filter(({ name }) => condition(name))
    return this.rank().find(condition) ?? this.#order(others(), 1)[0]
  }

  filter(condition: (node: string) => boolean): RankedNodes {
    const nodes = new Map<string, Candidate>()
    for (const node of this.group.nodes.values())
      if (condition(node.name)) nodes.set(node.name, node)
    return new RankedGroup({ nodes }, this.ip)
  }

  forEach(visit: (node: string) => void): void {
    for (const name of this.group.nodes.keys()) visit(name)
  }

  *[Symbol.iterator](): Iterator<string> {
    yield* this.rank()
    if (this.#first.length === this.length) return
    yield* this.#order(this.group.nodes.values()).slice(this.#first.length)
  }

  #order(candidates: Iterable<Candidate>, count = Infinity): string[] {
    return electionOrder(candidates, this.ip, count)
  }
}

/** Returns the nodes that are new, gone or have another weight: the same for many addresses. */
const compareNodes = memoize((from: CandidatesByName) =>
  memoize((to: CandidatesByName) => {
    const all = new Set([...from.keys(), ...to.keys()])
    const names = [...all].filter((name) => from.get(name)?.weight !== to.get(name)?.weight)
    return { names: new Set(names), present: names.flatMap((name) => to.get(name) ?? []) }
  }),
)
