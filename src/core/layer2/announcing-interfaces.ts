/**
 * Interfaces on which addresses are announced, selected by MetalLB's rule (internal/layer2/announcer.go,
 * updateInterfaces). In addition they need a carrier, since nothing sent without one arrives. An interface
 * whose carrier returns counts as new, so all its addresses are announced again.
 */
import { ADDRESS_BITS, isLinkLocal, networkOf } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import {
  IFA_F,
  IFF,
  hasCarrier,
  hasNeighbors,
  isAddressUsable,
  isDirectlyConnected,
} from '../net/links.ts'
import type { Link, LinkAddress } from '../net/links.ts'
import { formatMac } from '../net/mac.ts'
import type { Mac } from '../net/mac.ts'
import { formatPrefix } from '../wire/bgp/prefix.ts'
import type { IpPrefix } from '../wire/bgp/prefix.ts'
import { allowsInterface } from './vip-table.ts'
import type { Vip } from './vip-table.ts'

export interface AnnouncingInterface {
  readonly index: number
  readonly name: string
  readonly mac: Mac
  /** Speaks ARP. */
  readonly arp: boolean
  /** Source address of neighbor advertisements; undefined: the interface has no IPv6. */
  readonly linkLocal: Ip | undefined
}

/** `exclude`: patterns of interface names. */
export function selectAnnouncingInterfaces(
  links: readonly Link[],
  addresses: readonly LinkAddress[],
  exclude: readonly RegExp[],
): AnnouncingInterface[] {
  const linkLocals = new Map<number, Ip>()
  for (const address of addresses) {
    const { index, ip } = address
    if (isLinkLocal(ip) && isAddressUsable(address) && !linkLocals.has(index)) {
      linkLocals.set(index, ip)
    }
  }
  return links
    .filter((link) => hasCarrier(link) && hasNeighbors(link) && link.master === 0)
    .filter(({ name }) => !exclude.some((pattern) => pattern.test(name)))
    .flatMap(({ index, name, mac, flags }) => {
      const arp = (flags & IFF.broadcast) !== 0
      const linkLocal = linkLocals.get(index)
      return mac && (arp || linkLocal) ? [{ index, name, mac, arp, linkLocal }] : []
    })
    .sort((a, b) => a.index - b.index)
}

/** Returns the networks in which neighbors reach the interfaces directly. IPv6 does not work without a link-local address. */
export function networksOf(
  interfaces: readonly AnnouncingInterface[],
  addresses: readonly LinkAddress[],
): IpPrefix[] {
  const families = new Map(
    interfaces.map(({ index, arp, linkLocal }) => [index, { 4: arp, 6: linkLocal !== undefined }]),
  )
  const networks = addresses
    .filter((it) => families.get(it.index)?.[it.ip.family] === true && isAddressUsable(it))
    .map(({ ip, prefixLength, flags }) => {
      // The primary address gives the subnet. A secondary one, as from keepalived, is a network of its own, so that it stays on this node.
      const isSecondary = ip.family === 4 && (flags & IFA_F.temporary) !== 0
      const length = isSecondary ? ADDRESS_BITS[4] : prefixLength
      const network = { prefix: networkOf(ip, length), length }
      return [formatPrefix(network), network] as const
    })
  return [...new Map(networks).values()]
}

/** Returns one address in each subnet of the interfaces, at which other nodes reach this one. */
export function neighborAddressesOf(
  interfaces: readonly AnnouncingInterface[],
  addresses: readonly LinkAddress[],
): Ip[] {
  const indexes = new Set(interfaces.map(({ index }) => index))
  const lasting = addresses
    .filter((it) => indexes.has(it.index) && isAddressUsable(it) && !isLinkLocal(it.ip))
    .filter(
      (it) => (it.flags & IFA_F.temporary) === 0 && it.prefixLength < ADDRESS_BITS[it.ip.family],
    )
  const bySubnet = Map.groupBy(lasting, ({ ip, prefixLength: length }) =>
    formatPrefix({ prefix: networkOf(ip, length), length }),
  )
  return [...bySubnet.values()].flatMap(([first]) => first?.ip ?? [])
}

/** Returns true if the VIP is announced on an interface in its subnet, and the one with this index is not in that subnet. */
export function isOtherNetwork(
  vip: Vip,
  index: number,
  interfaces: readonly AnnouncingInterface[],
  addresses: readonly LinkAddress[],
): boolean {
  const inSubnet = new Set(
    addresses.flatMap((it) => (isDirectlyConnected(vip.ip, [it]) ? it.index : [])),
  )
  return (
    !inSubnet.has(index) &&
    interfaces.some((it) => inSubnet.has(it.index) && allowsInterface(vip, it.name))
  )
}

/** Returns a key that changes when the interface must announce its VIPs again. */
export const interfaceKey = ({ index, name, mac }: AnnouncingInterface): string =>
  `${index} ${name} ${formatMac(mac)}`
