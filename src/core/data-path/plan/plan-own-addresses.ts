/** Composes the message about the addresses of this node (own-addresses.ts). */
import { compareText } from '../../compare.ts'
import { memoizeLatest } from '../../memoize.ts'
import { ADDRESS_BITS, formatIp, parseIp, includesIp, haveSameNetwork } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { rangeContains } from '../../net/ip-range.ts'
import type { NodeInterface } from '../../net/links.ts'
import { formatPrefix } from '../../wire/bgp/prefix.ts'
import type { IpPrefix } from '../../wire/bgp/prefix.ts'
import type { EgressSource } from '../rules/egress.ts'
import type { OwnAddresses } from '../rules/own-addresses.ts'

export interface OwnAddressesInput {
  /** Addresses of Services that this node announces. */
  readonly announced: readonly string[]
  /** Routes that it announces by BGP. */
  readonly routes: readonly IpPrefix[]
  /** Addresses of the Node object. */
  readonly nodeAddresses: readonly Ip[]
  /** One entry for each address of an interface. */
  readonly interfaces: readonly NodeInterface[]
  readonly egress: readonly EgressSource[]
  /** Addresses of all nodes, and the networks of their pods. */
  readonly cluster: readonly string[]
}

/** Each plan has nearly the addresses of the last one, and a node can announce more than the cache of `parseIp` holds. */
const parseAnnounced = memoizeLatest(20_000, parseIp)

export function planOwnAddresses(input: OwnAddressesInput): OwnAddresses {
  const { announced, nodeAddresses, interfaces } = input
  const addresses = [...new Set(announced)].sort()
  const vips = addresses.map(parseAnnounced).filter((ip) => ip !== undefined)
  const isNodeAddress = ({ address }: NodeInterface) => includesIp(nodeAddresses, address)
  // Network plugins send packets to VIPs through interfaces of their own (Antrea).
  const external = interfaces.filter(
    (it) => isNodeAddress(it) || vips.some((vip) => rangeContains(it.subnet, vip)),
  )
  // The kernel refuses two sources for a pod. A pod in the network of the node has all connections of the node.
  const egress = input.egress.toSorted((a, b) => compareText(a.address, b.address))
  const sources = new Map(egress.map((it) => [it.pod, it]))
  for (const { address } of interfaces) sources.delete(formatIp(address))
  for (const address of input.cluster) sources.delete(address)
  return {
    addresses,
    prefixes: findPrefixes(input.routes),
    // An external address is often not on the node itself.
    node: interfaces.filter(isNodeAddress).map(({ address }) => formatIp(address)),
    interfaces: [...new Set(external.map(({ name }) => name))].sort(),
    egress: [...sources.values()],
    cluster: sources.size > 0 ? input.cluster : [],
  }
}

/** Returns the routes to more than one address, without those inside of another one. */
function findPrefixes(routes: readonly IpPrefix[]): string[] {
  const isAggregated = ({ prefix, length }: IpPrefix) => length < ADDRESS_BITS[prefix.family]
  const all = new Map(routes.filter(isAggregated).map((it) => [formatPrefix(it), it]))
  const contains = (outer: IpPrefix, { prefix, length }: IpPrefix) =>
    outer.length < length && haveSameNetwork(outer.prefix, prefix, outer.length)
  return [...all]
    .filter(([, inner]) => ![...all.values()].some((outer) => contains(outer, inner)))
    .map(([text]) => text)
    .sort()
}
