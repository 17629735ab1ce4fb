/** Whether the kernel drops the IPv4 packets of clients on an interface (net/ipv4/fib_frontend.c, __fib_validate_source). */
import { rangeContains } from '../net/ip-range.ts'
import type { Ip } from '../net/ip.ts'
import { findInterfaceTo } from '../net/route-table.ts'
import type { Route } from '../net/route-table.ts'

export interface FilteringInterface {
  readonly name: string
  /** The higher one of `rp_filter` of the interface and of `all`. */
  readonly rpFilter: number
  /** Of IPv4. */
  readonly addresses: readonly Ip[]
}

/** Returns the interface on which the kernel expects the clients of a VIP. Undefined: this one may be right. */
export type FindBetter = (vip: Ip, requester?: Ip) => string | undefined

const STRICT = 1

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
  if (used.some((route) => route.hasGateway)) return undefined
  return (vip, requester) => {
    if (requester && findInterfaceTo(requester, routes) === name) return undefined
    const route = routes.find((it) => rangeContains(it, vip))
    // The clients of an address outside all subnets can be in the subnet of this interface.
    if (!route || (route.hasGateway && used.length > 0)) return undefined
    return route.interface === name ? undefined : route.interface
  }
}
