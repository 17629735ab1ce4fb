/** Parses and validates BGPAdvertisements, with MetalLB's rules and messages (internal/config). */
import type * as z from 'zod'
import { parseRange } from '../../net/ip-range.ts'
import type { IpRange } from '../../net/ip-range.ts'
import { ADDRESS_BITS } from '../../net/ip.ts'
import type { CommunityNumbers } from '../../wire/bgp/attributes.ts'
import { readAnnotation } from '../annotations.ts'
import type { ConfigProblem } from '../config-problem.ts'
import { bgpAdvertisementSpec } from '../crd/bgp-advertisement.ts'
import { checkSelectors } from '../label-selector.ts'
import type { Labels } from '../label-selector.ts'
import type { Pool } from '../model.ts'
import { selectCommonNode } from './bgp-peer.ts'
import {
  NO_EXPORT,
  classifyCommunity,
  describeInvalidCommunity,
  resolveCommunity,
  toCommunityNumbers,
} from './community.ts'
import { parseObject } from './object.ts'
import type { ParsedObject } from './object.ts'
import { selectAdvertisedPools } from '../pool-index.ts'

export interface BgpAdvertisement
  extends ParsedObject<z.infer<typeof bgpAdvertisementSpec>>, CommunityNumbers {
  readonly pools: readonly Pool[]
  /** Names of the pools whose addresses cannot be aggregated as `spec` says. */
  readonly unaggregatedPools: readonly string[]
  /** Whether routes say how many endpoints the node has. */
  readonly hasLinkBandwidth: boolean
}

/** `aliases`: values of all aliases of communities, by name. */
export function parseBgpAdvertisement(
  object: unknown,
  pools: readonly Pool[],
  aliases: ReadonlyMap<string, string>,
  all: ConfigProblem[],
): BgpAdvertisement | undefined {
  const schema = bgpAdvertisementSpec.prefault({})
  const parsed = parseObject('BGPAdvertisement', schema, object, all)
  if (!parsed) return undefined
  const { spec, problems } = parsed
  const { ipAddressPools = [], ipAddressPoolSelectors = [], serviceSelectors = [] } = spec
  problems.addDuplicates('spec.ipAddressPools', 'of ipAddressPools', ipAddressPools)
  problems.addDuplicates('spec.communities', 'of community', spec.communities ?? [])
  problems.addDuplicates('spec.peers', 'of peers', spec.peers ?? [])
  checkSelectors('spec.ipAddressPoolSelectors', ipAddressPoolSelectors, problems)
  checkSelectors('spec.nodeSelectors', spec.nodeSelectors ?? [], problems)
  checkSelectors('spec.serviceSelectors', serviceSelectors, problems)
  for (const [field, noAggregation] of [
    ['aggregationLength', 32],
    ['aggregationLengthV6', 128],
  ] as const) {
    if (serviceSelectors.length > 0 && spec[field] !== noAggregation) {
      const message = `serviceSelectors and ${field} are mutually exclusive, both cannot be set in ${parsed.name}`
      problems.add(`spec.${field}`, message)
    }
  }
  const communities = (spec.communities ?? []).map((text, index) => {
    const value = resolveCommunity(text, aliases)
    const format = classifyCommunity(value)
    if (format === 'valid') return value
    if (aliases.has(text)) {
      // Also a problem here, so that a running speaker keeps the last valid value.
      problems.add(`spec.communities[${index}]`, `alias "${text}": invalid value "${value}"`, true)
      return NO_EXPORT
    }
    const message = describeInvalidCommunity(text)
    const metallbMessage = message.replace(/;.*/, '')
    const error = `${metallbMessage}\ninvalid community "${text}" in BGP advertisement`
    const expected =
      format === 'invalid'
        ? `${message}, or the name of an alias`
        : `${metallbMessage}; no Community defines this alias yet${/[,;\s]/.test(text) ? ': write one entry for each community' : ''}`
    // The alias may be defined later.
    problems.add(`spec.communities[${index}]`, expected, format === 'alias', error)
    // It may limit how far the route spreads.
    return NO_EXPORT
  })
  const advertised = selectAdvertisedPools(pools, ipAddressPools, ipAddressPoolSelectors)
  const smallerPools = advertised.filter((pool) => !checkAggregation(parsed, pool))
  // With selectors, the prefix would attract the traffic of other Services.
  const unaggregated = serviceSelectors.length > 0 ? advertised : smallerPools
  return {
    ...parsed,
    ...toCommunityNumbers(communities),
    pools: advertised,
    unaggregatedPools: unaggregated.map(({ name }) => name),
    hasLinkBandwidth: readAnnotation(parsed.annotations, 'bellwether.io/link-bandwidth') ?? false,
  }
}

/**
 * Each announced prefix must be completely in an entry of the pool as it is written: `ranges` lack the addresses
 * that other pools contain, too. Returns false otherwise.
 */
function checkAggregation(
  { spec, problems }: Pick<BgpAdvertisement, 'spec' | 'problems'>,
  pool: Pool,
): boolean {
  let isValid = true
  for (const text of new Set(pool.ranges.map((range) => range.text))) {
    const entry = parseRange(text)
    if (!entry.ok) continue
    const field = entry.value.family === 4 ? 'aggregationLength' : 'aggregationLengthV6'
    const length = spec[field]
    const shortest = shortestPrefixLength(entry.value)
    if (length >= shortest) continue
    isValid = false
    const message =
      `invalid aggregation length ${length}: prefix ${shortest} in this pool is more specific ` +
      `than the aggregation length for addresses ${text} of pool "${pool.name}"`
    problems.add(`spec.${field}`, message)
  }
  return isValid
}

/** Returns the length of the largest prefix within a range. */
export function shortestPrefixLength({ family, first, last }: IpRange): number {
  const bits = ADDRESS_BITS[family]
  // No prefix is larger than the range.
  const maxHostBits = (last - first + 1n).toString(2).length - 1
  for (let length = bits - maxHostBits; length < bits; length++) {
    const size = 1n << BigInt(bits - length)
    const start = ((first + size - 1n) / size) * size
    if (start + size - 1n <= last) return length
  }
  return bits
}

/** Fields of which a route has one value, with their names in messages. MetalLB's `error` has the typing mistake. */
const SINGLE_ATTRIBUTES = [
  { field: 'localPref', name: 'local preference', nameInError: 'local preferernce' },
  { field: 'asPathPrepend', name: 'as path prepend', nameInError: 'as path prepend' },
] as const

/**
 * Advertisements that announce the same prefix to the same peer must have the same local preference and AS path.
 * `advertisements` are in order of name.
 */
export function checkCommonRoutes(
  advertisements: readonly BgpAdvertisement[],
  nodes: readonly Labels[],
): void {
  advertisements.forEach((advertisement, index) => {
    const { spec, problems, pools } = advertisement
    for (const other of advertisements.slice(0, index)) {
      for (const { field, name, nameInError } of SINGLE_ATTRIBUTES) {
        const [own, others] = [spec[field] ?? 0, other.spec[field] ?? 0]
        if (own === others || !canMeet(advertisement, other, nodes)) continue
        const common = pools.find((pool) => isAnnouncedAlike(pool, advertisement, other))
        if (!common) continue
        const message =
          `invalid ${name} ${own}: ${name} ${others} was already set by ` +
          `${other.name} for the same type of BGP update of pool "${common.name}"`
        const error =
          `invalid ${name} ${own}: ${nameInError} ${others} was already set for the same type of BGP ` +
          'update. Check existing BGP advertisements with common pools and aggregation lengths'
        problems.add(`spec.${field}`, message, true, error)
      }
    }
  })
}

/** Returns true if both can announce from the same node to the same peer. */
function canMeet(
  { spec: a }: BgpAdvertisement,
  { spec: b }: BgpAdvertisement,
  nodes: readonly Labels[],
): boolean {
  return (
    // With selectors, the result depends on the Services.
    !a.serviceSelectors?.length &&
    !b.serviceSelectors?.length &&
    haveCommonPeer(a.peers, b.peers) &&
    selectCommonNode(a.nodeSelectors, b.nodeSelectors, nodes)
  )
}

/** Returns true if both announce the same prefixes of the pool. */
const isAnnouncedAlike = (pool: Pool, a: BgpAdvertisement, b: BgpAdvertisement): boolean =>
  b.pools.includes(pool) &&
  pool.ranges.some(({ family }) =>
    family === 4
      ? a.spec.aggregationLength === b.spec.aggregationLength
      : a.spec.aggregationLengthV6 === b.spec.aggregationLengthV6,
  )

/** An empty list means all peers. */
export const haveCommonPeer = (a: readonly string[] = [], b: readonly string[] = []): boolean =>
  a.length === 0 || b.length === 0 || a.some((peer) => b.includes(peer))
