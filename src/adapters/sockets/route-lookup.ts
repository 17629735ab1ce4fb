/** Asks the kernel how it reaches an address. Sends no packet, and needs no privilege. */
import type { Ip } from '../../core/net/ip.ts'
import type { TracedRoute } from '../../core/trace/messages.ts'
import { decodeUnusualNeighbor, encodeNeighborRequest } from '../../core/wire/neighbor.ts'
import { decodeRoute, encodeRouteRequest } from '../../core/wire/route.ts'
import type { NextHop } from '../../core/wire/route.ts'
import { close, sendto } from './libc.ts'
import { netlinkAddress, openNetlink, receiveNetlink } from './netlink-socket.ts'

const MAX_REPLY_BYTES = 4096

/** Returns undefined if the kernel does not answer. */
export function lookUpRoute(
  ip: Ip,
): (NextHop & Pick<TracedRoute, 'neighbor'>) | 'none' | undefined {
  const fd = openNetlink(0)
  const query = (request: Uint8Array) => {
    const reply = new Uint8Array(MAX_REPLY_BYTES)
    // The kernel replies before this call returns.
    sendto(fd, request, netlinkAddress(0))
    return reply.subarray(0, Math.max(0, receiveNetlink(fd, reply)))
  }
  try {
    const route = decodeRoute(query(encodeRouteRequest(ip)))
    if (typeof route !== 'object') return route
    const neighbor = query(encodeNeighborRequest(route.gateway ?? ip, route.ifindex))
    return { ...route, neighbor: decodeUnusualNeighbor(neighbor) }
  } finally {
    close(fd)
  }
}
