/**
 * Answers ARP requests and neighbor solicitations for VIPs, by the rules of MetalLB (internal/layer2/arp.go, ndp.go) and
 * of the RFCs:
 * - ARP probes (no sender address) get the same reply as requests: the address is in use (RFC 5227, 2.1).
 * - Gratuitous ARP gets none. For one of our VIPs, it is an address conflict.
 * - Solicitations get a solicited, overriding advertisement (RFC 4861, 7.2.4), also without the source link-layer address:
 *   these are reachability checks of a kernel, which MetalLB ignores.
 * - While another speaker takes the VIP over, it does not override, or it would replace the new owner's advertisement.
 * - Duplicate address detection (from `::`) gets an unsolicited one to all nodes (RFC 4862, 5.4.3).
 *
 * docs/reference/metrics.md explains each drop reason.
 */
import { ipToBytes } from '../net/ip.ts'
import { BROADCAST_MAC } from '../net/mac.ts'
import type { Mac } from '../net/mac.ts'
import { ARP_OFFSET, ARP_REPLY, encodeArpAnnouncement, validateArp } from '../wire/arp.ts'
import type { ArpDropReason } from '../wire/arp.ts'
import { ETHERNET_OFFSET, ETHERTYPE, copyMac, isMacAt, isMulticastMacAt } from '../wire/ethernet.ts'
import type { FrameBuffer } from '../wire/ethernet.ts'
import {
  ALL_NODES,
  ND_FLAG,
  ND_OFFSET,
  ND_OPTION,
  ND_TYPE,
  computeChecksum,
  encodeAdvertisement,
  findLinkLayerAddress,
  isUnspecifiedAt,
  multicastMac,
  validateNeighbor,
} from '../wire/ndp.ts'
import type { NeighborDropReason } from '../wire/ndp.ts'
import type { AnnouncingInterface } from './announcing-interfaces.ts'
import { allowsInterface } from './vip-table.ts'
import type { Vip, VipTable } from './vip-table.ts'

/** A probe asks whether the address is free; the others ask for its MAC. */
export type RequestKind = 'arpRequest' | 'arpProbe' | 'solicitation' | 'dadProbe'

export const isProbe = (kind: RequestKind): boolean => kind === 'arpProbe' || kind === 'dadProbe'

export type FrameDropReason =
  | 'interfaceNotAnnouncing'
  | 'ethernetTruncated'
  | 'ethernetUnknownType'
  | 'notForUs'
  | 'senderMulticast'
  | 'senderIsSelf'
  | 'arpReply'
  | 'arpAnnouncement'
  | 'ndAdvertisement'
  | 'notAnnounced'
  | 'notOnThisInterface'
  | ArpDropReason
  | NeighborDropReason

const PACKET = ETHERNET_OFFSET.payload
const ZERO_MAC: Mac = new Uint8Array(6)

/**
 * Allocates nothing per frame: reads requests in place, and writes the replies into two reused frames. It replaces all their
 * addresses.
 */
export class Responder {
  readonly #arpReply = encodeArpAnnouncement('reply', { family: 4, value: 0n }, ZERO_MAC)
  readonly #arpReplyView = new DataView(this.#arpReply.buffer)
  readonly #advertisement = encodeAdvertisement(ALL_NODES, ALL_NODES, ZERO_MAC)
  readonly #advertisementView = new DataView(this.#advertisement.buffer)
  readonly #allNodes = ipToBytes(ALL_NODES)
  readonly #allNodesMac = multicastMac(ALL_NODES)
  #reply: Uint8Array = this.#arpReply
  #vip: Vip | undefined
  #requestKind: RequestKind = 'arpRequest'

  /**
   * The reply to the last request, to send on the interface that received it. Valid until the next `respond`.
   */
  get reply(): Uint8Array {
    return this.#reply
  }

  /** The requested VIP; undefined if the last frame was dropped. */
  get vip(): Vip | undefined {
    return this.#vip
  }

  get requestKind(): RequestKind {
    return this.#requestKind
  }

  /**
   * Prepares the `reply` to a frame, or returns why the frame gets none. `iface`: interface that received it,
   * if VIPs are announced there.
   */
  respond(
    frame: FrameBuffer,
    iface: AnnouncingInterface | undefined,
    vips: VipTable,
  ): FrameDropReason | undefined {
    this.#vip = undefined
    if (!iface) return 'interfaceNotAnnouncing'
    if (frame.length < ETHERNET_OFFSET.payload) return 'ethernetTruncated'
    switch (frame.view.getUint16(ETHERNET_OFFSET.type)) {
      case ETHERTYPE.arp:
        return this.#respondToArp(frame, iface, vips)
      case ETHERTYPE.ipv6:
        return this.#respondToSolicitation(frame, iface, vips)
      default:
        return 'ethernetUnknownType'
    }
  }

  #respondToArp(
    { bytes, view, length }: FrameBuffer,
    iface: AnnouncingInterface,
    vips: VipTable,
  ): FrameDropReason | undefined {
    if (!iface.arp) return 'interfaceNotAnnouncing'
    if (!isMacAt(bytes, 0, BROADCAST_MAC) && !isMacAt(bytes, 0, iface.mac)) return 'notForUs'
    const invalid = validateArp(view, PACKET, length)
    if (invalid) return invalid
    if (view.getUint16(PACKET + ARP_OFFSET.operation) === ARP_REPLY) return 'arpReply'
    const senderIp = view.getInt32(PACKET + ARP_OFFSET.senderIp)
    const targetIp = view.getInt32(PACKET + ARP_OFFSET.targetIp)
    // RFC 5227 section 3.
    if (senderIp === targetIp) return 'arpAnnouncement'
    const vip = vips.getIpv4At(view, PACKET + ARP_OFFSET.targetIp)
    if (!vip) return 'notAnnounced'
    if (!allowsInterface(vip, iface.name)) return 'notOnThisInterface'
    const senderMac = PACKET + ARP_OFFSET.senderMac
    const badSender = validateSender(bytes, senderMac, iface)
    if (badSender) return badSender
    const reply = this.#arpReply
    copyMac(bytes, senderMac, reply, ETHERNET_OFFSET.destination)
    copyMac(iface.mac, 0, reply, ETHERNET_OFFSET.source)
    copyMac(iface.mac, 0, reply, PACKET + ARP_OFFSET.senderMac)
    this.#arpReplyView.setInt32(PACKET + ARP_OFFSET.senderIp, targetIp)
    copyMac(bytes, senderMac, reply, PACKET + ARP_OFFSET.targetMac)
    this.#arpReplyView.setInt32(PACKET + ARP_OFFSET.targetIp, senderIp)
    // A probe has no sender address. For its sender the same reply means that the address is in use.
    this.#requestKind = senderIp === 0 ? 'arpProbe' : 'arpRequest'
    this.#reply = reply
    this.#vip = vip
    return undefined
  }

  #respondToSolicitation(
    { bytes, view, length }: FrameBuffer,
    iface: AnnouncingInterface,
    vips: VipTable,
  ): FrameDropReason | undefined {
    if (!iface.linkLocal) return 'interfaceNotAnnouncing'
    if (!isMulticastMacAt(bytes, 0) && !isMacAt(bytes, 0, iface.mac)) return 'notForUs'
    const invalid = validateNeighbor(view, PACKET, length)
    if (invalid) return invalid
    if (view.getUint8(PACKET + ND_OFFSET.type) === ND_TYPE.advertisement) return 'ndAdvertisement'
    const vip = vips.getIpv6At(view, PACKET + ND_OFFSET.target)
    if (!vip) return 'notAnnounced'
    if (!allowsInterface(vip, iface.name)) return 'notOnThisInterface'
    // A unicast reachability probe may lack the option: then the reply goes to the frame's source.
    const senderMac =
      findLinkLayerAddress(view, PACKET, ND_OPTION.solicitation) ?? ETHERNET_OFFSET.source
    const badSender = validateSender(bytes, senderMac, iface)
    if (badSender) return badSender
    // Duplicate address detection: the reply goes to all nodes, and always overrides.
    const isDad = isUnspecifiedAt(view, PACKET + ND_OFFSET.source)
    const override = isDad || !vip.releasing
    const reply = this.#advertisement
    if (isDad) {
      copyMac(this.#allNodesMac, 0, reply, ETHERNET_OFFSET.destination)
      copyIpv6(this.#allNodes, 0, reply, PACKET + ND_OFFSET.destination)
    } else {
      copyMac(bytes, senderMac, reply, ETHERNET_OFFSET.destination)
      copyIpv6(bytes, PACKET + ND_OFFSET.source, reply, PACKET + ND_OFFSET.destination)
    }
    copyMac(iface.mac, 0, reply, ETHERNET_OFFSET.source)
    // The source is the VIP itself, as kernels do it: ndisc6, for one, accepts no other.
    copyIpv6(bytes, PACKET + ND_OFFSET.target, reply, PACKET + ND_OFFSET.source)
    reply[PACKET + ND_OFFSET.flags] =
      (isDad ? 0 : ND_FLAG.solicited) | (override ? ND_FLAG.override : 0)
    copyIpv6(bytes, PACKET + ND_OFFSET.target, reply, PACKET + ND_OFFSET.target)
    copyMac(iface.mac, 0, reply, PACKET + ND_OFFSET.options + 2)
    const replyView = this.#advertisementView
    replyView.setUint16(PACKET + ND_OFFSET.checksum, 0)
    const checksum = computeChecksum(replyView, PACKET, reply.length)
    replyView.setUint16(PACKET + ND_OFFSET.checksum, checksum)
    this.#requestKind = isDad ? 'dadProbe' : 'solicitation'
    this.#reply = reply
    this.#vip = vip
    return undefined
  }
}

/** A reply to a multicast sender would reach many hosts, one to our own MAC this node. */
function validateSender(
  bytes: Uint8Array,
  offset: number,
  { mac }: AnnouncingInterface,
): 'senderMulticast' | 'senderIsSelf' | undefined {
  if (isMulticastMacAt(bytes, offset)) return 'senderMulticast'
  return isMacAt(bytes, offset, mac) ? 'senderIsSelf' : undefined
}

function copyIpv6(from: Uint8Array, fromOffset: number, to: Uint8Array, toOffset: number): void {
  for (let i = 0; i < 16; i++) to[toOffset + i] = from[fromOffset + i] ?? 0
}
