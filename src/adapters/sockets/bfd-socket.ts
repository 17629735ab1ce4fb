/**
 * UDP sockets for BFD (RFC 5881, RFC 5883). The kernel ignores the options for a minimum TTL on UDP sockets, so a
 * socket filter checks the TTL.
 */
import { createSocket } from 'node:dgram'
import type { Socket } from 'node:dgram'
import { ipFromBytes, ipToBytes, parseIp } from '../../core/net/ip.ts'
import type { Family, Ip } from '../../core/net/ip.ts'
import type { Random } from '../../core/random.ts'
import { readBigEndian } from '../../core/wire/bytes.ts'
import { TOS } from './bgp-socket.ts'
import {
  ERRNO,
  SOL_SOCKET,
  attachFilter,
  bind,
  close,
  connect,
  getsockname,
  sendto,
} from './libc.ts'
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
import type { Condition, Program } from './packet-filters.ts'

export const PORT = 3784
const MULTIHOP_PORT = 4784
export const bfdPort = (isMultihop: boolean): number => (isMultihop ? MULTIHOP_PORT : PORT)

export interface BfdPeer {
  readonly address: Ip
  /** Received packets with a lower TTL are ignored. */
  readonly minimumTtl: number
  /** See BfdSettings. */
  readonly isFormer?: true | undefined
}

const SO_REUSEADDR = 2
const IPV6_V6ONLY = 26
const ANY: Readonly<Record<Family, Ip>> = {
  4: { family: 4, value: 0n },
  6: { family: 6, value: 0n },
}

/** Other sockets get the port only if all that have it are shared. */
const share = (fd: number, isShared: boolean): number =>
  setOption(SOL_SOCKET, SO_REUSEADDR, Number(isShared))(fd)

/** `device`: where a packet from a link-local address arrived; otherwise ''. */
type OnPacket = (bytes: Uint8Array, from: Ip, device: string) => void

/** Receives the packets of all peers with the same family, VRF and port, or of one interface in a VRF. */
export class BfdReceiver {
  readonly #fd: number
  readonly #socket: Socket
  readonly #family: Family
  #isShared = false

  private constructor(fd: number, family: Family, onPacket: OnPacket) {
    this.#fd = fd
    this.#family = family
    this.#socket = createSocket(family === 4 ? 'udp4' : 'udp6')
    this.#socket.on('message', (bytes, { address }) => {
      const [ip = '', device = ''] = address.split('%')
      const from = parseIp(ip)
      if (from) onPacket(bytes, from, device)
    })
    // Nothing can be done, and the sessions notice that no packets arrive.
    this.#socket.on('error', () => undefined)
    this.#socket.bind({ fd })
  }

  /**
   * Returns the negative errno if another program uses the port, for example. `others`: receivers with the same family
   * and port, but another device. `local`: destination of the packets; default: all addresses of this node.
   */
  static open(
    family: Family,
    device: string | undefined,
    isMultihop: boolean,
    onPacket: OnPacket,
    others: readonly BfdReceiver[] = [],
    local: Ip = ANY[family],
  ): BfdReceiver | number {
    const bindPort = (fd: number) => {
      // Only for this moment: other programs must not get the port.
      for (const each of [fd, ...others.map((other) => other.#fd)]) share(each, others.length > 0)
      const result = bind(fd, encodeSockaddr(local, bfdPort(isMultihop)))
      share(fd, false)
      for (const other of others) share(other.#fd, other.#isShared)
      return result
    }
    const fd = openSocket(AF[family], SOCK.datagram, [
      ...(family === 6 ? [setOption(IP_OPTIONS[6].level, IPV6_V6ONLY, 1)] : []),
      bindToDevice(device),
      // Before the port is bound: no packet gets around the filter.
      (fd) => attachFilter(fd, encodeFilter([])),
      bindPort,
    ])
    return fd < 0 ? fd : new BfdReceiver(fd, family, onPacket)
  }

  /**
   * Accepts only packets of these peers. FRR opens the port only at its start, so it can take the port as long as no peer
   * has a BFDProfile.
   */
  setPeers(peers: readonly BfdPeer[]): void {
    attachFilter(this.#fd, encodeFilter(peerFilter(this.#family, peers)))
    this.#isShared = peers.every(({ isFormer }) => isFormer)
    share(this.#fd, this.#isShared)
  }

  close(): void {
    this.#socket.close()
  }
}

/** Returns the address of this node to which a peer on the interface sends. An interface can have several. */
export function findLocalAddress(peer: Ip, device: string): Ip | undefined {
  const fd = openSocket(AF[6], SOCK.datagram, [bindToDevice(device)])
  if (fd < 0) return undefined
  const local = encodeSockaddr(ANY[6])
  const isFound = connect(fd, encodeSockaddr(peer, PORT)) >= 0 && getsockname(fd, local) >= 0
  close(fd)
  return isFound ? ipFromBytes(local.subarray(8, 24)) : undefined
}

const OFFSETS = { 4: { source: 12, ttl: 8 }, 6: { source: 8, ttl: 7 } } as const

function peerFilter(family: Family, peers: readonly BfdPeer[]): Program {
  const { source, ttl } = OFFSETS[family]
  return peers.map(({ address, minimumTtl }) => {
    const bytes = ipToBytes(address)
    const isFromPeer = Array.from({ length: bytes.length / 4 }, (_, i): Condition => {
      return ['word', IP_HEADER + source + 4 * i, '==', readBigEndian(bytes, 4 * i, 4)]
    })
    return [...isFromPeer, ['byte', IP_HEADER + ttl, '>=', minimumTtl]]
  })
}

const FIRST_SOURCE_PORT = 49_152
const SOURCE_PORTS = 65_536 - FIRST_SOURCE_PORT
const MAX_ATTEMPTS = 100

export interface BfdSenderOptions {
  readonly address: Ip
  readonly sourceAddress?: Ip | undefined
  readonly device?: string | undefined
  readonly isMultihop: boolean
  readonly random: Random
}

/** Sends packets to one peer, each from another source port (RFC 5881, section 4). */
export class BfdSender {
  readonly fd: number
  readonly #to: Uint8Array

  private constructor(fd: number, to: Uint8Array) {
    this.fd = fd
    this.#to = to
  }

  /** Returns the negative errno, for example if `sourceAddress` does not exist. */
  static open({ address, sourceAddress, device, isMultihop, random }: BfdSenderOptions) {
    const { family } = address
    const { level, ttl, tos } = IP_OPTIONS[family]
    const bindAnyPort = (fd: number) => {
      let result: number = -ERRNO.EADDRINUSE
      for (let i = 0; i < MAX_ATTEMPTS && result === -ERRNO.EADDRINUSE; i++) {
        const port = FIRST_SOURCE_PORT + Math.floor(random() * SOURCE_PORTS)
        result = bind(fd, encodeSockaddr(sourceAddress ?? ANY[family], port))
      }
      return result
    }
    const fd = openSocket(AF[family], SOCK.datagram, [
      setOption(level, ttl, MAX_TTL),
      setOption(level, tos, TOS),
      bindToDevice(device),
      bindAnyPort,
    ])
    return fd < 0 ? fd : new BfdSender(fd, encodeSockaddr(address, bfdPort(isMultihop)))
  }

  /** A packet that the kernel refuses is lost, as on the link. */
  send(bytes: Uint8Array): void {
    sendto(this.fd, bytes, this.#to)
  }

  close(): void {
    close(this.fd)
  }
}
