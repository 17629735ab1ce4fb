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
import { changeSorted } from '../../core/list-changes.ts'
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
  /** In the order of the peers. Shares have the same list only if the second one adds nothing to a merge. */
  readonly byPeer: readonly (readonly Route[])[]
}

export class RouteDistributor {
  readonly #byService = new Map<string, readonly Share[]>()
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
    const edits = new Map<string, { added: Share[]; removed: Share[] }>()
    const editOf = ({ prefix }: Share) =>
      edits.getOrInsertComputed(prefix, () => ({ added: [], removed: [] }))
    for (const key of keys) {
      const own = services.get(key)
      for (const share of this.#byService.get(key) ?? []) editOf(share).removed.push(share)
      const shares = (own ? toShares(key, own, peers) : []).map((it) => {
        const { added } = editOf(it)
        const share = reuseRoutes(it, added.at(-1) ?? this.#shares.get(it.prefix)?.at(-1))
        added.push(share)
        return share
      })
      if (own) this.#byService.set(key, shares)
      else this.#byService.delete(key)
      announcements.set(key, own && toAnnouncement(own.ips, shares, peers))
      yield
    }
    const changes = new Map(peers.map(({ name }) => [name, new Map<string, Route | undefined>()]))
    for (const [prefix, edit] of edits) {
      const shares = changeSorted(this.#shares.get(prefix) ?? [], edit, (a, b) =>
        compareText(a.service, b.service),
      )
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

/** Thousands of Services can have equal routes to one prefix. Only their endpoints add up. */
function reuseRoutes(share: Share, other: Share | undefined): Share {
  if (!other || !isDeepStrictEqual(share.byPeer, other.byPeer)) return share
  const hasEndpoints = share.byPeer.flat().some(({ endpointCount }) => endpointCount)
  return hasEndpoints ? share : { ...share, byPeer: other.byPeer }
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
  let last: Share['byPeer'] | undefined
  for (const { byPeer } of shares) {
    if (byPeer === last) continue
    last = byPeer
    for (const route of byPeer[peer] ?? []) {
      merged = mergeRoutes(merged, isLeaving ? { ...route, isLeaving } : route)
    }
  }
  return merged
}
