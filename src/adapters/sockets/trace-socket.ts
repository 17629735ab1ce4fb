/** Packet socket (packet(7)) for one channel of a trace: all interfaces, both directions. Its user polls it. It sends nothing. */
import { formatMac } from '../../core/net/mac.ts'
import type { CapturedPacket } from '../../core/trace/packet-log.ts'
import { ETHERNET_OFFSET } from '../../core/wire/ethernet.ts'
import { decodeHeaders } from '../../core/wire/traced-headers.ts'
import { ETH_P_ALL, PACKET_STATISTICS, SOL_PACKET, linkAddress } from './af-packet.ts'
import { attachFilter, bind, close, getsockopt, must, recvfrom, setReceiveBuffer } from './libc.ts'
import { AF, SOCK, openSocket } from './open-socket.ts'

/** Offsets in struct sockaddr_ll. */
const FROM = { etherType: 2, ifindex: 4, linkType: 8, packetType: 10, bytes: 20 } as const
/** ARPHRD_ETHER and ARPHRD_LOOPBACK. Tunnels such as WireGuard and IPIP have no header. */
const ETHERNET_LINKS = [1, 772]
const DIRECTIONS: Readonly<Record<number, CapturedPacket['direction']>> = {
  3: 'otherHost',
  4: 'out',
}
const RECEIVE_BUFFER_BYTES = 1 << 20
/** Then the socket closes: a flood costs no more than this. */
export const MAX_PACKETS = 4000

export class TraceSocket {
  readonly #frame = new Uint8Array(128)
  readonly #from = Buffer.alloc(FROM.bytes)
  #fd: number | undefined
  #received = 0
  #isComplete = true

  /** Throws if the kernel refuses. */
  constructor(filter: Uint8Array) {
    const fd = openSocket(AF.packet, SOCK.raw, [
      (fd) => attachFilter(fd, filter),
      (fd) => bind(fd, linkAddress(ETH_P_ALL, 0)),
    ])
    this.#fd = must(fd, 'packet socket')
    setReceiveBuffer(fd, RECEIVE_BUFFER_BYTES)
  }

  /** Returns the packets since the last call. */
  *receive(): Generator<CapturedPacket> {
    while (this.#fd !== undefined) {
      const length = recvfrom(this.#fd, this.#frame, this.#from)
      if (length < 0) return
      const packet = this.#decode(this.#frame.subarray(0, length))
      if (packet) yield packet
      else this.#isComplete = false
      if (++this.#received < MAX_PACKETS) continue
      this.#isComplete = false
      this.close()
    }
  }

  /** `isComplete`: no packet was lost, unreadable or beyond the limit. */
  close(): { readonly isComplete: boolean } {
    if (this.#fd !== undefined) {
      const statistics = new Uint32Array(2)
      const result = getsockopt(this.#fd, SOL_PACKET, PACKET_STATISTICS, statistics)
      const [, drops] = statistics
      this.#isComplete &&= result >= 0 && drops === 0
      close(this.#fd)
      this.#fd = undefined
    }
    return { isComplete: this.#isComplete }
  }

  #decode(frame: Uint8Array): CapturedPacket | undefined {
    const from = this.#from
    const isEthernet = ETHERNET_LINKS.includes(from.readUInt16LE(FROM.linkType))
    const packet = frame.subarray(isEthernet ? ETHERNET_OFFSET.payload : 0)
    const headers = decodeHeaders(from.readUInt16BE(FROM.etherType), packet)
    const macAt = (at: number) => (isEthernet ? formatMac(frame.subarray(at, at + 6)) : '')
    return (
      headers && {
        ...headers,
        direction: DIRECTIONS[from.readUInt8(FROM.packetType)] ?? 'in',
        ifindex: from.readInt32LE(FROM.ifindex),
        sourceMac: macAt(ETHERNET_OFFSET.source),
        destinationMac: macAt(ETHERNET_OFFSET.destination),
      }
    )
  }
}
