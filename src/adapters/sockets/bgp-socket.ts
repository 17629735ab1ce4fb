/**
 * TCP connection to a BGP peer. Options that Node cannot set (TCP MD5, TTL, device) are set on a socket of the
 * C library, which libuv then takes over.
 */
import { Socket } from 'node:net'
import { chooseNextHops } from '../../core/bgp/next-hops.ts'
import { deviceOf } from '../../core/bgp/peer-settings.ts'
import type { PeerSettings } from '../../core/bgp/peer-settings.ts'
import type { NextHops } from '../../core/bgp/session-effects.ts'
import { formatIp, parseIp } from '../../core/net/ip.ts'
import type { Ip } from '../../core/net/ip.ts'
import type { Link, LinkAddress, LinkTable } from '../../core/net/links.ts'
import { SOL_SOCKET, bind, errnoName } from './libc.ts'
import { LinkMonitor } from './netlink.ts'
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

/** `code`: name of the system error, such as `ECONNREFUSED`; undefined: the peer closed the connection. */
export interface BgpSocketEvents {
  connected(nextHops: NextHops): void
  connectFailed(code: string): void
  received(bytes: Uint8Array): void
  /** The kernel has accepted this number of bytes. */
  written(byteCount: number): void
  closed(code: string | undefined): void
}

/** Time in which a closed connection is still read: unread bytes would reset it and destroy the last message. */
const LINGER_MS = 1000

export class BgpSocket {
  readonly #socket: Socket
  readonly #settings: PeerSettings
  #events: BgpSocketEvents | undefined
  #isConnected = false
  #nextHops: NextHops = { 4: undefined, 6: undefined }

  /** Starts to connect. */
  constructor(settings: PeerSettings, events: BgpSocketEvents) {
    this.#events = events
    this.#settings = settings
    const fd = openConnection(settings)
    const { address, port } = settings
    // Without a zone, libuv takes the first interface that has a link-local address.
    const zone = settings.interface === undefined ? '' : `%${settings.interface}`
    // Connects at once: libuv would otherwise begin to read, and fail with ENOTCONN.
    this.#socket =
      fd >= 0
        ? new Socket({ fd, readable: true, writable: true }).connect(port, formatIp(address) + zone)
        : new Socket().destroy(Object.assign(new Error(), { code: errnoName(-fd) }))
    this.#listen()
  }

  /** Next hops, from the addresses that the interface of the connection has now. */
  nextHops(): NextHops {
    // Empty once the connection is closed.
    const local = parseIp(this.#socket.localAddress?.replace(/%.*$/, '') ?? '')
    if (!local) return this.#nextHops
    const addresses = readAddresses(this.#settings)
    this.#nextHops = chooseNextHops(local, addresses, this.#nextHops)
    return this.#nextHops
  }

  send(bytes: Uint8Array): void {
    this.#socket.write(bytes, (error) => {
      if (!error) this.#events?.written(bytes.length)
    })
  }

  /** Closes the connection after all bytes are written, or gives up connecting. Reports no more events. */
  close(): void {
    this.#events = undefined
    if (!this.#isConnected || this.#socket.destroyed) return void this.#socket.destroy()
    this.#socket.end()
    const timer = setTimeout(() => this.#socket.destroy(), LINGER_MS)
    this.#socket.on('close', () => clearTimeout(timer))
  }

  /** Calls `done` when the connection no longer exists. */
  onceGone(done: () => void): void {
    if (this.#socket.closed) done()
    else this.#socket.once('close', done)
  }

  #listen(): void {
    let code: string | undefined
    this.#socket
      .on('connect', () => {
        this.#isConnected = true
        this.#events?.connected(this.nextHops())
      })
      .on('data', (bytes: Buffer) => this.#events?.received(bytes))
      // Unsent bytes must not delay the report.
      .on('end', () => this.#events && this.#socket.destroy())
      .on('error', (error: NodeJS.ErrnoException) => (code = error.code))
      .on('close', () => {
        if (this.#isConnected) this.#events?.closed(code)
        else this.#events?.connectFailed(code ?? 'ECONNABORTED')
      })
  }
}

/** Internetwork control, the precedence of routing protocols. */
export const TOS = 0xc0
const SO_RCVBUF = 8
const SO_KEEPALIVE = 9
/** Less than one read of libuv, 64 KiB: it reads again at once as long as a read is full. */
const RECEIVE_BUFFER_BYTES = 1 << 14
/**
 * A peer that accepts nothing for this long, and for two hold times, is lost (RFC 9687). A busy router may read nothing for
 * a hold time, and still send keepalives.
 */
const SEND_HOLD_MS = 480_000
/** linux/tcp.h */
const TCP = {
  level: 6,
  noDelay: 1,
  keepIdle: 4,
  keepInterval: 5,
  md5Signature: 14,
  userTimeout: 18,
  maxRetransmissionMs: 44,
} as const

/** Returns a file descriptor, or the negative errno. */
function openConnection(settings: PeerSettings): number {
  const { address, sourceAddress, password, ttlSecurity, holdTimeMs } = settings
  const ip = IP_OPTIONS[address.family]
  const steps = [
    // Packets with a lower TTL than 255 fail at routers with TTL security.
    setOption(ip.level, ip.ttl, MAX_TTL),
    setOption(ip.level, ip.tos, TOS),
    setOption(TCP.level, TCP.noDelay, 1),
    // A router that sends its whole table must not delay the keepalives to others.
    setOption(SOL_SOCKET, SO_RCVBUF, RECEIVE_BUFFER_BYTES),
    setOption(TCP.level, TCP.userTimeout, Math.max(SEND_HOLD_MS, 2 * holdTimeMs)),
    bindToDevice(deviceOf(settings)),
  ]
  if (ttlSecurity) steps.push(setOption(ip.level, ip.minTtl, MAX_TTL))
  if (holdTimeMs > 0) {
    const retransmit = setOption(TCP.level, TCP.maxRetransmissionMs, 1000)
    steps.push(
      // A router that lost power answers the first packet after its return by a reset: one packet each second.
      setOption(SOL_SOCKET, SO_KEEPALIVE, 1),
      setOption(TCP.level, TCP.keepIdle, 1),
      setOption(TCP.level, TCP.keepInterval, 1),
      // The same for packets that it has not acknowledged. Before Linux 6.15, the time between them doubles.
      (fd) => Math.max(0, retransmit(fd)),
    )
  }
  if (password !== undefined) {
    steps.push(setOption(TCP.level, TCP.md5Signature, md5Key(address, password)))
  }
  if (sourceAddress) steps.push((fd) => bind(fd, encodeSockaddr(sourceAddress)))
  return openSocket(AF[address.family], SOCK.stream, steps)
}

const MD5_KEY_OFFSET = 136
const MAX_PASSWORD_BYTES = 80

/** Encodes a struct tcp_md5sig. A key that is too long gives a length that the kernel refuses with EINVAL. */
function md5Key(peer: Ip, password: string): Uint8Array {
  const key = Buffer.from(password)
  const bytes = new Uint8Array(MD5_KEY_OFFSET + MAX_PASSWORD_BYTES)
  bytes.set(encodeSockaddr(peer))
  new DataView(bytes.buffer).setUint16(130, key.length, true)
  bytes.set(key.subarray(0, MAX_PASSWORD_BYTES), MD5_KEY_OFFSET)
  return bytes
}

let links: LinkMonitor | undefined
/**
 * Returns the addresses of this node that a session can use, in the network namespace of this thread. Several interfaces
 * can have the same link-local address, and several VRFs the same addresses.
 */
export function readAddresses({
  interface: name,
  vrf,
}: Pick<PeerSettings, 'interface' | 'vrf'>): readonly LinkAddress[] {
  const { links: all, addresses } = readLinks()
  const device = name ?? vrf
  if (device === undefined) return addresses
  const link = findLink(device)
  const inVrf = all.filter(({ master }) => name === undefined && master === link?.index)
  const indexes = new Set([link, ...inVrf].map((it) => it?.index))
  return addresses.filter(({ index }) => indexes.has(index))
}

export const findLink = (device: string): Link | undefined =>
  [...readLinks().links].find(({ name }) => name === device)

function readLinks(): LinkTable {
  if (links) links.update()
  else links = new LinkMonitor()
  return links.table
}
