/**
 * Selects the objects that a reviewed one can conflict with, so that a review checks these instead of the whole
 * configuration. Each object is parsed once: looking at all of them then costs a few map lookups each.
 */
import type * as z from 'zod'
import type { ConfigProblem } from '../config/config-problem.ts'
import { bfdProfileSpec } from '../config/crd/bfd-profile.ts'
import { bgpAdvertisementSpec } from '../config/crd/bgp-advertisement.ts'
import { bgpPeerSpec } from '../config/crd/bgp-peer.ts'
import { communitySpec } from '../config/crd/community.ts'
import { l2AdvertisementSpec } from '../config/crd/l2-advertisement.ts'
import { selectorMatches } from '../config/label-selector.ts'
import type { Pool } from '../config/model.ts'
import { classifyCommunity } from '../config/parse/community.ts'
import { nameOf, parseObject } from '../config/parse/object.ts'
import { separateOverlaps } from '../config/parse/pool-overlaps.ts'
import { parsePool } from '../config/parse/pool.ts'
import { selectAdvertisedPools } from '../config/pool-index.ts'
import { memoizeParser } from '../memoize.ts'
import { overlapsAny } from '../net/sorted-ranges.ts'
import type { ClusterObjects, ValidatedKind } from './cluster-objects.ts'

export type RelatedObjects = Pick<ClusterObjects, ValidatedKind | 'nodes'>

const specParser = <Spec>(kind: ValidatedKind, schema: z.ZodType<Spec>) =>
  memoizeParser((object) => parseObject(kind, schema, object, [])?.spec)

/** Each returns undefined for an object that violates its schema: it conflicts with no other one. */
export const PARSERS = {
  IPAddressPool: memoizeParser((object) => {
    const pool = parsePool(object, [])
    const overlaps: ConfigProblem[] = []
    if (pool && pool.ranges.length > 1) separateOverlaps([pool], overlaps, [])
    return pool && { pool, overlapsItself: overlaps.length > 0 }
  }),
  L2Advertisement: specParser('L2Advertisement', l2AdvertisementSpec.prefault({})),
  BGPAdvertisement: specParser('BGPAdvertisement', bgpAdvertisementSpec.prefault({})),
  BGPPeer: specParser('BGPPeer', bgpPeerSpec),
  BFDProfile: specParser('BFDProfile', bfdProfileSpec.prefault({})),
  Community: specParser('Community', communitySpec.prefault({})),
} satisfies Record<ValidatedKind, unknown>

type Parsed<Kind extends ValidatedKind> = NonNullable<ReturnType<(typeof PARSERS)[Kind]>>

/** Returns the objects of a kind that pass the test, in their order. */
export function pick<Kind extends ValidatedKind>(
  objects: Pick<RelatedObjects, Kind>,
  kind: Kind,
  test: (parsed: Parsed<Kind>) => boolean | undefined,
): readonly unknown[] {
  const parse = PARSERS[kind] as (object: unknown) => Parsed<Kind> | undefined
  return objects[kind].filter((object) => {
    const parsed = parse(object)
    return parsed !== undefined && test(parsed)
  })
}

export const parsePools = (objects: readonly unknown[]): readonly Pool[] =>
  objects.map((it) => PARSERS.IPAddressPool(it)?.pool).filter((it) => it !== undefined)

/**
 * The object causes the same denials among the result as among all objects. It also causes the same warnings, unless
 * the others have problems already: then it can be blamed for its share in one of these.
 */
export function selectRelated(
  kind: ValidatedKind,
  object: unknown,
  all: RelatedObjects,
): RelatedObjects {
  const related = { ...NONE, ...SELECTORS[kind](object, all), nodes: all.nodes }
  const withObject = (of: ValidatedKind) => (of === kind ? [...related[of], object] : related[of])
  const profiles = new Set(withObject('BGPPeer').map((it) => PARSERS.BGPPeer(it)?.bfdProfile))
  const aliases = new Set([
    ...withObject('BGPAdvertisement').flatMap(
      (it) => PARSERS.BGPAdvertisement(it)?.communities ?? [],
    ),
    ...(kind === 'Community' ? aliasesOf(object).map(({ name }) => name) : []),
  ])
  return {
    ...related,
    BFDProfile: all.BFDProfile.filter((it) => profiles.has(nameOf(it))),
    Community: pick(all, 'Community', (it) =>
      it.communities?.some(({ name }) => aliases.has(name)),
    ),
  }
}

const NONE: Omit<RelatedObjects, 'nodes'> = {
  IPAddressPool: [],
  L2Advertisement: [],
  BGPAdvertisement: [],
  BGPPeer: [],
  BFDProfile: [],
  Community: [],
}

type Selector = (object: unknown, all: RelatedObjects) => Partial<RelatedObjects>

/** `selectRelated` adds the BFDProfiles and Communities that these objects name. */
const SELECTORS: Readonly<Record<ValidatedKind, Selector>> = {
  IPAddressPool(object, all) {
    const pools = parsePools([object])
    const BGPAdvertisement = pick(all, 'BGPAdvertisement', advertisesAny(pools))
    return {
      IPAddressPool: findOverlapping(pools, all),
      L2Advertisement: pick(all, 'L2Advertisement', advertisesAny(pools)),
      BGPAdvertisement,
      BGPPeer: findEchoPeers(pools, BGPAdvertisement, all),
    }
  },
  L2Advertisement: (object, all) => ({
    IPAddressPool: findOverlapping(poolsOf(PARSERS.L2Advertisement(object), all), all),
  }),
  BGPAdvertisement(object, all) {
    const spec = PARSERS.BGPAdvertisement(object)
    const pools = poolsOf(spec, all)
    const isCommon = advertisesAny(pools)
    const differs = (other: Parsed<'BGPAdvertisement'>) =>
      (other.localPref ?? 0) !== (spec?.localPref ?? 0) ||
      (other.asPathPrepend ?? 0) !== (spec?.asPathPrepend ?? 0)
    return {
      IPAddressPool: findOverlapping(pools, all),
      BGPAdvertisement: pick(all, 'BGPAdvertisement', (it) => differs(it) && isCommon(it)),
      BGPPeer: findEchoPeers(pools, [object], all),
    }
  },
  BGPPeer(object, all) {
    const isEcho = echoProfilesOf(all).has(PARSERS.BGPPeer(object)?.bfdProfile)
    const router = routerOf(object)
    return {
      ...(isEcho && selectIpv6Routes([object], all)),
      BGPPeer: all.BGPPeer.filter((it) => routerOf(it) === router),
    }
  },
  BFDProfile(object, all) {
    if (!PARSERS.BFDProfile(object)?.echoMode) return {}
    const BGPPeer = pick(all, 'BGPPeer', ({ bfdProfile }) => bfdProfile === nameOf(object))
    return { ...selectIpv6Routes(BGPPeer, all), BGPPeer }
  },
  Community(object, all) {
    const invalid = aliasesOf(object).filter(({ value }) => classifyCommunity(value) !== 'valid')
    const names = new Set(invalid.map(({ name }) => name))
    if (names.size === 0) return {}
    const usesInvalid = ({ communities }: Parsed<'BGPAdvertisement'>) =>
      communities?.some((it) => names.has(it))
    return { BGPAdvertisement: pick(all, 'BGPAdvertisement', usesInvalid) }
  },
}

const aliasesOf = (community: unknown) => PARSERS.Community(community)?.communities ?? []

/** Only BGPPeers with the same result can be duplicates. */
export function routerOf(peer: unknown): string | undefined {
  const spec = PARSERS.BGPPeer(peer)
  return spec && (spec.peerAddress || (spec.interface ?? ''))
}

type PoolSelection = Pick<Parsed<'L2Advertisement'>, 'ipAddressPools' | 'ipAddressPoolSelectors'>

export const selectFrom = (pools: readonly Pool[], spec: PoolSelection) =>
  selectAdvertisedPools(pools, spec.ipAddressPools ?? [], spec.ipAddressPoolSelectors ?? [])

export const poolsOf = (spec: PoolSelection | undefined, all: RelatedObjects): readonly Pool[] =>
  spec ? selectFrom(parsePools(all.IPAddressPool), spec) : []

export function advertisesAny(pools: readonly Pool[]): (spec: PoolSelection) => boolean {
  const [pool, second] = pools
  if (!pool) return () => false
  if (second) return (spec) => selectFrom(pools, spec).length > 0
  // The usual case, which needs no index.
  return ({ ipAddressPools: names, ipAddressPoolSelectors: selectors }) =>
    (!names?.length && !selectors?.length) ||
    names?.includes(pool.name) === true ||
    selectors?.some((it) => selectorMatches(it, pool.labels)) === true
}

/**
 * Returns the pools with an address of the given ones, and those that overlap themselves: with one of them,
 * `separateOverlaps` leaves all pools as they are.
 */
export function findOverlapping(
  pools: readonly Pool[],
  all: Pick<RelatedObjects, 'IPAddressPool'>,
): readonly unknown[] {
  const overlaps = overlapsAny(pools.flatMap(({ ranges }) => ranges))
  return pick(all, 'IPAddressPool', (it) => it.overlapsItself || it.pool.ranges.some(overlaps))
}

const hasIpv6 = ({ ranges }: Pool): boolean => ranges.some(({ family }) => family === 6)

const echoProfilesOf = (all: RelatedObjects): ReadonlySet<string | undefined> =>
  new Set(pick(all, 'BFDProfile', ({ echoMode }) => echoMode).map((it) => nameOf(it) ?? '?'))

/** Returns the peers with BFD echo mode to which the advertisements would announce IPv6 addresses of the pools. */
function findEchoPeers(
  pools: readonly Pool[],
  advertisements: readonly unknown[],
  all: RelatedObjects,
): readonly unknown[] {
  if (!pools.some(hasIpv6)) return []
  const profiles = echoProfilesOf(all)
  const peers = pick(all, 'BGPPeer', ({ bfdProfile }) => profiles.has(bfdProfile))
  const lists = advertisements.map((it) => PARSERS.BGPAdvertisement(it)?.peers ?? [])
  const listed = new Set<string | undefined>(lists.flat())
  return lists.some((it) => it.length === 0) ? peers : peers.filter((it) => listed.has(nameOf(it)))
}

/** Returns the objects by which the peers get IPv6 routes. */
function selectIpv6Routes(peers: readonly unknown[], all: RelatedObjects): Partial<RelatedObjects> {
  if (peers.length === 0) return {}
  const names = new Set(peers.map(nameOf))
  const IPAddressPool = pick(all, 'IPAddressPool', ({ pool }) => hasIpv6(pool))
  const isIpv6 = advertisesAny(parsePools(IPAddressPool))
  const BGPAdvertisement = pick(
    all,
    'BGPAdvertisement',
    (it) => (!it.peers?.length || it.peers.some((name) => names.has(name))) && isIpv6(it),
  )
  return BGPAdvertisement.length > 0 ? { IPAddressPool, BGPAdvertisement } : {}
}
