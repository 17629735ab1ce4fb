/** Asks rtnetlink(7) for one entry of the kernel's neighbor table. Numbers are in host byte order: little-endian. */
import { ipToBytes } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import { toDataView } from './ethernet.ts'

const HEADER_LENGTH = 16
/** `struct ndmsg`. */
const NEIGHBOR_LENGTH = 12
const STATE_AT = HEADER_LENGTH + 8
const ATTRIBUTE_HEADER_LENGTH = 4
/** linux/rtnetlink.h */
const TYPE = { newNeighbor: 28, getNeighbor: 30 } as const
const NLM_F_REQUEST = 1
const NDA_DST = 1
const AF = { 4: 2, 6: 10 } as const
const NUD_INCOMPLETE = 1
const NUD_STALE = 4
const NUD_FAILED = 0x20
const NUD_PERMANENT = 0x80
/** Reachable, delay, probe, noarp or permanent. */
const NUD_VALID = 0xda

export function encodeNeighborRequest(ip: Ip, ifindex: number): Uint8Array {
  const address = ipToBytes(ip)
  const at = HEADER_LENGTH + NEIGHBOR_LENGTH
  const bytes = new Uint8Array(at + ATTRIBUTE_HEADER_LENGTH + address.length)
  const view = toDataView(bytes)
  view.setUint32(0, bytes.length, true)
  view.setUint16(4, TYPE.getNeighbor, true)
  view.setUint16(6, NLM_F_REQUEST, true)
  view.setUint8(HEADER_LENGTH, AF[ip.family])
  view.setInt32(HEADER_LENGTH + 4, ifindex, true)
  view.setUint16(at, ATTRIBUTE_HEADER_LENGTH + address.length, true)
  view.setUint16(at + 2, NDA_DST, true)
  bytes.set(address, at + ATTRIBUTE_HEADER_LENGTH)
  return bytes
}

/** `incomplete`: the kernel waits for a reply of the neighbor; `valid`: it knows the MAC; `stale`: and has not used it lately. */
export type NeighborState = 'incomplete' | 'valid' | 'stale'

/** Returns undefined for a neighbor that has failed, and for all other bytes, such as an error. */
export function decodeNeighborState(reply: Uint8Array): NeighborState | undefined {
  const state = readState(reply)
  if (state === NUD_INCOMPLETE) return 'incomplete'
  if (state === NUD_STALE) return 'stale'
  return (state & NUD_VALID) === 0 ? undefined : 'valid'
}

/** `unresolved`: the kernel has asked for the MAC address, and has no reply. `static`: it never asks. */
export function decodeUnusualNeighbor(reply: Uint8Array): 'unresolved' | 'static' | undefined {
  const state = readState(reply)
  if (state === NUD_PERMANENT) return 'static'
  return state === NUD_INCOMPLETE || state === NUD_FAILED ? 'unresolved' : undefined
}

function readState(reply: Uint8Array): number {
  if (reply.length < HEADER_LENGTH + NEIGHBOR_LENGTH) return 0
  const view = toDataView(reply)
  return view.getUint16(4, true) === TYPE.newNeighbor ? view.getUint16(STATE_AT, true) : 0
}
