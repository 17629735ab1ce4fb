/**
 * Half-open TCP connection: shows that a host answers at a port, without a connection for the server. After the SYN-ACK it
 * sends a reset instead of the ACK, as health checks of load balancers do, so the application never accepts anything.
 */
import type { Ip } from '../../core/net/ip.ts'
import { SOL_SOCKET, close, connect, getsockopt } from './libc.ts'
import { AF, SOCK, encodeSockaddr, openSocket, setOption } from './open-socket.ts'

const IPPROTO_TCP = 6
const TCP_INFO = 11
/** Offset of `tcpi_segs_in` in `struct tcp_info`, in words of 4 bytes. */
const SEGMENTS_IN = 35
/** 0: the kernel delays the first ACK by up to 200 ms. */
const TCP_QUICKACK = 12
const SO_ERROR = 4
const SO_LINGER = 13
const SO_MEMINFO = 55
/** `SK_MEMINFO_WMEM_ALLOC`: bytes of the packets that a socket has sent, and that are still in the kernel. */
const QUEUED_BYTES = 2
const ECONNREFUSED = 111
/** `struct linger`: `close` sends a reset. */
const RESET = new Uint8Array(Int32Array.of(1, 0).buffer)

export class HalfOpenConnection {
  readonly #fd: number

  /** Sends the SYN. */
  constructor(ip: Ip, port: number) {
    this.#fd = openSocket(AF[ip.family], SOCK.stream, [
      setOption(IPPROTO_TCP, TCP_QUICKACK, 0),
      setOption(SOL_SOCKET, SO_LINGER, RESET),
    ])
    connect(this.#fd, encodeSockaddr(ip, port))
  }

  /** True once the host has sent a SYN-ACK or a reset. ICMP errors do not count: firewalls send them, too. */
  isAnswered(): boolean {
    const info = new Uint32Array(SEGMENTS_IN + 1)
    return getsockopt(this.#fd, IPPROTO_TCP, TCP_INFO, info) >= 0 && info[SEGMENTS_IN] !== 0
  }

  /** True once the host has sent a reset. Call it once: the kernel reports the error only once. */
  isRefused(): boolean {
    const error = new Uint32Array(1)
    getsockopt(this.#fd, SOL_SOCKET, SO_ERROR, error)
    return error[0] === ECONNREFUSED && this.isAnswered()
  }

  /** True while the SYN is in a queue of this kernel, such as that of a neighbor whose MAC is not known yet. */
  isQueued(): boolean {
    const memory = new Uint32Array(QUEUED_BYTES + 1)
    return getsockopt(this.#fd, SOL_SOCKET, SO_MEMINFO, memory) >= 0 && memory[QUEUED_BYTES] !== 0
  }

  close(): void {
    if (this.#fd >= 0) close(this.#fd)
  }
}
