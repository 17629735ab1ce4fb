/** Looks pools and their advertisements up without a scan. Each index lives as long as its immutable input. */
import { byName } from '../compare.ts'
import { memoize } from '../memoize.ts'
import type { Ip } from '../net/ip.ts'
import type { IpRange } from '../net/ip-range.ts'
import { indexRanges } from '../net/sorted-ranges.ts'
import { indexByLabels } from './label-index.ts'
import type { LabelSelector } from './label-selector.ts'
import type { Config, Pool } from './model.ts'

/**
 * Returns the pools that an advertisement lists or selects, in order of name, or all pools if it does neither. Ignores
 * names of missing pools, as MetalLB does.
 */
export function selectAdvertisedPools(
  pools: readonly Pool[],
  names: readonly string[],
  selectors: readonly LabelSelector[],
): readonly Pool[] {
  if (names.length === 0 && selectors.length === 0) return pools
  const selected = selectors.length === 0 ? [] : poolsByLabels(pools)(selectors)
  if (names.length === 0) return selected
  const named = names.flatMap((name) => poolsByName(pools).get(name) ?? [])
  return [...new Set([...named, ...selected])].sort(byName)
}

const poolsByLabels = memoize((pools: readonly Pool[]) => indexByLabels(pools, (it) => it.labels))
const poolsByName = memoize((pools: readonly Pool[]) => Map.groupBy(pools, (it) => it.name))

/** Returns the pools that contain the address, in order of name: several only while they overlap. */
export function poolsAt(pools: Config['pools'], ip: Ip): readonly Pool[] {
  const found = poolsByAddress(pools)(ip)
  return found.length < 2 ? found : [...new Set(found)].sort(byName)
}

/** Returns whether no two ranges overlap, neither within a pool nor between pools. */
export const areDisjoint = (pools: Config['pools']): boolean => poolsByAddress(pools).isDisjoint

export const allRangesOf = ({ ranges, overlaps }: Pool): readonly IpRange[] =>
  overlaps ? [...ranges, ...overlaps] : ranges

const poolsByAddress = memoize((pools: Config['pools']) => indexRanges(pools.values(), allRangesOf))

interface Advertisement {
  readonly name: string
  readonly pools: readonly (string | Pool)[]
}

/** Returns the L2Advertisements or BGPAdvertisements of a pool. They and the result are in order of name. */
export function advertisementsOfPool<T extends Advertisement>(
  advertisements: readonly T[],
  pool: string,
): readonly T[] {
  const groups = (groupsByPool(advertisements).get(pool) ?? []) as T[][]
  return groups.length > 1 ? groups.flat().sort(byName) : (groups[0] ?? [])
}

/** Advertisements of all pools have one list of them, and stand in the index as one group. */
const groupsByPool = memoize((advertisements: readonly Advertisement[]) => {
  const index = new Map<string, Advertisement[][]>()
  for (const [pools, group] of Map.groupBy(advertisements, (it) => it.pools)) {
    for (const pool of pools) {
      const name = typeof pool === 'string' ? pool : pool.name
      if (!index.get(name)?.push(group)) index.set(name, [group])
    }
  }
  return index
})
