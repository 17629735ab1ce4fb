/**
 * One record for each address of a Service: what its annotations and the configuration say about it. Election, BGP, data
 * path, home nodes and reports read it here, so that they agree. A new option of an address is a new field.
 */
import {
  ALLOCATED_FROM_POOL,
  ALL_NODES,
  EGRESS,
  HOME_NODE,
  NODE_AFFINITY,
  readAnnotation,
} from '../../config/annotations.ts'
import { anySelectorMatches } from '../../config/label-selector.ts'
import type { Config, L2Advertisement, Pool, Service } from '../../config/model.ts'
import { advertisementsOfPool, allRangesOf, poolsAt } from '../../config/pool-index.ts'
import { memoizeLatest } from '../../memoize.ts'
import { sameIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { indexRanges } from '../../net/sorted-ranges.ts'

export interface ServiceAddress extends StoredHome {
  readonly ip: Ip
  /** Undefined: no pool contains it. */
  readonly pool: Pool | undefined
  /**
   * Other pools that contain it, too, as while a pool is renamed. If no advertisement of `pool` selects the Service, those of the
   * first of these that has one apply, for layer 2 and for BGP separately.
   */
  readonly otherPools: readonly Pool[]
  /** L2Advertisements that select the pool and the Service. */
  readonly advertisements: readonly L2Advertisement[]
  /** When it moves, it prefers nodes with a ready pod. */
  readonly prefersPods: boolean
  /** All nodes serve it (core/data-path/rules/all-nodes-rules.ts). */
  readonly allNodes: boolean
  /** The pods of the Service ask for it as their source (core/data-path/rules/egress.ts). */
  readonly egress: boolean
}

interface StoredHome {
  /** Home node as stored with the Service; undefined: none. */
  readonly home: string | undefined
  /** Only if the Service stores several home nodes: all of them, and the position of this address in its family. */
  readonly spread: Spread | undefined
}

export interface Spread {
  readonly homes: readonly string[]
  readonly index: number
}

/** Returns the records in the order of the status. `ips`: of these addresses instead. */
export function addressesOf(
  service: Service,
  config: Config,
  ips: readonly Ip[] = service.ips,
): ServiceAddress[] {
  const { annotations } = service
  const allNodes = readAnnotation(annotations, ALL_NODES)
  const egress = readAnnotation(annotations, EGRESS) === true
  const prefersPods = Boolean(readAnnotation(annotations, NODE_AFFINITY))
  const recorded = config.pools.get(annotations[ALLOCATED_FROM_POOL] ?? '')
  const commonPool = ips.length > 1 ? findPool(ips, config, recorded) : undefined
  // An address in no pool belongs to the recorded pool if that has an invalid range or a changing prefix.
  const fallback = recorded?.isIncomplete ? recorded : undefined
  return ips.map((ip) => {
    const pool = commonPool ?? findPool([ip], config, recorded) ?? fallback
    const otherPools = pool?.overlaps
      ? poolsAt(config.pools, ip).filter((it) => it !== pool)
      : NO_POOLS
    const ofPool = (it: Pool) => findAdvertisements(service, it, config)
    const advertisements = pool ? ofPool(findAdvertisedPool(pool, otherPools, ofPool)) : []
    const { home, spread } = storedHomeOf(service, ip)
    return {
      ip,
      pool,
      otherPools,
      advertisements,
      home,
      spread,
      prefersPods,
      allNodes: !pool?.forbidsAllNodes && advertisements.some((it) => allNodes ?? it.allNodes),
      egress: egress && !pool?.forbidsEgress,
    }
  })
}

const NO_POOLS: readonly Pool[] = []

/** Returns the pool whose advertisements of one protocol apply to an address. */
export function findAdvertisedPool(
  pool: Pool,
  otherPools: readonly Pool[],
  advertisementsOf: (pool: Pool) => readonly unknown[],
): Pool {
  if (otherPools.length === 0) return pool
  return [pool, ...otherPools].find((it) => advertisementsOf(it).length > 0) ?? pool
}

/** Returns one home node, one for each address of a family, or none. */
export function storedHomesOf({ annotations }: Pick<Service, 'annotations'>): readonly string[] {
  const text = annotations[HOME_NODE]
  if (text === undefined) return []
  return text.length > MAX_CACHED_LENGTH ? parseHomes(text) : parseShortHomes(text)
}

/** Users can write the annotation, and must not fill the cache with large texts. */
const MAX_CACHED_LENGTH = 256
const parseHomes = (text: string): readonly string[] =>
  readAnnotation({ [HOME_NODE]: text }, HOME_NODE) ?? []
/** Thousands of Services name the same few nodes, and each evaluation reads them several times. */
const parseShortHomes = memoizeLatest(1000, parseHomes)

/** Returns the only home node of the Service if it has replaced another one. */
export function findNewHome(before: Service, after: Service): string | undefined {
  const [[former], [home, second]] = [storedHomesOf(before), storedHomesOf(after)]
  return former && former !== home && second === undefined ? home : undefined
}

/** The part of the record that needs no configuration. */
export function storedHomeOf(service: Service, ip: Ip): StoredHome {
  const { ips } = service
  const homes = storedHomesOf(service)
  if (homes.length < 2) return { home: homes[0] || undefined, spread: undefined }
  const index = ips.filter(({ family }) => family === ip.family).findIndex((it) => sameIp(it, ip))
  return { home: homes[index], spread: { homes, index } }
}

/** Addresses of one Service in the same pools. They have the same advertisements. */
export interface PoolAddresses extends Pick<
  ServiceAddress,
  'pool' | 'otherPools' | 'advertisements'
> {
  readonly addresses: readonly ServiceAddress[]
}

export const groupByPool = (addresses: readonly ServiceAddress[]): PoolAddresses[] =>
  Array.from(Map.groupBy(addresses, keyOfPools).values(), (addresses) => {
    const { pool, otherPools = NO_POOLS, advertisements = [] } = addresses[0] ?? {}
    return { pool, otherPools, advertisements, addresses }
  })

const keyOfPools = ({ pool, otherPools }: ServiceAddress) =>
  otherPools.length === 0 ? pool : [pool, ...otherPools].map((it) => it?.name).join()

/** Returns each pool once; undefined if an address is in no pool. */
export function poolsOf(addresses: readonly ServiceAddress[]): readonly Pool[] | undefined {
  const pools = addresses.flatMap(({ pool }) => pool ?? [])
  return pools.length === addresses.length ? [...new Set(pools)] : undefined
}

/** Returns each advertisement once. */
export const advertisementsOf = (addresses: readonly ServiceAddress[]): L2Advertisement[] => [
  ...new Set(addresses.flatMap(({ advertisements }) => advertisements)),
]

/** Returns a test for the Services for which `addressesOf` can choose one of these pools. */
export function mayUsePools(pools: readonly Pool[]): (service: Service) => boolean {
  const fallbacks = new Set(pools.filter((it) => it.isIncomplete).map(({ name }) => name))
  const findPools = indexRanges(pools, allRangesOf)
  const isInPools = (ip: Ip) => findPools(ip).length > 0
  return ({ annotations, ips }) =>
    ips.some(isInPools) ||
    (fallbacks.size > 0 && fallbacks.has(annotations[ALLOCATED_FROM_POOL] ?? ''))
}

/** Returns whether the ranges of a pool contain the address, whichever Service has it. */
export const isInPool = (ip: Ip, config: Config): boolean => poolsAt(config.pools, ip).length > 0

/**
 * Returns the pool that contains all the addresses. `recorded`: the pool that the controller has written to the Service.
 * It decides while pools overlap.
 */
function findPool(ips: readonly Ip[], config: Config, recorded?: Pool): Pool | undefined {
  const common = ips
    .map((ip) => poolsAt(config.pools, ip))
    .reduce((all, pools) => all.filter((it) => pools.includes(it)))
  return common.find((it) => it === recorded) ?? common[0]
}

const findAdvertisements = ({ labels }: Service, pool: Pool, config: Config): L2Advertisement[] =>
  advertisementsOfPool(config.l2Advertisements, pool.name).filter((it) =>
    anySelectorMatches(it.serviceSelectors, labels),
  )
