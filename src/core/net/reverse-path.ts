/** Whether the kernel drops the IPv4 packets of clients on an interface (net/ipv4/fib_frontend.c, __fib_validate_source). */
import { rangeContains } from './ip-range.ts'
import type { Ip } from './ip.ts'
import { findInterfaceTo } from './route-table.ts'
import type { Route } from './route-table.ts'

export interface FilteringInterface {
  readonly name: string
  readonly rpFilter: number
  /** The IPv4 addresses of the interface. */
  readonly addresses: readonly Ip[]
}

/** Returns the interface on which the kernel expects the clients of a VIP. Undefined: this one may be right. */
export type FindBetter = (vip: Ip, requester?: Ip) => string | undefined

export const STRICT = 1

/** Returns the `rp_filter` that applies to an interface: the higher one of its own and that of `all`. */
export function readRpFilter(name: string, readFile: (path: string) => string): number {
  const read = (scope: string) => Number(readFile(`/proc/sys/net/ipv4/conf/${scope}/rp_filter`))
  return Math.max(read('all'), read(name))
}

/** `routes`: of the main table. Returns undefined if the interface may accept clients from anywhere. */
export function judgeReversePath(
  { name, rpFilter, addresses }: FilteringInterface,
  routes: readonly Route[],
): FindBetter | undefined {
  // Without an address, the loose mode is strict, too.
  if (rpFilter !== STRICT && !(rpFilter > 0 && addresses.length === 0)) return undefined
  // Of several routes to one network, the kernel uses the first.
  const used = routes
    .filter((route) => route.interface === name)
    .filter(
      (route) => routes.find((it) => it.first === route.first && it.last === route.last) === route,
    )
  // The request of a router does not show where its clients are.
  if (used.some((route) => route.gateway)) return undefined
  return (vip, requester) => {
    if (requester && findInterfaceTo(requester, routes) === name) return undefined
    const route = routes.find((it) => rangeContains(it, vip))
    // The clients of an address outside all subnets can be in the subnet of this interface.
    if (!route || (route.gateway && used.length > 0)) return undefined
    return route.interface === name ? undefined : route.interface
  }
}
