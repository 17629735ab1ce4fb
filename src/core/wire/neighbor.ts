/** Asks rtnetlink(7) for one entry of the kernel's neighbor table. Numbers are in host byte order: little-endian. */
import { ipToBytes } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import { toDataView } from './ethernet.ts'
import { AF, HEADER_LENGTH, encodeRequest } from './netlink.ts'

/** `struct ndmsg`. */
const NEIGHBOR_LENGTH = 12
const STATE_AT = HEADER_LENGTH + 8
/** linux/rtnetlink.h */
const TYPE = { newNeighbor: 28, getNeighbor: 30 } as const
const NUD_INCOMPLETE = 1
const NUD_STALE = 4
const NUD_FAILED = 0x20
const NUD_PERMANENT = 0x80
/** Reachable, delay, probe, noarp or permanent. */
const NUD_VALID = 0xda

export function encodeNeighborRequest(ip: Ip, ifindex: number): Uint8Array {
  const struct = new Uint8Array(NEIGHBOR_LENGTH)
  struct[0] = AF[ip.family]
  toDataView(struct).setInt32(4, ifindex, true)
  return encodeRequest(TYPE.getNeighbor, 0, struct, [ipToBytes(ip)])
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
