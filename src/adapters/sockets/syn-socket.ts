/** Packet socket (packet(7)) for the first packets of TCP connections that arrive on one interface. Its user polls it. */
import type { IpRange } from '../../core/net/ip-range.ts'
import type { Family } from '../../core/net/ip.ts'
import { IP_ETHERTYPES } from '../../core/wire/ethernet.ts'
import { IP_LAYOUT, SYN_FLAGS, TCP, TCP_FLAGS_AT, decodeSyn } from '../../core/wire/tcp-syn.ts'
import type { Syn } from '../../core/wire/tcp-syn.ts'
import { ETH_P_ALL, SOL_PACKET, linkAddress } from './af-packet.ts'
import { attachFilter, bind, close, ioctl, read } from './libc.ts'
import { AF, SOCK, openSocket, setOption } from './open-socket.ts'
import { PACKET_HOST, encodeFilter, hasEtherType, isSentTo } from './packet-filters.ts'
import type { Condition, Program } from './packet-filters.ts'

/** Linux 4.20. Without it, the kernel clones each packet that it sends. */
const PACKET_IGNORE_OUTGOING = 23
const SIOCGIFINDEX = 0x8933
/** struct ifreq. */
const REQUEST = { bytes: 40, index: 16 } as const
const PACKET_BYTES = 64
/** About as many as the default buffer of a socket holds. */
const MAX_PACKETS = 256

export interface SynSocket {
  /** Returns the packets since the last call; with many, only the first ones. */
  receive(): Syn[]
  close(): void
}

/** Leaves out the clients in the subnet `local`. Returns undefined if the kernel refuses. */
export function openSynSocket(
  name: string,
  family: Family,
  local: IpRange | undefined,
): SynSocket | undefined {
  const fd = openSocket(AF.packet, SOCK.datagram, [
    setOption(SOL_PACKET, PACKET_IGNORE_OUTGOING, 1),
    (fd) => attachFilter(fd, encodeFilter(toProgram(family, local), PACKET_BYTES)),
    (fd) => bindToInterface(fd, name),
  ])
  if (fd < 0) return undefined
  const buffer = new Uint8Array(PACKET_BYTES)
  return {
    receive() {
      const syns: Syn[] = []
      for (let i = 0; i < MAX_PACKETS; i++) {
        const length = read(fd, buffer)
        if (length < 0) break
        const syn = decodeSyn(buffer.subarray(0, length))
        if (syn) syns.push(syn)
      }
      return syns
    },
    close: () => void close(fd),
  }
}

function bindToInterface(fd: number, name: string): number {
  const request = Buffer.alloc(REQUEST.bytes)
  request.write(name, 0, REQUEST.index - 1)
  const result = ioctl(fd, SIOCGIFINDEX, request)
  // With one protocol, the socket would come after IP, and the kernel copy each packet for it.
  return result < 0 ? result : bind(fd, linkAddress(ETH_P_ALL, request.readInt32LE(REQUEST.index)))
}

function toProgram(family: Family, local: IpRange | undefined): Program {
  const { protocol, tcp } = IP_LAYOUT[family]
  return SYN_FLAGS.flatMap((flags) =>
    (local ? outsideOf(local) : [[]]).map((source): Condition[] => [
      ['byte', tcp + TCP_FLAGS_AT, '==', flags],
      ['byte', protocol, '==', TCP],
      hasEtherType(IP_ETHERTYPES[family]),
      isSentTo(PACKET_HOST),
      ...source,
    ]),
  )
}

/** Compares the source with the subnet, in IPv6 its first 64 bits. */
function outsideOf({ family, first, last }: IpRange): Program {
  return (family === 4 ? [0n] : [96n, 64n]).flatMap((shift, i): Program => {
    const at = IP_LAYOUT[family].source + 4 * i
    const word = (value: bigint) => Number((value >> shift) & 0xffff_ffffn)
    return [[['word', at, '<', word(first)]], [['word', at, '>', word(last)]]]
  })
}
