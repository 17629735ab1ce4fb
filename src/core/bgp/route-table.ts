/** Routes by prefix. Several Services can share one, by a shared address or by aggregation. */
import { sortCommunities } from '../wire/bgp/attributes.ts'
import type { IpPrefix } from '../wire/bgp/prefix.ts'
import type { Route } from './route.ts'

/** By prefix, as `prefixKey` writes it. */
export type RouteTable = ReadonlyMap<string, Route>

/** By name of the BGPPeer. */
export type PeerRoutes = ReadonlyMap<string, RouteTable>

/**
 * The changed prefixes of each peer; undefined withdraws one. A missing peer loses all routes. PeerRoutes are the
 * changes for a receiver that has no routes yet.
 */
export type PeerRouteChanges = ReadonlyMap<string, ReadonlyMap<string, Route | undefined>>

export const prefixKey = ({ prefix, length }: IpPrefix): string =>
  `${prefix.family}/${prefix.value}/${length}`

/** Returns the tables of the peers in `changes`. It changes those of `tables` in place. */
export function applyRouteChanges(
  tables: ReadonlyMap<string, Map<string, Route>> | undefined,
  changes: PeerRouteChanges,
): Map<string, Map<string, Route>> {
  const result = new Map<string, Map<string, Route>>()
  for (const [peer, changed] of changes) {
    const table = tables?.get(peer) ?? new Map<string, Route>()
    for (const [key, route] of changed) {
      if (route) table.set(key, route)
      else table.delete(key)
    }
    result.set(peer, table)
  }
  return result
}

/**
 * Merges routes with the same prefix as MetalLB does (internal/bgp/native): all communities, and the
 * localPref and asPathPrepend of the first. Endpoints are added up. A leaving route does not matter beside one that stays.
 */
export function mergeRoutes(a: Route | undefined, b: Route): Route {
  if (!a) return b
  if (a.isLeaving !== b.isLeaving) return a.isLeaving ? b : a
  // Thousands of Services can share a prefix, and most add nothing.
  const merged = hasCommunitiesOf(a, b)
    ? a
    : {
        ...a,
        ...sortCommunities(
          [...a.communities, ...b.communities],
          [...a.largeCommunities, ...b.largeCommunities],
        ),
      }
  if (!b.endpointCount) return merged
  return { ...merged, endpointCount: (a.endpointCount ?? 0) + b.endpointCount }
}

const hasCommunitiesOf = (a: Route, b: Route): boolean =>
  b.communities.every((it) => a.communities.includes(it)) &&
  b.largeCommunities.every((it) =>
    a.largeCommunities.some((own) => own.every((part, i) => part === it[i])),
  )
