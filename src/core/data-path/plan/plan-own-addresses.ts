/** Composes the message about the addresses of this node (own-addresses.ts). */
import { compareText } from '../../compare.ts'
import { countWhile } from '../../list-changes.ts'
import { compareAnnounced, listIps } from '../../net/announced-addresses.ts'
import type { AnnouncedAddress } from '../../net/announced-addresses.ts'
import { compareIp, formatIp, includesIp, haveSameNetwork } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { rangeContains } from '../../net/ip-range.ts'
import type { NodeInterface } from '../../net/links.ts'
import { formatPrefix } from '../../wire/bgp/prefix.ts'
import type { IpPrefix } from '../../wire/bgp/prefix.ts'
import type { EgressSource } from '../rules/egress.ts'
import type { OwnAddresses } from '../rules/own-addresses.ts'

export interface OwnAddressesInput {
  /** Addresses of Services that this node announces: a sorted list for each protocol. */
  readonly announced: readonly (readonly AnnouncedAddress[])[]
  /** Routes to more than one address that it announces by BGP. */
  readonly aggregates: readonly IpPrefix[]
  /** Addresses of the Node object. */
  readonly nodeAddresses: readonly Ip[]
  /** One entry for each address of an interface. */
  readonly interfaces: readonly NodeInterface[]
  readonly egress: readonly EgressSource[]
  /** Addresses of all nodes, and the networks of their pods. */
  readonly cluster: readonly string[]
}

export function planOwnAddresses(input: OwnAddressesInput): OwnAddresses {
  const { nodeAddresses, interfaces } = input
  const announced = input.announced.reduce(mergeSorted, [])
  const hasVip = ({ subnet }: NodeInterface) => {
    const first = { family: subnet.family, value: subnet.first }
    const next = announced[countWhile(announced, ({ parsed }) => compareIp(parsed, first) < 0)]
    return next !== undefined && rangeContains(subnet, next.parsed)
  }
  const isNodeAddress = ({ address }: NodeInterface) => includesIp(nodeAddresses, address)
  // Network plugins send packets to VIPs through interfaces of their own (Antrea).
  const external = interfaces.filter((it) => isNodeAddress(it) || hasVip(it))
  // The kernel refuses two sources for a pod. A pod in the network of the node has all connections of the node.
  const egress = input.egress.toSorted((a, b) => compareText(a.address, b.address))
  const sources = new Map(egress.map((it) => [it.pod, it]))
  for (const { address } of interfaces) sources.delete(formatIp(address))
  for (const address of input.cluster) sources.delete(address)
  return {
    addresses: listIps(announced),
    prefixes: findPrefixes(input.aggregates),
    // An external address is often not on the node itself.
    node: interfaces.filter(isNodeAddress).map(({ address }) => formatIp(address)),
    interfaces: [...new Set(external.map(({ name }) => name))].sort(),
    egress: [...sources.values()],
    cluster: sources.size > 0 ? input.cluster : [],
  }
}

function mergeSorted(a: readonly AnnouncedAddress[], b: typeof a): typeof a {
  if (a.length === 0) return b
  return b.length === 0 ? a : a.concat(b).sort(compareAnnounced)
}

/** Leaves out the routes inside of another one. */
function findPrefixes(routes: readonly IpPrefix[]): string[] {
  const sorted = routes.toSorted((a, b) => compareIp(a.prefix, b.prefix) || a.length - b.length)
  const outer: IpPrefix[] = []
  for (const route of sorted) {
    const last = outer.at(-1)
    if (!last || !haveSameNetwork(last.prefix, route.prefix, last.length)) outer.push(route)
  }
  return outer.map(formatPrefix)
}
