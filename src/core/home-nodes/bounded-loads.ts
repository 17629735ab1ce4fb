/**
 * Home nodes for addresses: consistent hashing with bounded loads (Mirrokni, Thorup, Zadimoghaddam 2018).
 * Each address gets the first node of its election order whose load is below the limit, 1.25 times the mean;
 * so most addresses are on the node that MetalLB would choose.
 *
 * Home nodes are assigned from the oldest Service to the youngest, so a new Service rarely moves an older one:
 * only when it raises the limit, and then to the node that MetalLB would choose. Liveness and endpoints are
 * ignored here, so a failure moves only the addresses of the failed node. core/election/choice/preferences.ts chooses a
 * node for the time in which the home node is not available.
 */
import { Counts } from '../counts.ts'

/** Load limit: `times / by` of the mean load, rounded up. */
const LOAD_FACTOR = { times: 5, by: 4 } as const

/** Best first, except in `forEach`. */
export interface OrderedNodes {
  forEach(visit: (node: string) => void): void
  find(condition: (node: string) => boolean): string | undefined
}

/** The addresses of one Service, and the nodes that can be their home node, best first. */
export interface HomeRequest {
  readonly ips: readonly string[]
  /** `group`: the same object for requests with the same nodes in another order. */
  readonly nodes: OrderedNodes & { readonly length: number; readonly group?: object }
}

/** Returns home nodes by address. `requests`: oldest Service first. */
export function assignHomeNodes(requests: readonly HomeRequest[]): Map<string, string> {
  const groupOf = groupAddresses(requests)
  const nodesByGroup = new Map<string, HomeRequest['nodes']>()
  const allNodes = new Set<string>()
  const counted = new Set<object>()
  for (const { ips, nodes } of requests) {
    const [first] = ips
    if (first === undefined || nodes.length === 0) continue
    const group = groupOf(first)
    if (nodesByGroup.has(group)) continue
    nodesByGroup.set(group, nodes)
    const shared = nodes.group ?? nodes
    if (!counted.has(shared)) nodes.forEach((node) => allNodes.add(node))
    counted.add(shared)
  }

  const limit = maxLoad(nodesByGroup.size, allNodes.size)
  const loads = new NodeLoads()
  const homes = new Map<string, string>()
  for (const [group, nodes] of nodesByGroup) {
    const node = loads.choose(nodes, limit)
    if (node === undefined) continue
    loads.add(node, 1)
    homes.set(group, node)
  }
  const byAddress = new Map<string, string>()
  for (const ip of requests.flatMap(({ ips }) => ips)) {
    const home = homes.get(groupOf(ip))
    if (home) byAddress.set(ip, home)
  }
  return byAddress
}

/** Returns the most addresses that one of `nodes` nodes may own if there are `count`. */
export const maxLoad = (count: number, nodes: number): number =>
  Math.ceil((LOAD_FACTOR.times * count) / (LOAD_FACTOR.by * nodes))

/** Number of addresses (or groups of them) by node. */
export class NodeLoads extends Counts {
  /**
   * Returns the first node below `limit`; if all are at the limit, the first of the least loaded. Never asks for the order of
   * all nodes, which costs a hash for each one.
   */
  choose(nodes: OrderedNodes, limit: number): string | undefined {
    const below = nodes.find((node) => this.get(node) < limit)
    if (below !== undefined) return below
    let least = Infinity
    nodes.forEach((node) => (least = Math.min(least, this.get(node))))
    return nodes.find((node) => this.get(node) === least)
  }
}

/** Union-find: Services that share an address are in one group, with all their addresses. */
export function groupAddresses(
  requests: readonly Pick<HomeRequest, 'ips'>[],
): (ip: string) => string {
  const parents = new Map<string, string>()
  const groupOf = (ip: string): string => {
    let root = ip
    for (let parent = parents.get(root); parent !== undefined; parent = parents.get(root)) {
      root = parent
    }
    return root
  }
  for (const { ips } of requests) {
    for (const ip of ips.slice(1)) {
      const [group, other] = [groupOf(ips[0] ?? ''), groupOf(ip)]
      if (group !== other) parents.set(other, group)
    }
  }
  return groupOf
}
