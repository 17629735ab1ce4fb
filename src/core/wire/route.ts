/** Asks rtnetlink(7) for the route to one address, as `ip route get` does. Numbers are in host byte order: little-endian. */
import { ipFromBytes, ipToBytes } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import { toDataView } from './ethernet.ts'
import { decodeAttributes, readUint32 } from './rtnetlink.ts'

const HEADER_LENGTH = 16
/** Behind `struct rtmsg`. */
const ATTRIBUTES_AT = HEADER_LENGTH + 12
/** linux/rtnetlink.h */
const TYPE = { error: 2, newRoute: 24, getRoute: 26 } as const
const RTA = { destination: 1, interface: 4, gateway: 5, via: 18 } as const
const NLM_F_REQUEST = 1
const AF = { 4: 2, 6: 10 } as const

export function encodeRouteRequest(ip: Ip): Uint8Array {
  const address = ipToBytes(ip)
  const bytes = new Uint8Array(ATTRIBUTES_AT + 4 + address.length)
  const view = toDataView(bytes)
  view.setUint32(0, bytes.length, true)
  view.setUint16(4, TYPE.getRoute, true)
  view.setUint16(6, NLM_F_REQUEST, true)
  bytes.set([AF[ip.family], address.length * 8], HEADER_LENGTH)
  view.setUint16(ATTRIBUTES_AT, 4 + address.length, true)
  view.setUint16(ATTRIBUTES_AT + 2, RTA.destination, true)
  bytes.set(address, ATTRIBUTES_AT + 4)
  return bytes
}

export interface NextHop {
  readonly ifindex: number
  readonly gateway: Ip | undefined
}

/** `none`: also for a route that discards packets. Returns undefined for all other bytes. */
export function decodeRoute(reply: Uint8Array): NextHop | 'none' | undefined {
  if (reply.length < ATTRIBUTES_AT) return undefined
  const type = toDataView(reply).getUint16(4, true)
  if (type === TYPE.error) return 'none'
  const attributes = decodeAttributes(reply.subarray(ATTRIBUTES_AT))
  if (type !== TYPE.newRoute || !attributes.ok) return undefined
  const ifindex = readUint32(attributes.value.get(RTA.interface))
  // A gateway of the other family follows the number of that family.
  const gateway = attributes.value.get(RTA.gateway) ?? attributes.value.get(RTA.via)?.subarray(2)
  return ifindex === undefined ? undefined : { ifindex, gateway: gateway && ipFromBytes(gateway) }
}
