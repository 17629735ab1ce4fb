/** ARP for IPv4 over Ethernet (RFC 826), with the probes and announcements of RFC 5227. */
import type { Ip } from '../net/ip.ts'
import { BROADCAST_MAC } from '../net/mac.ts'
import type { Mac } from '../net/mac.ts'
import { ETHERTYPE, encodeEthernet, toDataView } from './ethernet.ts'

export interface ArpPacket {
  readonly operation: 'request' | 'reply'
  readonly senderMac: Mac
  readonly senderIp: Ip
  readonly targetMac: Mac
  readonly targetIp: Ip
}

export type ArpDropReason = 'arpTruncated' | 'arpNotEthernetIpv4' | 'arpUnknownOperation'

/** Offsets from the start of the packet. */
export const ARP_OFFSET = {
  hardwareType: 0,
  protocolType: 2,
  addressLengths: 4,
  operation: 6,
  senderMac: 8,
  senderIp: 14,
  targetMac: 18,
  targetIp: 24,
  end: 28,
} as const

const HARDWARE_ETHERNET = 1
const PROTOCOL_IPV4 = 0x0800
/** 6 and 4 bytes. */
const ADDRESS_LENGTHS = 0x0604
export const ARP_REQUEST = 1
export const ARP_REPLY = 2

/** Checks the packet between `start` and `end`; returns undefined if it is valid. */
export function validateArp(view: DataView, start: number, end: number): ArpDropReason | undefined {
  if (end - start < ARP_OFFSET.end) return 'arpTruncated'
  if (
    view.getUint16(start + ARP_OFFSET.hardwareType) !== HARDWARE_ETHERNET ||
    view.getUint16(start + ARP_OFFSET.protocolType) !== PROTOCOL_IPV4 ||
    view.getUint16(start + ARP_OFFSET.addressLengths) !== ADDRESS_LENGTHS
  ) {
    return 'arpNotEthernetIpv4'
  }
  const operation = view.getUint16(start + ARP_OFFSET.operation)
  if (operation !== ARP_REQUEST && operation !== ARP_REPLY) return 'arpUnknownOperation'
  return undefined
}

/** Encodes an Ethernet frame from the packet's sender to `destination`. */
export function encodeArp(packet: ArpPacket, destination: Mac): Uint8Array {
  const payload = new Uint8Array(ARP_OFFSET.end)
  const view = toDataView(payload)
  view.setUint16(ARP_OFFSET.hardwareType, HARDWARE_ETHERNET)
  view.setUint16(ARP_OFFSET.protocolType, PROTOCOL_IPV4)
  view.setUint16(ARP_OFFSET.addressLengths, ADDRESS_LENGTHS)
  view.setUint16(ARP_OFFSET.operation, packet.operation === 'request' ? ARP_REQUEST : ARP_REPLY)
  payload.set(packet.senderMac, ARP_OFFSET.senderMac)
  view.setUint32(ARP_OFFSET.senderIp, Number(packet.senderIp.value))
  payload.set(packet.targetMac, ARP_OFFSET.targetMac)
  view.setUint32(ARP_OFFSET.targetIp, Number(packet.targetIp.value))
  return encodeEthernet({ destination, source: packet.senderMac, type: ETHERTYPE.arp, payload })
}

/** Encodes a broadcast request for the MAC of `targetIp`. */
export const encodeArpRequest = (targetIp: Ip, senderIp: Ip, senderMac: Mac): Uint8Array =>
  encodeArp(
    { operation: 'request', senderMac, senderIp, targetMac: new Uint8Array(6), targetIp },
    BROADCAST_MAC,
  )

/**
 * Encodes an ARP probe (RFC 5227 section 2.1.1): is another host using `ip`? It has no sender IP, so it
 * changes no ARP cache.
 */
export const encodeArpProbe = (ip: Ip, mac: Mac): Uint8Array =>
  encodeArpRequest(ip, { family: 4, value: 0n }, mac)

/** Encodes gratuitous ARP, with the target fields of MetalLB (internal/layer2/arp.go, gratuitous). */
export const encodeArpAnnouncement = (
  operation: ArpPacket['operation'],
  ip: Ip,
  mac: Mac,
): Uint8Array =>
  encodeArp(
    { operation, senderMac: mac, senderIp: ip, targetMac: BROADCAST_MAC, targetIp: ip },
    BROADCAST_MAC,
  )
