/** Routes by prefix. Several Services can share one, by a shared address or by aggregation. */
import { sortCommunities } from '../wire/bgp/attributes.ts'
import type { IpPrefix } from '../wire/bgp/prefix.ts'
import type { Route } from './route.ts'

/** By prefix, as `prefixKey` writes it. */
export type RouteTable = ReadonlyMap<string, Route>

export const prefixKey = ({ prefix, length }: IpPrefix): string =>
  `${prefix.family}/${prefix.value}/${length}`

/**
 * Merges routes with the same prefix as MetalLB does (internal/bgp/native): all communities, and the
 * localPref and asPathPrepend of the first. Endpoints are added up. A leaving route does not matter beside one that stays.
 */
export function toRouteTable(routes: readonly Route[]): RouteTable {
  const table = new Map<string, Route>()
  for (const route of routes) {
    const key = prefixKey(route)
    const other = table.get(key)
    table.set(key, other ? merge(other, route) : route)
  }
  return table
}

function merge(a: Route, b: Route): Route {
  if (a.isLeaving !== b.isLeaving) return a.isLeaving ? b : a
  const endpointCount = (a.endpointCount ?? 0) + (b.endpointCount ?? 0)
  return {
    ...a,
    ...sortCommunities(
      [...a.communities, ...b.communities],
      [...a.largeCommunities, ...b.largeCommunities],
    ),
    ...(endpointCount > 0 && { endpointCount }),
  }
}
