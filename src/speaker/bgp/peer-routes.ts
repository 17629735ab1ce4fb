/** Distributes the routes of the Services to the peers of this node. */
import type { Steps } from '../../adapters/process/slices.ts'
import { routesTo } from '../../core/bgp/advertised-routes.ts'
import { stepBack } from '../../core/bgp/lost-link.ts'
import type { ServiceRoutes } from '../../core/bgp/service-routes.ts'
import { memoize } from '../../core/memoize.ts'
import type { PeerRoutes, PeerSettings, Route } from '../messages/bgp-messages.ts'

/** Service that this node announces to at least one peer. */
export interface BgpAnnouncement {
  /** Names of the BGPPeers, sorted. */
  readonly peers: readonly string[]
  readonly ips: readonly string[]
}

/** `stepsBack`: returns whether the routes of a Service become worse (core/bgp/lost-link.ts). Absent: none do. */
export function* distributeRoutes(
  services: readonly (readonly [key: string, routes: ServiceRoutes])[],
  peers: readonly PeerSettings[],
  stepsBack?: (key: string) => boolean,
): Steps<{ routes: PeerRoutes; announced: ReadonlyMap<string, BgpAnnouncement> }> {
  const adjust =
    stepsBack && stepBack(services.flatMap(([key, { routes }]) => (stepsBack(key) ? routes : [])))
  const distributeOne = distribute(peers)
  const lists = peers.map((): Route[] => [])
  const announced = new Map<string, BgpAnnouncement>()
  for (const [key, own] of services) {
    const { byPeer, announcement } = distributeOne(
      adjust ? { ...own, routes: own.routes.map(adjust) } : own,
    )
    byPeer.forEach((routes, index) => lists[index]?.push(...routes))
    if (announcement.peers.length > 0) announced.set(key, announcement)
    yield
  }
  return { routes: new Map(peers.map(({ name }, index) => [name, lists[index] ?? []])), announced }
}

/** Once for each version of a Service's routes: the sessions get all routes after each change. */
const distribute = memoize((peers: readonly PeerSettings[]) =>
  memoize(({ ips, routes }: ServiceRoutes) => {
    const byPeer = peers.map((peer) => routesTo(peer, routes))
    // No session may carry the other address family.
    const families = new Set(byPeer.flat().map(({ prefix }) => prefix.family))
    const announcement: BgpAnnouncement = {
      peers: peers.filter((_, index) => byPeer[index]?.length).map(({ name }) => name),
      ips: ips.filter((ip) => families.has(ip.includes(':') ? 6 : 4)),
    }
    return { byPeer, announcement }
  }),
)
