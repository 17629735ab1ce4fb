/** Asks the kernel how it reaches an address. Sends no packet, and needs no privilege. */
import type { Ip } from '../../core/net/ip.ts'
import type { TracedRoute } from '../../core/trace/messages.ts'
import { decodeUnusualNeighbor, encodeNeighborRequest } from '../../core/wire/neighbor.ts'
import { decodeRoute, encodeRouteRequest } from '../../core/wire/route.ts'
import type { NextHop } from '../../core/wire/route.ts'
import { askKernel, withNetlink } from './netlink-socket.ts'

/** Returns undefined if the kernel does not answer. */
export function lookUpRoute(
  ip: Ip,
): (NextHop & Pick<TracedRoute, 'neighbor'>) | 'none' | undefined {
  return withNetlink((fd) => {
    const route = decodeRoute(askKernel(fd, encodeRouteRequest(ip)))
    if (typeof route !== 'object') return route
    const neighbor = askKernel(fd, encodeNeighborRequest(route.gateway ?? ip, route.ifindex))
    return { ...route, neighbor: decodeUnusualNeighbor(neighbor) }
  })
}
