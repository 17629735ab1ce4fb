/** Classic BPF programs (linux/filter.h) that select the packets of a socket. */
import { ARP_REPLY, ARP_REQUEST } from '../../core/wire/arp.ts'
import { ETHERTYPE } from '../../core/wire/ethernet.ts'
import { ICMPV6, ND_TYPE } from '../../core/wire/ndp.ts'

/** Accepts a packet if it meets all conditions of one of the lists. */
export type Program = readonly (readonly Condition[])[]

/** Code, jump if true, jump if false, value. Jumps are relative to the next instruction. */
type Instruction = readonly [code: number, jt: number, jf: number, k: number]

const LOAD = { byte: 0x30, half: 0x28, word: 0x20 } as const
/** `<` is `>=` with the jumps swapped. `&`: one of these bits is set. */
const JUMP = { '==': 0x15, '>': 0x25, '>=': 0x35, '<': 0x35, '&': 0x45 } as const
const RETURN = 0x06

/** Compares 1, 2 or 4 bytes of the packet with a value. */
export type Condition = readonly [
  size: keyof typeof LOAD,
  offset: number,
  comparison: keyof typeof JUMP,
  value: number,
]

/** SKF_NET_OFF: offsets from here on are those in the IP header. */
export const IP_HEADER = 0xfff0_0000

/** SKF_AD_OFF + SKF_AD_PKTTYPE: packet type (linux/if_packet.h) instead of a byte of the frame. */
const PACKET_TYPE = 0xffff_f004
export const PACKET_HOST = 0
const PACKET_BROADCAST = 1
const PACKET_MULTICAST = 2

/** Offsets in the frame: ARP operation; next header of IPv6; ICMPv6 type without extension headers. */
const ARP_OPERATION = 20
const NEXT_HEADER = 20
const ICMPV6_TYPE = 54

/** Slots of the receive ring. 4096 are enough for 0.2 s of 20,000 requests per second. */
const REQUEST_SLOTS = 4096
const REPLY_SLOTS = 512

/** SKF_AD_OFF + SKF_AD_PROTOCOL. */
export const hasEtherType = (type: number): Condition => ['half', 0xffff_f000, '==', type]
export const isSentTo = (packetType: number): Condition => ['byte', PACKET_TYPE, '==', packetType]
const isArp = (operation: number): Condition => ['half', ARP_OPERATION, '==', operation]
const isIcmpv6 = (type: number): Condition[] => [
  ['byte', NEXT_HEADER, '==', ICMPV6],
  ['byte', ICMPV6_TYPE, '==', type],
]

export interface PacketFilter {
  readonly etherType: number
  readonly slots: number
  readonly program: Program
}

export const PACKET_FILTERS = {
  /** ARP requests, and broadcast replies (gratuitous ARP). */
  arpRequests: {
    etherType: ETHERTYPE.arp,
    slots: REQUEST_SLOTS,
    program: [[isArp(ARP_REQUEST)], [isArp(ARP_REPLY), isSentTo(PACKET_BROADCAST)]],
  },
  /** Neighbor solicitations, and multicast (unsolicited) advertisements. */
  solicitations: {
    etherType: ETHERTYPE.ipv6,
    slots: REQUEST_SLOTS,
    program: [
      isIcmpv6(ND_TYPE.solicitation),
      [...isIcmpv6(ND_TYPE.advertisement), isSentTo(PACKET_MULTICAST)],
    ],
  },
  /** ARP replies to this host; not broadcast, not sent by this host. */
  arpReplies: {
    etherType: ETHERTYPE.arp,
    slots: REPLY_SLOTS,
    program: [[isSentTo(PACKET_HOST), isArp(ARP_REPLY)]],
  },
  /** Neighbor advertisements to this host. */
  advertisements: {
    etherType: ETHERTYPE.ipv6,
    slots: REPLY_SLOTS,
    program: [[isSentTo(PACKET_HOST), ...isIcmpv6(ND_TYPE.advertisement)]],
  },
} as const satisfies Record<string, PacketFilter>

/** Encodes a program as an array of struct sock_filter. The socket gets `maxBytes` of each packet. */
export function encodeFilter(program: Program, maxBytes = 0xffff): Uint8Array {
  const instructions = program.flatMap((conditions): Instruction[] => [
    ...conditions.flatMap(([size, offset, comparison, value], i): Instruction[] => {
      // If false: past the other conditions and the return, to the next list.
      const skip = 2 * (conditions.length - i) - 1
      const [jt, jf] = comparison === '<' ? [skip, 0] : [0, skip]
      return [
        [LOAD[size], 0, 0, offset],
        [JUMP[comparison], jt, jf, value],
      ]
    }),
    [RETURN, 0, 0, maxBytes],
  ])
  instructions.push([RETURN, 0, 0, 0])
  const bytes = new Uint8Array(instructions.length * 8)
  const view = new DataView(bytes.buffer)
  for (const [i, [code, jt, jf, k]] of instructions.entries()) {
    view.setUint16(i * 8, code, true)
    view.setUint8(i * 8 + 2, jt)
    view.setUint8(i * 8 + 3, jf)
    view.setUint32(i * 8 + 4, k, true)
  }
  return bytes
}
