/** Decodes frames into objects that tests can compare. A speaker makes the same checks, and reads frames in place. */
import type { Decoded } from '../../src/core/decoded.ts'
import { decoded, drop } from '../../src/core/decoded.ts'
import type { Ip } from '../../src/core/net/ip.ts'
import { ARP_OFFSET, ARP_REQUEST, validateArp } from '../../src/core/wire/arp.ts'
import type { ArpDropReason, ArpPacket } from '../../src/core/wire/arp.ts'
import { ETHERNET_OFFSET, toDataView } from '../../src/core/wire/ethernet.ts'
import type { EthernetFrame, FrameBuffer } from '../../src/core/wire/ethernet.ts'
import {
  ND_FLAG,
  ND_OFFSET,
  ND_OPTION,
  ND_TYPE,
  findLinkLayerAddress,
  readIpv6,
  validateNeighbor,
} from '../../src/core/wire/ndp.ts'
import type { NeighborDropReason, NeighborMessage } from '../../src/core/wire/ndp.ts'

export const toFrameBuffer = (bytes: Uint8Array): FrameBuffer => ({
  bytes,
  view: toDataView(bytes),
  length: bytes.length,
})

/** The payload is a view, not a copy. It may end in padding up to the minimum frame size. */
export function decodeEthernet(frame: Uint8Array): Decoded<EthernetFrame, 'ethernetTruncated'> {
  if (frame.length < ETHERNET_OFFSET.payload) return drop('ethernetTruncated')
  return decoded({
    destination: frame.subarray(ETHERNET_OFFSET.destination, ETHERNET_OFFSET.source),
    source: frame.subarray(ETHERNET_OFFSET.source, ETHERNET_OFFSET.type),
    type: toDataView(frame).getUint16(ETHERNET_OFFSET.type),
    payload: frame.subarray(ETHERNET_OFFSET.payload),
  })
}

/** Decodes the payload of an Ethernet frame. */
export function decodeArp(payload: Uint8Array): Decoded<ArpPacket, ArpDropReason> {
  const view = toDataView(payload)
  const reason = validateArp(view, 0, payload.length)
  if (reason) return drop(reason)
  const mac = (offset: number) => payload.subarray(offset, offset + 6)
  const ip = (offset: number): Ip => ({ family: 4, value: BigInt(view.getUint32(offset)) })
  return decoded({
    operation: view.getUint16(ARP_OFFSET.operation) === ARP_REQUEST ? 'request' : 'reply',
    senderMac: mac(ARP_OFFSET.senderMac),
    senderIp: ip(ARP_OFFSET.senderIp),
    targetMac: mac(ARP_OFFSET.targetMac),
    targetIp: ip(ARP_OFFSET.targetIp),
  })
}

/** Decodes the payload of an Ethernet frame. */
export function decodeNeighbor(payload: Uint8Array): Decoded<NeighborMessage, NeighborDropReason> {
  const view = toDataView(payload)
  const reason = validateNeighbor(view, 0, payload.length)
  if (reason) return drop(reason)
  const isSolicitation = view.getUint8(ND_OFFSET.type) === ND_TYPE.solicitation
  const kind = isSolicitation ? 'solicitation' : 'advertisement'
  const flags = isSolicitation ? 0 : view.getUint8(ND_OFFSET.flags)
  const mac = findLinkLayerAddress(view, 0, ND_OPTION[kind])
  return decoded({
    kind,
    source: readIpv6(view, ND_OFFSET.source),
    destination: readIpv6(view, ND_OFFSET.destination),
    target: readIpv6(view, ND_OFFSET.target),
    linkLayerAddress: mac === undefined ? undefined : payload.subarray(mac, mac + 6),
    solicited: (flags & ND_FLAG.solicited) !== 0,
    override: (flags & ND_FLAG.override) !== 0,
  })
}
