/**
 * Raw ICMPv6 socket for router solicitations and advertisements on one interface. Its user polls it: these messages are
 * rare, and Node.js waits only for TCP and UDP sockets.
 */
import { ipFromBytes } from '../../core/net/ip.ts'
import type { Ip } from '../../core/net/ip.ts'
import { ICMPV6 } from '../../core/wire/ndp.ts'
import {
  ROUTER_MESSAGES,
  decodeRouterMessage,
  encodeRouterMessage,
} from '../../core/wire/router-discovery.ts'
import type { RouterMessage } from '../../core/wire/router-discovery.ts'
import { attachFilter, close, recvfrom, sendto } from './libc.ts'
import {
  AF,
  IP_OPTIONS,
  MAX_TTL,
  SOCK,
  bindToDevice,
  encodeSockaddr,
  openSocket,
  setOption,
} from './open-socket.ts'
import { IP_HEADER, encodeFilter } from './packet-filters.ts'

const ICMP6_FILTER = 1
const IPV6_MULTICAST_HOPS = 18
const IPV6_MULTICAST_LOOP = 19
const MAX_MESSAGE_BYTES = 1500
const ADDRESS_BYTES = 28
const ADDRESS_OFFSET = 8
const HOP_LIMIT_OFFSET = 7

/** Accepts only packets that no router has forwarded (RFC 4861, section 6.1): hop limit 255. */
const FILTER = encodeFilter([[['byte', IP_HEADER + HOP_LIMIT_OFFSET, '==', MAX_TTL]]])

/** Returns a bit mask of all ICMPv6 types, in which a set bit blocks its type (RFC 3542, section 3.2). */
function blockOtherTypes(): Uint8Array {
  const mask = new Uint32Array(8).fill(0xffff_ffff)
  for (const { type } of Object.values(ROUTER_MESSAGES)) {
    mask[type >> 5] = (mask[type >> 5] ?? 0) & ~(1 << (type & 31))
  }
  return new Uint8Array(mask.buffer)
}

export interface ReceivedRouterMessage {
  readonly message: RouterMessage
  readonly source: Ip
}

export class RouterDiscoverySocket {
  readonly #fd: number
  readonly #buffer = new Uint8Array(MAX_MESSAGE_BYTES)
  readonly #address = new Uint8Array(ADDRESS_BYTES)

  private constructor(fd: number) {
    this.#fd = fd
  }

  /** Needs CAP_NET_RAW. Returns the negative errno, such as that of ENODEV without the interface. */
  static open(device: string): RouterDiscoverySocket | number {
    const { level, ttl } = IP_OPTIONS[6]
    const steps = [
      (fd: number) => attachFilter(fd, FILTER),
      setOption(ICMPV6, ICMP6_FILTER, blockOtherTypes()),
      bindToDevice(device),
      setOption(level, ttl, MAX_TTL),
      setOption(level, IPV6_MULTICAST_HOPS, MAX_TTL),
      setOption(level, IPV6_MULTICAST_LOOP, 0),
    ]
    const fd = openSocket(AF[6], SOCK.raw, steps, ICMPV6)
    return fd < 0 ? fd : new RouterDiscoverySocket(fd)
  }

  /** Returns the next message, or undefined if there is none. Skips malformed ones. */
  receive(): ReceivedRouterMessage | undefined {
    for (;;) {
      const length = recvfrom(this.#fd, this.#buffer, this.#address)
      if (length < 0) return undefined
      const message = decodeRouterMessage(this.#buffer.subarray(0, length))
      const source = ipFromBytes(this.#address.subarray(ADDRESS_OFFSET, ADDRESS_OFFSET + 16))
      if (message.ok && source) return { message: message.value, source }
    }
  }

  /** Returns false if the interface is down or no longer exists, or has no IPv6 address. `to`: default: all hosts. */
  send(message: RouterMessage, to: Ip = ROUTER_MESSAGES[message].destination): boolean {
    return sendto(this.#fd, encodeRouterMessage(message), encodeSockaddr(to)) >= 0
  }

  close(): void {
    close(this.#fd)
  }
}
