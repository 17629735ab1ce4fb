/**
 * Home nodes of all Services, to spread new ones: consistent hashing with bounded loads (bounded-loads.ts), where
 * the loads are the stored home nodes. So a new Service never changes the home node of another one.
 *
 * Services that share an address are one group with all their addresses. It has one home node and counts once.
 */
import { NodeLoads, maxLoad } from './bounded-loads.ts'
import type { OrderedNodes } from './bounded-loads.ts'

export interface HomeCandidates extends OrderedNodes {
  readonly length: number
  filter(condition: (node: string) => boolean): OrderedNodes
}

interface Home {
  /** Addresses in canonical form. */
  readonly ips: readonly string[]
  readonly node: string
  /** Position among all Services: the first one of a group decides on its node. */
  readonly order: number
}

interface Group {
  readonly homes: Set<Home>
  first: Home
}

export class HomeNodeLedger {
  /** By Service. */
  readonly #homes = new Map<string, Home>()
  /** By address. */
  readonly #groups = new Map<string, Group>()
  /** Number of groups by home node. */
  readonly #loads = new NodeLoads()
  #nextOrder = 0

  set(service: string, ips: readonly string[], node: string): void {
    const previous = this.#homes.get(service)
    if (previous?.node === node && previous.ips.join() === ips.join()) return
    if (previous) this.#remove(previous)
    const home = { ips, node, order: previous?.order ?? this.#nextOrder++ }
    this.#homes.set(service, home)
    this.#add(home)
  }

  delete(service: string): void {
    const home = this.#homes.get(service)
    if (!home) return
    this.#homes.delete(service)
    this.#remove(home)
  }

  /** Returns the home node of the Services that share one of the addresses. */
  find(ips: readonly string[]): string | undefined {
    const known = ips.find((ip) => this.#groups.has(ip)) ?? ''
    return this.#groups.get(known)?.first.node
  }

  /** Returns the first node whose load is below the limit, which is above the mean load. */
  choose(nodes: HomeCandidates): string | undefined {
    // Without an order, which costs a hash for each node.
    let count = 1
    nodes.forEach((node) => (count += this.#loads.get(node)))
    const limit = maxLoad(count, nodes.length)
    return nodes.filter((node) => this.#loads.get(node) < limit).find(() => true)
  }

  /** Merges the groups of its addresses into the largest one. */
  #add(home: Home): void {
    const joined = new Set(home.ips.flatMap((ip) => this.#groups.get(ip) ?? []))
    for (const { first } of joined) this.#loads.add(first.node, -1)
    const [group = { homes: new Set<Home>(), first: home }, ...others] = [...joined].sort(
      (a, b) => b.homes.size - a.homes.size,
    )
    for (const it of [home, ...others.flatMap(({ homes }) => [...homes])]) {
      group.homes.add(it)
      if (it.order < group.first.order) group.first = it
      for (const ip of it.ips) this.#groups.set(ip, group)
    }
    this.#loads.add(group.first.node, 1)
  }

  /** Groups the others again that shared its addresses: there may be several groups now. */
  #remove(home: Home): void {
    const group = this.#groups.get(home.ips[0] ?? '')
    if (!group) return
    this.#loads.add(group.first.node, -1)
    group.homes.delete(home)
    // Another Service with all its addresses holds the group together.
    if (group.homes.values().some(({ ips }) => home.ips.every((ip) => ips.includes(ip)))) {
      if (group.first === home)
        group.first = group.homes.values().reduce((a, b) => (a.order < b.order ? a : b))
      return this.#loads.add(group.first.node, 1)
    }
    for (const ip of [home, ...group.homes].flatMap(({ ips }) => ips)) this.#groups.delete(ip)
    for (const it of group.homes) this.#add(it)
  }
}
