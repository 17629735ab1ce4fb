/**
 * Adj-RIB-Out (RFC 4271, section 3.2): the routes that the peer has, and the UPDATE messages that
 * change them to the wanted ones.
 */
import type { Family } from '../net/ip.ts'
import { sortCommunities } from '../wire/bgp/attributes.ts'
import type { IpPrefix } from '../wire/bgp/prefix.ts'
import { encodeAdvertisements, encodeEndOfRib, encodeWithdrawals } from '../wire/bgp/update.ts'
import { lacksFamily } from './carried-routes.ts'
import { nextHopFor } from './next-hops.ts'
import type { Route } from './route.ts'
import type { RouteTable } from './route-table.ts'
import type { NextHops } from './session-effects.ts'

/** Result of the negotiation with the peer. */
export interface RibOptions {
  readonly localAsn: number
  /** The peer is in the same AS. */
  readonly isInternal: boolean
  /** Bytes of an AS number that the peer understands. */
  readonly asnSize: 2 | 4
  /** Families that both sides support. */
  readonly families: readonly Family[]
  /** The peer wants to know when it has all routes. */
  readonly endOfRib: boolean
  /** The peer accepts IPv6 next hops for IPv4 (RFC 8950). */
  readonly extendedNextHop: boolean
}

export interface RibUpdate {
  /** Bodies of UPDATE messages. */
  readonly messages: readonly Uint8Array[]
  /** Why some routes are not advertised. */
  readonly problems: readonly string[]
}

/** Leaves room for the other attributes and a few prefixes in a message of 4,096 bytes. */
const MAX_COMMUNITY_BYTES = 3900
/** 65535:0: the path will be shut down soon (RFC 8326). */
const GRACEFUL_SHUTDOWN = 0xffff_0000
/** Many routers ignore that community without a policy. This AS path is longer than one with the highest `asPathPrepend`. */
const LEAVING_PATH_LENGTH = 12
/** 1 Mbit/s: only the ratios matter, and routers show this unit. */
const BYTES_PER_SECOND_OF_ENDPOINT = 125_000

interface RibEntry {
  readonly route: Route
  /** Equal for routes that can share a message. */
  readonly attributes: string
}

export class AdjRibOut {
  readonly options: RibOptions
  /** Apply from the next update on. */
  nextHops: NextHops
  /** Families of the BGPPeer. Routes of others are ignored. */
  readonly #configured: readonly Family[]
  /** By prefix. */
  readonly #advertised = new Map<string, RibEntry>()
  /** Why a route is not advertised, by prefix. */
  readonly #problems = new Map<string, string>()
  /** Families of which the peer wants all routes again. */
  readonly #refresh = new Set<Family>()
  #isComplete = false

  constructor(options: RibOptions, nextHops: NextHops, configured: readonly Family[]) {
    this.options = options
    this.#configured = configured
    this.nextHops = nextHops
  }

  /** Number of prefixes that the peer has. */
  get size(): number {
    return this.#advertised.size
  }

  /** The next update sends all routes of this family again (RFC 2918). */
  refresh(family: Family): void {
    this.#refresh.add(family)
  }

  /**
   * Returns the messages after which the peer has `routes`. Withdrawals come last, so that there always
   * is a route when one prefix replaces another. `changed`: the prefixes that differ from the last update, if
   * nothing else does.
   */
  update(routes: RouteTable, changed?: Iterable<string>): RibUpdate {
    const entries: RibEntry[] = []
    const withdrawn: Route[] = []
    for (const key of (this.#isComplete && changed) || this.#listPrefixes(routes)) {
      const before = this.#advertised.get(key)
      const { entry, problem } = this.#select(routes.get(key))
      if (problem) this.#problems.set(key, problem)
      else this.#problems.delete(key)
      if (entry) {
        const isSame = before?.attributes === entry.attributes
        if (!isSame || this.#refresh.has(entry.route.prefix.family)) entries.push(entry)
        this.#advertised.set(key, entry)
      } else if (before) {
        withdrawn.push(before.route)
        this.#advertised.delete(key)
      }
    }
    const groups = Map.groupBy(entries, ({ attributes }) => attributes)
    const messages = [
      ...[...groups.values()].flatMap((group) => this.#encode(group.map(({ route }) => route))),
      ...encodeAllWithdrawals(withdrawn),
      ...(this.#isComplete ? [] : this.#encodeEndOfRib()),
    ]
    this.#refresh.clear()
    this.#isComplete = true
    return { messages, problems: [...new Set(this.#problems.values())].sort() }
  }

  withdrawAll(): Uint8Array[] {
    const routes = [...this.#advertised.values()].map(({ route }) => route)
    this.#advertised.clear()
    return encodeAllWithdrawals(routes)
  }

  /** Number of prefixes for which the peer does not have what `routes` says. */
  countPending(routes: RouteTable): number {
    const all = new Set([...routes.keys(), ...this.#advertised.keys()])
    const isPending = (key: string) => {
      const { entry } = this.#select(routes.get(key))
      return !entry || entry.attributes !== this.#advertised.get(key)?.attributes
    }
    return [...all].filter(isPending).length
  }

  #listPrefixes(routes: RouteTable): ReadonlySet<string> {
    return new Set([...routes.keys(), ...this.#advertised.keys(), ...this.#problems.keys()])
  }

  /** Returns the entry that the peer should have, or why it cannot have it. */
  #select(route: Route | undefined): { entry?: RibEntry; problem?: string } {
    if (!route || !this.#configured.includes(route.prefix.family)) return {}
    const problem = this.#findProblem(route)
    return problem ? { problem } : { entry: { route, attributes: this.#formatAttributes(route) } }
  }

  /** Returns why the route cannot be advertised. */
  #findProblem({ prefix: { family }, communities, largeCommunities }: Route): string | undefined {
    const { families } = this.options
    const name = `IPv${family}`
    if (!families.includes(family)) {
      return `${lacksFamily(family)}: the peer did not offer ${name} unicast; activate this address family for the node on the router`
    }
    if (!this.#nextHopFor(family)) {
      return this.nextHops.linkLocal
        ? `${lacksFamily(4)}: the peer accepts no IPv6 next hops (RFC 8950), and the interface has no IPv4 address`
        : `${lacksFamily(family)}: the interface of the session has no global ${name} address for the next hop`
    }
    if (4 * communities.length + 12 * largeCommunities.length > MAX_COMMUNITY_BYTES) {
      return `routes with more than ${MAX_COMMUNITY_BYTES} bytes of communities are not advertised: they do not fit in a message`
    }
    return undefined
  }

  #nextHopFor(family: Family) {
    return nextHopFor(family, this.nextHops, this.options.extendedNextHop)
  }

  #formatAttributes(route: Route): string {
    const { prefix, localPref, communities, largeCommunities, endpointCount, isLeaving } = route
    const nextHop = this.#nextHopFor(prefix.family)?.nextHop.value
    const preference = this.options.isInternal ? localPref : route.asPathPrepend
    const attributes = [prefix.family, nextHop, preference, communities, largeCommunities]
    return [...attributes, endpointCount, isLeaving].join(' ')
  }

  /** Encodes routes with the same attributes. */
  #encode(routes: readonly Route[]): Uint8Array[] {
    const { localAsn, isInternal, asnSize } = this.options
    const [first] = routes
    const nextHop = first && this.#nextHopFor(first.prefix.family)
    if (!nextHop) return []
    const { communities, largeCommunities, localPref, endpointCount, isLeaving } = first
    const bytesPerSecond = (endpointCount ?? 0) * BYTES_PER_SECOND_OF_ENDPOINT
    const pathLength = isLeaving ? LEAVING_PATH_LENGTH : 1 + (first.asPathPrepend ?? 0)
    const attributes = {
      asPath: isInternal ? [] : Array.from({ length: pathLength }, () => localAsn),
      ...nextHop,
      localPref: isInternal ? (isLeaving ? 0 : localPref) : undefined,
      ...sortCommunities(
        isLeaving ? [...communities, GRACEFUL_SHUTDOWN] : communities,
        largeCommunities,
      ),
      ...(endpointCount && { linkBandwidth: { asn: localAsn, bytesPerSecond } }),
    }
    return encodeAdvertisements(attributes, routes, asnSize)
  }

  #encodeEndOfRib(): Uint8Array[] {
    const { endOfRib, families } = this.options
    return endOfRib ? families.map(encodeEndOfRib) : []
  }
}

const encodeAllWithdrawals = (prefixes: readonly IpPrefix[]): Uint8Array[] =>
  ([4, 6] as const).flatMap((family) =>
    encodeWithdrawals(
      family,
      prefixes.filter(({ prefix }) => prefix.family === family),
    ),
  )
