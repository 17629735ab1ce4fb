/**
 * Distributes the routes of the Services to the peers of this node, and merges those with the same prefix. Only the
 * prefixes of changed Services are merged again.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Steps } from '../../core/steps.ts'
import { routesTo } from '../../core/bgp/advertised-routes.ts'
import { applyRouteChanges, mergeRoutes, prefixKey } from '../../core/bgp/route-table.ts'
import type { ServiceRoutes } from '../../core/bgp/service-routes.ts'
import { compareText } from '../../core/compare.ts'
import type { PeerRouteChanges, PeerRoutes, PeerSettings, Route } from '../messages/bgp-messages.ts'

/** Service that this node announces to at least one peer. */
export interface BgpAnnouncement {
  /** Names of the BGPPeers, sorted. */
  readonly peers: readonly string[]
  readonly ips: readonly string[]
}

/** By Service. Undefined: this node does not announce it. */
export type AnnouncementChanges = ReadonlyMap<string, BgpAnnouncement | undefined>

type Peers = readonly Pick<PeerSettings, 'name' | 'families'>[]

/** Returns whether the routes of a Service become worse (core/bgp/lost-link.ts). */
type StepsBack = (service: string) => boolean

interface Distribution {
  /** The next `update` changes these tables, in the turn in which it returns. */
  readonly routes: PeerRoutes
  readonly changes: PeerRouteChanges
  readonly announcements: AnnouncementChanges
}

/** The routes of one Service to one prefix. */
interface Share {
  readonly service: string
  readonly prefix: string
  /** In the order of the peers. */
  readonly byPeer: readonly (readonly Route[])[]
}

export class RouteDistributor {
  /** By Service. */
  readonly #prefixes = new Map<string, readonly string[]>()
  /** By prefix. Sorted by Service: the order of the merge must be the same on all nodes. */
  readonly #shares = new Map<string, readonly Share[]>()
  #tables = new Map<string, Map<string, Route>>()
  #hasSteppedBack = false
  #peers: Peers | undefined;

  /** `changed`: keys that differ in `services` since the last call. `stepsBack` is absent if none do. */
  *update(
    services: ReadonlyMap<string, ServiceRoutes>,
    changed: ReadonlySet<string>,
    peers: Peers,
    stepsBack?: StepsBack,
  ): Steps<Distribution> {
    const concernsAll = peers !== this.#peers || stepsBack || this.#hasSteppedBack
    const keys = concernsAll ? changed.union(services) : changed
    this.#peers = peers
    this.#hasSteppedBack = stepsBack !== undefined
    const announcements = new Map<string, BgpAnnouncement | undefined>()
    /** Has each prefix that one of the Services has or had. */
    const newShares = new Map<string, Share[]>()
    for (const key of keys) {
      const own = services.get(key)
      const shares = own ? toShares(key, own, peers) : []
      const prefixes = shares.map(({ prefix }) => prefix)
      for (const prefix of [...(this.#prefixes.get(key) ?? []), ...prefixes]) {
        if (!newShares.has(prefix)) newShares.set(prefix, [])
      }
      for (const share of shares) newShares.get(share.prefix)?.push(share)
      if (own) this.#prefixes.set(key, prefixes)
      else this.#prefixes.delete(key)
      announcements.set(key, own && toAnnouncement(own.ips, shares, peers))
      yield
    }
    const changes = new Map(peers.map(({ name }) => [name, new Map<string, Route | undefined>()]))
    for (const [prefix, added] of newShares) {
      const kept = this.#shares.get(prefix)?.filter(({ service }) => !keys.has(service)) ?? []
      const shares = kept.concat(added).sort((a, b) => compareText(a.service, b.service))
      if (shares.length > 0) this.#shares.set(prefix, shares)
      else this.#shares.delete(prefix)
      // A node that kept the prefix for one of its Services would attract all traffic of the others.
      const isLeaving = stepsBack !== undefined && shares.some(({ service }) => stepsBack(service))
      for (const [index, { name }] of peers.entries()) {
        const route = mergeShares(shares, index, isLeaving)
        const before = this.#tables.get(name)?.get(prefix)
        if (!isDeepStrictEqual(before, route)) changes.get(name)?.set(prefix, route)
      }
      yield
    }
    this.#tables = applyRouteChanges(this.#tables, changes)
    return { routes: this.#tables, changes, announcements }
  }
}

const toShares = (service: string, { routes }: ServiceRoutes, peers: Peers): Share[] =>
  [...Map.groupBy(routes, ({ route }) => prefixKey(route))].map(([prefix, ofPrefix]) => ({
    service,
    prefix,
    byPeer: peers.map((peer) => routesTo(peer, ofPrefix)),
  }))

function toAnnouncement(
  ips: readonly string[],
  shares: readonly Share[],
  peers: Peers,
): BgpAnnouncement | undefined {
  // No session may carry the other address family.
  const families = new Set(shares.flatMap((it) => it.byPeer.flat()).map((it) => it.prefix.family))
  if (families.size === 0) return undefined
  return {
    peers: peers.filter((_, i) => shares.some((it) => it.byPeer[i]?.length)).map((it) => it.name),
    ips: ips.filter((ip) => families.has(ip.includes(':') ? 6 : 4)),
  }
}

/** `peer`: its index. */
function mergeShares(shares: readonly Share[], peer: number, isLeaving: boolean) {
  let merged: Route | undefined
  for (const { byPeer } of shares) {
    for (const route of byPeer[peer] ?? []) {
      merged = mergeRoutes(merged, isLeaving ? { ...route, isLeaving } : route)
    }
  }
  return merged
}
