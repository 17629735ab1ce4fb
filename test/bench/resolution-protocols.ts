/** Requests for the MAC address of an IP address, and the replies: ARP, and neighbor discovery for IPv6. */
import { PACKET_FILTERS } from '../../src/adapters/sockets/packet-filters.ts'
import type { PacketFilter } from '../../src/adapters/sockets/packet-filters.ts'
import type { Ip } from '../../src/core/net/ip.ts'
import { BROADCAST_MAC } from '../../src/core/net/mac.ts'
import type { Mac } from '../../src/core/net/mac.ts'
import { encodeArp } from '../../src/core/wire/arp.ts'
import { ETHERTYPE } from '../../src/core/wire/ethernet.ts'
import type { EthernetFrame } from '../../src/core/wire/ethernet.ts'
import { encodeSolicitation } from '../../src/core/wire/ndp.ts'
import { decodeArp, decodeNeighbor } from '../fakes/frames.ts'

export interface ResolutionReply {
  /** MAC address of `senderIp`. */
  readonly senderMac: Mac
  readonly senderIp: Ip
  readonly targetMac: Mac
  readonly targetIp: Ip
}

export interface ResolutionProtocol {
  readonly etherType: number
  readonly program: PacketFilter['program']
  /** Encodes the frame of a request for `ip` to all hosts. */
  encodeRequest(ip: Ip, senderIp: Ip, senderMac: Mac): Uint8Array
  decodeReply(frame: EthernetFrame): ResolutionReply | undefined
}

/** Without the first condition, which selects frames to the MAC address of the interface. */
const anyMac = ({ program }: PacketFilter): PacketFilter['program'] =>
  program.map((conditions) => conditions.slice(1))

export const RESOLUTION_PROTOCOLS: Readonly<Record<Ip['family'], ResolutionProtocol>> = {
  4: {
    etherType: ETHERTYPE.arp,
    program: anyMac(PACKET_FILTERS.arpReplies),
    encodeRequest: (targetIp, senderIp, senderMac) => {
      const target = { targetMac: new Uint8Array(6), targetIp }
      return encodeArp({ operation: 'request', senderMac, senderIp, ...target }, BROADCAST_MAC)
    },
    decodeReply: ({ payload }) => {
      const packet = decodeArp(payload)
      return packet.ok && packet.value.operation === 'reply' ? packet.value : undefined
    },
  },
  6: {
    etherType: ETHERTYPE.ipv6,
    program: anyMac(PACKET_FILTERS.advertisements),
    encodeRequest: encodeSolicitation,
    decodeReply: ({ payload, source, destination }) => {
      const packet = decodeNeighbor(payload)
      if (!packet.ok || packet.value.kind !== 'advertisement') return undefined
      const { target, linkLayerAddress, destination: targetIp } = packet.value
      const senderMac = linkLayerAddress ?? source
      return { senderMac, senderIp: target, targetMac: destination, targetIp }
    },
  },
}
