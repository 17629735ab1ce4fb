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
import { countWhile, findChangedItems } from '../../core/list-changes.ts'
import type { PeerRouteChanges, PeerRoutes, PeerSettings, Route } from '../messages/bgp-messages.ts'

/** Service that this node announces to at least one peer. */
export interface BgpAnnouncement {
  /** Names of the BGPPeers, sorted. */
  readonly peers: readonly string[]
  readonly ips: readonly string[]
}

/** By Service. Undefined: this node does not announce it. */
export type AnnouncementChanges = ReadonlyMap<string, BgpAnnouncement | undefined>

/** What decides which routes a peer gets. */
export type Receiver = Pick<PeerSettings, 'name' | 'families'>

type Peers = readonly Receiver[]

/** Returns whether the routes of a Service become worse (core/bgp/lost-link.ts). */
type StepsBack = (service: string) => boolean

interface Distribution {
  /** The next `update` changes these tables, in the turn in which it returns. */
  readonly routes: PeerRoutes
  readonly changes: PeerRouteChanges
  readonly announcements: AnnouncementChanges
}

interface PrefixRoutes {
  readonly prefix: string
  /** In the order of the peers. */
  readonly byPeer: readonly (readonly Route[])[]
}

/** Equal routes of one or more Services. With aggregation, these can be thousands. */
interface Share extends PrefixRoutes {
  /** Sorted keys. */
  readonly services: string[]
}

/** A Service looks for its routes in so many shares of a prefix. Otherwise, it gets its own. */
const MAX_COMPARED = 8

export class RouteDistributor {
  readonly #byService = new Map<string, readonly Share[]>()
  /** By prefix. */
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
    /** The shares of each prefix that one of the Services has or had. */
    const edited = new Map<string, Share[]>()
    const edit = (prefix: string) =>
      edited.getOrInsertComputed(prefix, () => [...(this.#shares.get(prefix) ?? [])])
    for (const key of keys) {
      const own = services.get(key)
      const before = this.#byService.get(key) ?? []
      for (const { prefix } of before) edit(prefix)
      const shares = (own ? splitByPrefix(own, peers) : []).map((routes) =>
        findOrAddShare(edit(routes.prefix), routes),
      )
      // Each edit of a share moves thousands of keys.
      const { removed, added } = findChangedItems(before, shares)
      for (const { services } of removed) services.splice(positionOf(key, services), 1)
      for (const { services } of added) services.splice(positionOf(key, services), 0, key)
      if (own) this.#byService.set(key, shares)
      else this.#byService.delete(key)
      announcements.set(key, own && toAnnouncement(own.ips, shares, peers))
      yield
    }
    const changes = new Map(peers.map(({ name }) => [name, new Map<string, Route | undefined>()]))
    for (const [prefix, all] of edited) {
      // The order of the merge must be the same on all nodes.
      const shares = all
        .filter(({ services }) => services.length > 0)
        .toSorted(({ services: [a = ''] }, { services: [b = ''] }) => compareText(a, b))
      if (shares.length > 0) this.#shares.set(prefix, shares)
      else this.#shares.delete(prefix)
      // A node that kept the prefix for one of its Services would attract all traffic of the others.
      const isLeaving =
        stepsBack !== undefined && shares.some((it) => it.services.some((key) => stepsBack(key)))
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

const splitByPrefix = ({ routes }: ServiceRoutes, peers: Peers): PrefixRoutes[] =>
  [...Map.groupBy(routes, ({ route }) => prefixKey(route))].map(([prefix, ofPrefix]) => ({
    prefix,
    byPeer: peers.map((peer) => routesTo(peer, ofPrefix)),
  }))

const positionOf = (key: string, sorted: readonly string[]): number =>
  countWhile(sorted, (it) => it < key)

function findOrAddShare(shares: Share[], routes: PrefixRoutes): Share {
  const found = shares
    .slice(-MAX_COMPARED)
    .find((it) => isDeepStrictEqual(it.byPeer, routes.byPeer))
  if (found) return found
  const added = { ...routes, services: [] }
  shares.push(added)
  return added
}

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
  for (const { byPeer, services } of shares) {
    for (const route of byPeer[peer] ?? []) {
      const { endpointCount } = route
      const sum = endpointCount
        ? { ...route, endpointCount: endpointCount * services.length }
        : route
      merged = mergeRoutes(merged, isLeaving ? { ...sum, isLeaving } : sum)
    }
  }
  return merged
}
