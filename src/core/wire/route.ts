/** Asks rtnetlink(7) for the route to one address, as `ip route get` does. Numbers are in host byte order: little-endian. */
import { ipFromBytes, ipToBytes } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import { toDataView } from './ethernet.ts'
import { AF, HEADER_LENGTH, encodeRequest } from './netlink.ts'
import { decodeAttributes, readUint32 } from './rtnetlink.ts'

/** Length of `struct rtmsg`. */
const ROUTE_LENGTH = 12
const ATTRIBUTES_AT = HEADER_LENGTH + ROUTE_LENGTH
/** linux/rtnetlink.h */
const TYPE = { error: 2, newRoute: 24, getRoute: 26 } as const
const RTA = { interface: 4, gateway: 5, via: 18 } as const

export function encodeRouteRequest(ip: Ip): Uint8Array {
  const address = ipToBytes(ip)
  const struct = new Uint8Array(ROUTE_LENGTH)
  struct.set([AF[ip.family], address.length * 8])
  return encodeRequest(TYPE.getRoute, 0, struct, [address])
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
