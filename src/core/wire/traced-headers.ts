/** Decodes the headers that a trace follows: IPv4 without options, or IPv6 without extension headers. */
import { formatIpBytes } from '../net/ip.ts'
import type { Family } from '../net/ip.ts'
import { ARP_REQUEST } from './arp.ts'
import { readBigEndian } from './bytes.ts'
import { ETHERTYPE } from './ethernet.ts'
import { ND_TYPE } from './ndp.ts'
import { IP_LAYOUT, TCP, TCP_FLAGS_AT } from './tcp-syn.ts'

export const IP_PROTOCOLS = { TCP, UDP: 17 } as const
export const TCP_FLAG = { fin: 0x01, syn: 0x02, reset: 0x04, ack: 0x10 } as const
/** `errors`: the types "destination unreachable" and "time exceeded". */
export const ICMP = {
  4: { protocol: 1, errors: [3, 11] },
  6: { protocol: 58, errors: [1, 3] },
} as const
/** Before the packet that an error quotes, and before the target of neighbor discovery. */
export const ICMP_BYTES = 8
export const UDP_BYTES = 8
/** Offsets behind the Ethernet header. */
export const ARP_AT = { operation: 6, sender: 14, target: 24, end: 28 } as const

/** `ack`: any later packet of a TCP connection. */
export const PACKET_KINDS = [
  'neighborRequest',
  'neighborReply',
  'syn',
  'synAck',
  'ack',
  'fin',
  'reset',
  'datagram',
  'icmpError',
] as const
export type PacketKind = (typeof PACKET_KINDS)[number]

/**
 * A neighbor request goes to the address that it asks for, and the reply comes from it. An ICMP error has the addresses and ports
 * of a reply to the packet that it quotes.
 */
export interface TracedHeaders {
  readonly kind: PacketKind
  readonly source: string
  readonly destination: string
  readonly sourcePort: number
  readonly destinationPort: number
  /** Survives address translation: the sequence number of a SYN; the length of a datagram with its IP ID or flow label. */
  readonly id?: number
}

const NO_PORTS = { sourcePort: 0, destinationPort: 0 }

/** `packet`: without the header of the link. Returns undefined for all other packets. */
export function decodeHeaders(etherType: number, packet: Uint8Array): TracedHeaders | undefined {
  if (etherType === ETHERTYPE.arp) return decodeArp(packet)
  const family = etherType === ETHERTYPE.ipv6 ? 6 : 4
  const ends = decodeEnds(family, packet)
  if (!ends) return undefined
  const protocol = packet[IP_LAYOUT[family].protocol]
  const body = packet.subarray(IP_LAYOUT[family].tcp)
  if (protocol === ICMP[family].protocol) return decodeIcmp(family, ends, body)
  if (protocol === IP_PROTOCOLS.UDP) {
    const label = family === 4 ? readBigEndian(packet, 4, 2) : readBigEndian(packet, 1, 3) & 0xfffff
    return { kind: 'datagram', ...ends, id: label * 0x1_0000 + readBigEndian(body, 4, 2) }
  }
  const flags = body[TCP_FLAGS_AT]
  if (protocol !== TCP || flags === undefined) return undefined
  if (flags & TCP_FLAG.reset) return { kind: 'reset', ...ends }
  if (!(flags & TCP_FLAG.syn)) return { kind: flags & TCP_FLAG.fin ? 'fin' : 'ack', ...ends }
  if (flags & TCP_FLAG.ack) return { kind: 'synAck', ...ends }
  return { kind: 'syn', ...ends, id: readBigEndian(body, 4, 4) }
}

type Ends = Omit<TracedHeaders, 'kind' | 'id'>

function decodeEnds(family: Family, packet: Uint8Array): Ends | undefined {
  const { source, destination, tcp } = IP_LAYOUT[family]
  if (packet.length < tcp + UDP_BYTES) return undefined
  const [first = 0] = packet
  // Only the first fragment has ports.
  const hasPorts =
    family === 4 ? first === 0x45 && (readBigEndian(packet, 6, 2) & 0x1fff) === 0 : first >> 4 === 6
  if (!hasPorts) return undefined
  return {
    source: formatIpBytes(packet.subarray(source, destination)),
    destination: formatIpBytes(packet.subarray(destination, tcp)),
    sourcePort: readBigEndian(packet, tcp, 2),
    destinationPort: readBigEndian(packet, tcp + 2, 2),
  }
}

function decodeArp(packet: Uint8Array): TracedHeaders | undefined {
  if (packet.length < ARP_AT.end) return undefined
  const isRequest = readBigEndian(packet, ARP_AT.operation, 2) === ARP_REQUEST
  return {
    kind: isRequest ? 'neighborRequest' : 'neighborReply',
    source: formatIpBytes(packet.subarray(ARP_AT.sender, ARP_AT.sender + 4)),
    destination: formatIpBytes(packet.subarray(ARP_AT.target, ARP_AT.end)),
    ...NO_PORTS,
  }
}

function decodeIcmp(family: Family, ends: Ends, body: Uint8Array): TracedHeaders | undefined {
  const [type] = body
  const rest = body.subarray(ICMP_BYTES)
  const quoted = ICMP[family].errors.some((it) => it === type) && decodeEnds(family, rest)
  if (quoted) {
    return {
      kind: 'icmpError',
      source: quoted.destination,
      destination: quoted.source,
      sourcePort: quoted.destinationPort,
      destinationPort: quoted.sourcePort,
    }
  }
  if (family === 4 || rest.length < 16) return undefined
  const target = formatIpBytes(rest.subarray(0, 16))
  if (type === ND_TYPE.solicitation) {
    return { kind: 'neighborRequest', ...ends, destination: target, ...NO_PORTS }
  }
  if (type !== ND_TYPE.advertisement) return undefined
  return { kind: 'neighborReply', ...ends, source: target, ...NO_PORTS }
}
