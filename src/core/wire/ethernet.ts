/** Ethernet II frames (IEEE 802.3 clause 3) without VLAN tag: the kernel removes it. */
import type { Mac } from '../net/mac.ts'

export const ETHERNET_OFFSET = { destination: 0, source: 6, type: 12, payload: 14 } as const
export const ETHERTYPE = { arp: 0x0806, ipv6: 0x86dd } as const
export const IP_ETHERTYPES = { 4: 0x0800, 6: ETHERTYPE.ipv6 } as const
export const MAC_LENGTH = 6

export interface EthernetFrame {
  readonly destination: Mac
  readonly source: Mac
  /** EtherType. */
  readonly type: number
  readonly payload: Uint8Array
}

/**
 * A received frame in a buffer that the next frame overwrites. Code that runs for each frame reads it in
 * place, so it allocates nothing.
 */
export interface FrameBuffer {
  readonly bytes: Uint8Array
  /** View of all `bytes`. */
  readonly view: DataView
  /** Length of the frame; `bytes` may be longer. */
  readonly length: number
}

/** Adds no padding: the driver pads frames shorter than 60 bytes. */
export function encodeEthernet(frame: EthernetFrame): Uint8Array {
  const bytes = new Uint8Array(ETHERNET_OFFSET.payload + frame.payload.length)
  bytes.set(frame.destination, ETHERNET_OFFSET.destination)
  bytes.set(frame.source, ETHERNET_OFFSET.source)
  toDataView(bytes).setUint16(ETHERNET_OFFSET.type, frame.type)
  bytes.set(frame.payload, ETHERNET_OFFSET.payload)
  return bytes
}

export function isMacAt(bytes: Uint8Array, offset: number, mac: Mac): boolean {
  for (let i = 0; i < MAC_LENGTH; i++) if (bytes[offset + i] !== mac[i]) return false
  return true
}

/** Returns whether the MAC at `offset` is a multicast or broadcast address. */
export const isMulticastMacAt = (bytes: Uint8Array, offset: number): boolean =>
  ((bytes[offset] ?? 0) & 1) === 1

export function copyMac(
  from: Uint8Array,
  fromOffset: number,
  to: Uint8Array,
  toOffset: number,
): void {
  for (let i = 0; i < MAC_LENGTH; i++) to[toOffset + i] = from[fromOffset + i] ?? 0
}

export const toDataView = (bytes: Uint8Array): DataView =>
  new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
