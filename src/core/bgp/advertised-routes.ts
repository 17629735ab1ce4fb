/** Routes to one address of a Service, as its BGPAdvertisements define them. */
import type { Pool } from '../config/model.ts'
import type { BgpAdvertisement } from '../config/parse/bgp-advertisement.ts'
import { haveCommonPeer } from '../config/parse/bgp-conflicts.ts'
import { ADDRESS_BITS, networkOf } from '../net/ip.ts'
import type { Family, Ip } from '../net/ip.ts'
import type { PeerSettings } from './peer-settings.ts'
import type { Route } from './route.ts'
import { prefixKey } from './route-table.ts'

/** FRR's default, and so that of MetalLB's default mode. */
export const DEFAULT_LOCAL_PREF = 100

export interface ServiceRoute {
  readonly route: Route
  /** Names of the BGPPeers. Empty: all. */
  readonly peers: readonly string[]
  /** Peers that get another route to the same prefix. */
  readonly except?: readonly string[]
}

/**
 * Returns the routes of all advertisements. `endpointCount`: sent as link bandwidth. `isServedEverywhere`: returns
 * false if a node that does not serve the address can announce the same prefixes. Then the address also gets its own
 * route, which routers prefer. A router that accepts no single addresses still has the prefixes.
 */
export function toRoutes(
  ip: Ip,
  advertisements: readonly BgpAdvertisement[],
  pool: Pool,
  endpointCount: number,
  isServedEverywhere: () => boolean,
): readonly ServiceRoute[] {
  const toRoute = (length: number, it: BgpAdvertisement): ServiceRoute => ({
    route: {
      prefix: networkOf(ip, length),
      length,
      localPref: localPrefOf(it),
      ...(it.spec.asPathPrepend && { asPathPrepend: it.spec.asPathPrepend }),
      communities: it.communities,
      largeCommunities: it.largeCommunities,
      ...(it.hasLinkBandwidth && { endpointCount }),
    },
    peers: it.spec.peers ?? [],
  })
  const bits = ADDRESS_BITS[ip.family]
  const isAggregated = (it: BgpAdvertisement) => lengthOf(it, ip.family, pool) < bits
  const routes = advertisements.map((it) => toRoute(lengthOf(it, ip.family, pool), it))
  const aggregated = advertisements.filter(isAggregated)
  const others = advertisements.filter((it) => !isAggregated(it))
  const haveAllOwnRoute = others.some(({ spec }) => !spec.peers?.length)
  if (aggregated.length === 0 || haveAllOwnRoute || isServedEverywhere()) return routes
  const except = others.flatMap(({ spec }) => spec.peers ?? [])
  return [...routes, ...aggregated.map((it) => ({ ...toRoute(bits, it), except }))]
}

/**
 * Returns true if two advertisements give the same route to the same peer different preferences or paths. Without
 * selectors, this is a problem of the configuration, and the first one counts (route-table.ts).
 */
export const haveConflict = (
  { family }: Ip,
  advertisements: readonly BgpAdvertisement[],
  pool: Pool,
): boolean =>
  advertisements.some((a, index) =>
    advertisements
      .slice(0, index)
      .some(
        (b) =>
          (a.spec.serviceSelectors?.length || b.spec.serviceSelectors?.length) &&
          (localPrefOf(a) !== localPrefOf(b) || a.spec.asPathPrepend !== b.spec.asPathPrepend) &&
          lengthOf(a, family, pool) === lengthOf(b, family, pool) &&
          haveCommonPeer(a.spec.peers, b.spec.peers),
      ),
  )

/** Returns true if the session carries the route, and the advertisement names the peer or none. */
export const isRouteFor = (
  { route, peers, except = [] }: ServiceRoute,
  { name, families }: Pick<PeerSettings, 'name' | 'families'>,
): boolean =>
  families.includes(route.prefix.family) &&
  (peers.length === 0 || peers.includes(name)) &&
  !except.includes(name)

/** Returns the routes of one Service for this peer. Of those with the same prefix, only one counts the endpoints. */
export function routesTo(
  peer: Pick<PeerSettings, 'name' | 'families'>,
  routes: readonly ServiceRoute[],
): Route[] {
  const counted = new Set<string>()
  return routes.flatMap((serviceRoute) => {
    if (!isRouteFor(serviceRoute, peer)) return []
    const { route } = serviceRoute
    if (route.endpointCount === undefined) return route
    const key = prefixKey(route)
    const { endpointCount: _, ...uncounted } = route
    if (counted.has(key)) return uncounted
    counted.add(key)
    return route
  })
}

/** A prefix that is not completely in the pool would attract the traffic of other hosts. */
const lengthOf = (
  { spec, unaggregatedPools }: BgpAdvertisement,
  family: Family,
  { name }: Pool,
): number =>
  unaggregatedPools.includes(name)
    ? ADDRESS_BITS[family]
    : family === 4
      ? spec.aggregationLength
      : spec.aggregationLengthV6

/** In MetalLB's FRR modes, 0 also means the default. */
const localPrefOf = ({ spec }: BgpAdvertisement): number => spec.localPref || DEFAULT_LOCAL_PREF
