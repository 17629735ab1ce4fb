/** The addresses at which this node reaches other nodes directly, to pass them packets of clients. */
import { formatIp, parseIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { rangeContains } from '../../net/ip-range.ts'
import type { IpRange } from '../../net/ip-range.ts'

export interface Neighborhood {
  /** Returns the addresses of a Node object. */
  readonly addressesOf: (node: string) => readonly Ip[]
  /** Also those in its other networks. */
  readonly allAddressesOf: (node: string) => readonly Ip[]
  /** Subnets of the interfaces on which this node announces. */
  readonly subnets: readonly IpRange[]
  /** The network carries packets of clients to this address (tested-nodes.ts). */
  readonly isUsable: (address: string, node: string) => boolean
  /** It drops connections whose replies take another way. Default: false. */
  readonly dropsOneSided?: (address: string) => boolean
}

/** Common to the VIPs in the same subnets. */
interface Segment {
  readonly lookUp: Neighborhood['addressesOf']
  readonly contains: (ip: Ip) => boolean
  /** By node. */
  readonly hops: Map<string, string | undefined>
}

/** Finds the next hops of one plan, and records what it needs. */
export class NextHops {
  readonly #neighborhood: Neighborhood
  readonly #segments = new Map<string, Segment>()
  readonly #byVip = new Map<string, Segment>()
  /** Names of the nodes that the plan depends on, by address. */
  readonly nodes = new Map<string, string>()

  constructor(neighborhood: Neighborhood) {
    this.#neighborhood = neighborhood
  }

  /** Returns the address at which this node can forward packets for the VIP to the other one. */
  find(vip: string, node: string): string | undefined {
    const hop = this.findOnSegment(vip, node)
    if (hop === undefined) return undefined
    this.nodes.set(hop, node)
    return this.#neighborhood.isUsable(hop, node) ? hop : undefined
  }

  /** As `find`, for a next hop of the previous process whose node is not known. The address stands for its name. */
  findUnnamed(hop: string): string | undefined {
    this.nodes.set(hop, hop)
    return this.#neighborhood.isUsable(hop, hop) ? hop : undefined
  }

  /** Returns whether the node has an address on the segment of the VIP. */
  isNeighbor(vip: string, node: string): boolean {
    return this.findOnSegment(vip, node) !== undefined
  }

  /** Returns whether a stateful firewall would drop new connections to the VIP that this node passes to the other one. */
  hasFirewall(vip: string, node: string): boolean {
    const hop = this.findOnSegment(vip, node)
    if (hop === undefined || !this.#neighborhood.dropsOneSided?.(hop)) return false
    // Its tests must go on, although it gets no bucket.
    this.nodes.set(hop, node)
    return true
  }

  /** Returns the address of the node on that segment, tested or not. A router between the nodes would send a packet to the owner of the VIP. */
  findOnSegment(vip: string, node: string): string | undefined {
    const segment = this.#byVip.get(vip) ?? this.#findSegment(vip)
    if (!segment) return undefined
    if (!segment.hops.has(node)) {
      const found = segment.lookUp(node).find(segment.contains)
      segment.hops.set(node, found && formatIp(found))
    }
    return segment.hops.get(node)
  }

  #findSegment(vip: string): Segment | undefined {
    const ip = parseIp(vip)
    if (!ip) return undefined
    const { subnets, addressesOf, allAddressesOf } = this.#neighborhood
    const ofVip = subnets.filter((subnet) => rangeContains(subnet, ip))
    // A VIP outside of all subnets is reached through the first network of the nodes. Another one may drop packets of clients.
    const [usable, lookUp] = ofVip.length > 0 ? [ofVip, allAddressesOf] : [subnets, addressesOf]
    const key = `${ip.family} ${ofVip.map((it) => subnets.indexOf(it)).join()}`
    const contains = (it: Ip) =>
      it.family === ip.family && usable.some((subnet) => rangeContains(subnet, it))
    const segment = this.#segments.get(key) ?? { lookUp, contains, hops: new Map() }
    this.#segments.set(key, segment)
    this.#byVip.set(vip, segment)
    return segment
  }
}
