/**
 * Packet socket for the Ethernet frames of all interfaces (packet(7)). The kernel writes frames into a ring
 * in shared memory (PACKET_RX_RING, TPACKET_V2), so checking for a frame and reading it need neither a system
 * call nor an allocation.
 */
import type { FrameBuffer } from '../../core/wire/ethernet.ts'
import {
  ERRNO,
  SOCK_CLOEXEC,
  SOL_SOCKET,
  attachFilter,
  bind,
  close,
  getsockopt,
  ioctl,
  mmap,
  must,
  sendto,
  setsockopt,
  socket,
} from './libc.ts'
import { AF, SOCK } from './open-socket.ts'
import { PACKET_FILTERS, encodeFilter } from './packet-filters.ts'

const SOCKADDR_LL_BYTES = 20
const PACKET_OTHERHOST = 3
export const PACKET_OUTGOING = 4
/** Selects all protocols, and also the packets that this node sends. */
export const ETH_P_ALL = 3
/** socket(7). */
const SIOCGSTAMPNS = 0x8907
const SO_ERROR = 4
/** packet(7), linux/if_packet.h. */
export const SOL_PACKET = 263
const PACKET_RX_RING = 5
export const PACKET_STATISTICS = 6
const PACKET_VERSION = 10
const TPACKET_V2 = 1

/** A slot contains the header, the address and the start of the frame; longer frames are truncated. */
const SLOT_BYTES = 256
const BLOCK_BYTES = 1 << 16
/** Offsets in a slot: struct tpacket2_hdr, then struct sockaddr_ll. */
const OFFSET = {
  status: 0,
  length: 4,
  capturedLength: 8,
  mac: 12,
  seconds: 16,
  nanoseconds: 20,
  ifindex: 36,
  packetType: 42,
} as const
const TP_STATUS_KERNEL = 0
const TP_STATUS_USER = 1

/** Interrupted by a signal, or an interface went down; the socket remains usable. */
const TRANSIENT_ERRORS: ReadonlySet<number> = new Set([0, ERRNO.EINTR, ERRNO.ENETDOWN, ERRNO.ENXIO])

/** Overwritten by the next `receive`. */
export interface ReceivedFrame extends FrameBuffer {
  readonly ifindex: number
  /** Sent by this node. */
  readonly outgoing: boolean
  /** The frame is for another host, or for a VLAN without an interface on this node. */
  readonly otherHost: boolean
  readonly truncated: boolean
  /** Time of arrival at this node, Unix time in ms. */
  readonly receivedAtMs: number
}

type Writable<T> = { -readonly [K in keyof T]: T[K] }

export class PacketSocket {
  readonly fd: number
  readonly #etherType: number
  readonly #slots: number
  readonly #unmap: () => void
  #ring: DataView
  #ringBytes: Uint8Array
  #statuses: Int32Array
  /** Next slot that the kernel fills. */
  #nextSlot = 0
  readonly #frame: Writable<ReceivedFrame>
  /** struct sockaddr_ll by interface. */
  readonly #addresses = new Map<number, Uint8Array>()

  /** Needs CAP_NET_RAW. Throws if the kernel refuses. */
  constructor(kind: keyof typeof PACKET_FILTERS) {
    const { etherType, program, slots } = PACKET_FILTERS[kind]
    this.#etherType = etherType
    this.#slots = slots
    // Protocol 0 receives nothing until `bind`, when filter and ring are in place.
    this.fd = must(socket(AF.packet, SOCK.raw | SOCK_CLOEXEC, 0), 'socket(AF_PACKET)')
    must(attachFilter(this.fd, encodeFilter(program)), 'SO_ATTACH_FILTER')
    must(setsockopt(this.fd, SOL_PACKET, PACKET_VERSION, uint32s(TPACKET_V2)), 'PACKET_VERSION')
    const blocks = (slots * SLOT_BYTES) / BLOCK_BYTES
    const request = uint32s(BLOCK_BYTES, blocks, SLOT_BYTES, slots)
    must(setsockopt(this.fd, SOL_PACKET, PACKET_RX_RING, request), 'PACKET_RX_RING')
    const mapping = mmap(this.fd, slots * SLOT_BYTES)
    const { memory } = mapping
    this.#unmap = () => mapping.unmap()
    this.#ring = new DataView(memory)
    this.#ringBytes = new Uint8Array(memory)
    this.#statuses = new Int32Array(memory)
    const bytes = new Uint8Array(SLOT_BYTES)
    this.#frame = {
      bytes,
      view: new DataView(bytes.buffer),
      length: 0,
      ifindex: 0,
      outgoing: false,
      otherHost: false,
      truncated: false,
      receivedAtMs: 0,
    }
    // Enables timestamps at the earliest point in the kernel.
    ioctl(this.fd, SIOCGSTAMPNS, new BigInt64Array(2))
    must(bind(this.fd, linkAddress(etherType, 0)), 'bind(AF_PACKET)')
  }

  /** Returns the next frame, or undefined if there is none. */
  receive(): ReceivedFrame | undefined {
    const slot = this.#nextSlot * SLOT_BYTES
    if ((Atomics.load(this.#statuses, slot >> 2) & TP_STATUS_USER) === 0) return undefined
    const ring = this.#ring
    const frame = this.#frame
    const length = Math.min(ring.getUint32(slot + OFFSET.capturedLength, true), SLOT_BYTES)
    const from = slot + ring.getUint16(slot + OFFSET.mac, true)
    for (let i = 0; i < length; i++) frame.bytes[i] = this.#ringBytes[from + i] ?? 0
    frame.length = length
    frame.truncated = ring.getUint32(slot + OFFSET.length, true) > length
    frame.ifindex = ring.getInt32(slot + OFFSET.ifindex, true)
    const type = ring.getUint8(slot + OFFSET.packetType)
    frame.outgoing = type === PACKET_OUTGOING
    frame.otherHost = type === PACKET_OTHERHOST
    const seconds = ring.getUint32(slot + OFFSET.seconds, true)
    frame.receivedAtMs = seconds * 1000 + ring.getUint32(slot + OFFSET.nanoseconds, true) / 1e6
    Atomics.store(this.#statuses, slot >> 2, TP_STATUS_KERNEL)
    this.#nextSlot = (this.#nextSlot + 1) % this.#slots
    return frame
  }

  /** Clears the pending error that poll(2) reports. Throws if the socket is unusable. */
  clearError(): void {
    const error = new Uint32Array(1)
    must(getsockopt(this.fd, SOL_SOCKET, SO_ERROR, error), 'SO_ERROR')
    if (!TRANSIENT_ERRORS.has(error[0] ?? 0)) must(-(error[0] ?? 0), 'AF_PACKET')
  }

  /** Returns the number of frames dropped since the last call because the ring was full. */
  takeDropCount(): number {
    const statistics = new Uint32Array(2)
    must(getsockopt(this.fd, SOL_PACKET, PACKET_STATISTICS, statistics), 'PACKET_STATISTICS')
    return statistics[1] ?? 0
  }

  /** Returns 0 or the errno: ENETDOWN, ENXIO, ENOBUFS… */
  send(ifindex: number, frame: Uint8Array): number {
    let address = this.#addresses.get(ifindex)
    if (!address) {
      address = linkAddress(this.#etherType, ifindex)
      this.#addresses.set(ifindex, address)
    }
    for (;;) {
      const result = sendto(this.fd, frame, address)
      if (result !== -ERRNO.EINTR) return result < 0 ? -result : 0
    }
  }

  close(): void {
    // Nothing may access the ring after munmap.
    this.#ring = new DataView(new ArrayBuffer(0))
    this.#ringBytes = new Uint8Array(0)
    this.#statuses = new Int32Array(1)
    this.#nextSlot = 0
    this.#unmap()
    close(this.fd)
  }
}

const uint32s = (...values: number[]): Uint8Array => new Uint8Array(Uint32Array.from(values).buffer)

/** Encodes a struct sockaddr_ll. To send a complete frame, only protocol and interface are needed. */
export function linkAddress(etherType: number, ifindex: number): Uint8Array {
  const address = new Uint8Array(SOCKADDR_LL_BYTES)
  const view = new DataView(address.buffer)
  view.setUint16(0, AF.packet, true)
  view.setUint16(2, etherType)
  view.setInt32(4, ifindex, true)
  return address
}
