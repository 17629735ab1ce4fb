/**
 * Host probe: tests whether the kernel of another node lives, by an ARP request (RFC 826) or a neighbor
 * solicitation (RFC 4861 section 7.2.2) for its own address. Kernels answer these whatever their processes
 * do, and IP firewalls do not filter them. Where the network answers for the node (proxy ARP, EVPN ARP
 * suppression), a dead node seems alive until the network forgets it.
 */
import type { Decoded } from '../decoded.ts'
import { decoded, drop } from '../decoded.ts'
import { LruMap } from '../lru-map.ts'
import { formatIp } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import { hasCarrier, hasNeighbors, isAddressUsable, isDirectlyConnected } from '../net/links.ts'
import type { LinkAddress, LinkTable } from '../net/links.ts'
import type { Mac } from '../net/mac.ts'
import {
  ARP_OFFSET,
  ARP_REQUEST,
  encodeArpProbe,
  encodeArpRequest,
  validateArp,
} from '../wire/arp.ts'
import type { ArpDropReason } from '../wire/arp.ts'
import { ETHERNET_OFFSET, ETHERTYPE, toDataView } from '../wire/ethernet.ts'
import {
  ND_FLAG,
  ND_OFFSET,
  ND_TYPE,
  encodeSolicitation,
  readIpv6,
  validateNeighbor,
} from '../wire/ndp.ts'
import type { NeighborDropReason } from '../wire/ndp.ts'
import type { AnnouncingInterface } from './announcing-interfaces.ts'

export interface HostProbe {
  /** Index of the interface to send the frame on. */
  readonly ifindex: number
  readonly frame: Uint8Array
}

export type ProbeReplyDropReason =
  | 'ethernetTruncated'
  | 'ethernetUnknownType'
  | 'arpRequest'
  | 'ndSolicitation'
  | 'ndUnsolicited'
  | ArpDropReason
  | NeighborDropReason

/** A later reply does not show that the host lives now. */
const REPLY_TIMEOUT_MS = 2000
const MAX_PENDING = 1024

/**
 * Returns undefined if no interface with a carrier is in the subnet of `target`. If several are, takes the
 * longest prefix, as routing does. The interface need not be one on which VIPs are announced.
 */
export function createHostProbe(
  target: Ip,
  { links, addresses }: Pick<LinkTable, 'links' | 'addresses'>,
): HostProbe | undefined {
  const byIndex = new Map(links.map((link) => [link.index, link]))
  let best: (LinkAddress & { readonly mac: Mac }) | undefined
  for (const address of addresses) {
    const link = byIndex.get(address.index)
    if (!link?.mac || !hasCarrier(link) || !hasNeighbors(link)) continue
    if (!isAddressUsable(address) || !isDirectlyConnected(target, [address])) continue
    if (!best || address.prefixLength > best.prefixLength) best = { ...address, mac: link.mac }
  }
  if (!best) return undefined
  const encode = target.family === 4 ? encodeArpRequest : encodeSolicitation
  return { ifindex: best.index, frame: encode(target, best.ip, best.mac) }
}

/**
 * Encodes a request for the MAC of `target`, for any interface, whatever its subnets. Returns undefined if
 * the interface does not speak the address family.
 */
export function encodeResolutionRequest(
  target: Ip,
  { arp, mac, linkLocal }: AnnouncingInterface,
): Uint8Array | undefined {
  if (target.family === 4) return arp ? encodeArpProbe(target, mac) : undefined
  return linkLocal && encodeSolicitation(target, linkLocal, mac)
}

/** Returns the address of the host that sent the reply. */
export function decodeProbeReply(bytes: Uint8Array): Decoded<Ip, ProbeReplyDropReason> {
  if (bytes.length < ETHERNET_OFFSET.payload) return drop('ethernetTruncated')
  const packet = toDataView(bytes.subarray(ETHERNET_OFFSET.payload))
  switch (toDataView(bytes).getUint16(ETHERNET_OFFSET.type)) {
    case ETHERTYPE.arp: {
      const invalid = validateArp(packet, 0, packet.byteLength)
      if (invalid) return drop(invalid)
      if (packet.getUint16(ARP_OFFSET.operation) === ARP_REQUEST) return drop('arpRequest')
      return decoded({ family: 4, value: BigInt(packet.getUint32(ARP_OFFSET.senderIp)) })
    }
    case ETHERTYPE.ipv6: {
      const invalid = validateNeighbor(packet, 0, packet.byteLength)
      if (invalid) return drop(invalid)
      if (packet.getUint8(ND_OFFSET.type) === ND_TYPE.solicitation) return drop('ndSolicitation')
      const isSolicited = (packet.getUint8(ND_OFFSET.flags) & ND_FLAG.solicited) !== 0
      return isSolicited ? decoded(readIpv6(packet, ND_OFFSET.target)) : drop('ndUnsolicited')
    }
    default:
      return drop('ethernetUnknownType')
  }
}

/** Probes without a reply so far. Each accepts one reply, so a flood of replies goes no further. */
export class PendingHostProbes {
  readonly #sentAt = new LruMap<string, number>(MAX_PENDING)

  add(ip: Ip, now: number): void {
    this.#sentAt.set(formatIp(ip), now)
  }

  /** Returns whether a recent probe was waiting for this reply. */
  complete(ip: Ip, now: number): boolean {
    const key = formatIp(ip)
    const sentAt = this.#sentAt.get(key)
    this.#sentAt.delete(key)
    return sentAt !== undefined && now - sentAt <= REPLY_TIMEOUT_MS
  }
}
