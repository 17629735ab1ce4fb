/**
 * Packet socket (packet(7)) for the BFD echo packets of one session. The kernel drops those that return to this node, because
 * their source is an address of its own: only such a socket gets them. Its user polls it, as Node.js waits only for TCP and
 * UDP sockets.
 */
import type { SeenEchoes } from '../../core/bfd/bfd-echo.ts'
import type { Ip } from '../../core/net/ip.ts'
import { sameIp } from '../../core/net/ip.ts'
import { ECHO_PORT, UDP, decodeUdp, encodeEcho } from '../../core/wire/bfd-echo.ts'
import { IP_ETHERTYPES, MAC_LENGTH } from '../../core/wire/ethernet.ts'
import { ETH_P_ALL, PACKET_OUTGOING, linkAddress } from './af-packet.ts'
import { PORT } from './bfd-socket.ts'
import { attachFilter, bind, close, recvfrom, sendto } from './libc.ts'
import { AF, SOCK, openSocket } from './open-socket.ts'
import { PACKET_HOST, encodeFilter, hasEtherType } from './packet-filters.ts'

/** struct sockaddr_ll. */
const ADDRESS = { bytes: 20, type: 10, macLength: 11, mac: 12 } as const
/** Headers without options, and the discriminator. */
const PACKET_BYTES = 64
/** One more: that of this node. */
const RETURNED_TTL = 254

const OFFSET = { protocol: 9, port: 22 } as const

/** UDP over IPv4 to the ports of echo and control packets. */
const FILTER = encodeFilter(
  [ECHO_PORT, PORT].map((port) => [
    hasEtherType(IP_ETHERTYPES[4]),
    ['byte', OFFSET.protocol, '==', UDP],
    ['half', OFFSET.port, '==', port],
  ]),
  PACKET_BYTES,
)

export interface EchoLink {
  /** Of the interface. */
  readonly index: number
  /** Address of this node there. */
  readonly local: Ip
  readonly peer: Ip
}

export class BfdEchoSocket {
  readonly #fd: number
  readonly #link: EchoLink
  readonly #discriminator: number
  readonly #buffer = new Uint8Array(PACKET_BYTES)
  readonly #from = new Uint8Array(ADDRESS.bytes)
  /** Address of the peer on the link, as its control packets show it. */
  #to: Uint8Array | undefined

  private constructor(fd: number, link: EchoLink, discriminator: number) {
    this.#fd = fd
    this.#link = link
    this.#discriminator = discriminator
  }

  /** Needs CAP_NET_RAW. Returns the negative errno if there is no socket. */
  static open(link: EchoLink, discriminator: number): BfdEchoSocket | number {
    // Protocol 0 receives nothing until `bind`.
    const fd = openSocket(AF.packet, SOCK.datagram, [
      (fd) => attachFilter(fd, FILTER),
      (fd) => bind(fd, linkAddress(ETH_P_ALL, link.index)),
    ])
    return fd < 0 ? fd : new BfdEchoSocket(fd, link, discriminator)
  }

  /** From now on, `look` sees no returned packets of the peer. The kernel then copies no sent packets any more. */
  ignoreSent(): void {
    bind(this.#fd, linkAddress(IP_ETHERTYPES[4], this.#link.index))
  }

  /** Returns what has been on the link since the last call. */
  look(): SeenEchoes {
    const seen = { arrived: 0, returned: 0, own: 0 }
    const { local, peer } = this.#link
    for (;;) {
      const length = recvfrom(this.#fd, this.#buffer, this.#from)
      if (length < 0) return seen
      const packet = decodeUdp(this.#buffer.subarray(0, length))
      const type = this.#from[ADDRESS.type]
      if (!packet) continue
      const { source, destination, port, ttl, discriminator } = packet
      if (port === PORT) {
        if (type === PACKET_HOST && sameIp(source, peer)) this.#to = this.#from.slice()
      } else if (sameIp(destination, peer)) {
        if (type === PACKET_OUTGOING) seen.returned++
        else if (type === PACKET_HOST) seen.arrived++
      } else if (type === PACKET_HOST && sameIp(destination, local)) {
        if (ttl === RETURNED_TTL && discriminator === this.#discriminator) seen.own++
      }
    }
  }

  /** Returns false before the first control packet of the peer. */
  send(): boolean {
    if (!this.#to) return false
    const to = linkAddress(IP_ETHERTYPES[4], this.#link.index)
    to[ADDRESS.macLength] = MAC_LENGTH
    to.set(this.#to.subarray(ADDRESS.mac), ADDRESS.mac)
    return sendto(this.#fd, encodeEcho(this.#link.local, this.#discriminator), to) >= 0
  }

  close(): void {
    close(this.#fd)
  }
}
