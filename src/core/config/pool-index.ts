/** Looks pools and their advertisements up without a scan. Each index lives as long as its immutable input. */
import { byName } from '../compare.ts'
import { findFewChanges } from '../list-changes.ts'
import { memoize } from '../memoize.ts'
import type { Ip } from '../net/ip.ts'
import type { IpRange } from '../net/ip-range.ts'
import { indexRanges } from '../net/sorted-ranges.ts'
import type { RangeIndex } from '../net/sorted-ranges.ts'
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

/**
 * Returns whether no two ranges overlap, neither within a pool nor between pools. `earlier`: another version, from whose index
 * that of the addresses is derived if few pools differ.
 */
export const areDisjoint = (pools: Config['pools'], earlier?: Config['pools']): boolean =>
  poolsByAddress(pools, earlier).isDisjoint

export const allRangesOf = ({ ranges, overlaps }: Pool): readonly IpRange[] =>
  overlaps ? [...ranges, ...overlaps] : ranges

const addressIndexes = new WeakMap<Config['pools'], RangeIndex<Pool>>()

function poolsByAddress(pools: Config['pools'], earlier?: Config['pools']): RangeIndex<Pool> {
  let index = addressIndexes.get(pools)
  if (index) return index
  const changes = earlier && findFewChanges([...earlier.values()], [...pools.values()])
  if (earlier && changes) index = addressIndexes.get(earlier)?.change(changes)
  index ??= indexRanges(pools.values(), allRangesOf)
  addressIndexes.set(pools, index)
  return index
}

type Named = Pick<Pool, 'name'>

interface Advertisement {
  readonly name: string
  readonly pools: readonly (string | Named)[]
}

/** Returns the L2Advertisements or BGPAdvertisements of a pool. They and the result are in order of name. */
export function advertisementsOfPool<T extends Advertisement>(
  advertisements: readonly T[],
  pool: string,
): readonly T[] {
  const lookups = lookupsOf(advertisements)
  if (lookups.size < MAX_SCANS && !lookups.has(pool))
    lookups.set(
      pool,
      advertisements.filter(({ pools }) => hasPool(pools, pool)),
    )
  const scanned = lookups.get(pool)
  if (scanned) return scanned as readonly T[]
  const groups = (groupsByPool(advertisements).get(pool) ?? []) as T[][]
  return groups.length > 1 ? groups.flat().sort(byName) : (groups[0] ?? [])
}

/** After a small change, only a few pools are looked up in the new list. Their scans cost less than the index. */
const MAX_SCANS = 3
const lookupsOf = memoize(
  (_: readonly Advertisement[]) => new Map<string, readonly Advertisement[]>(),
)

const nameOf = (pool: string | Named | undefined) => (typeof pool === 'string' ? pool : pool?.name)
const namesOf = memoize((pools: Advertisement['pools']) => new Set(pools.map(nameOf)))
const hasPool = (pools: Advertisement['pools'], name: string): boolean =>
  pools.length > 1 ? namesOf(pools).has(name) : nameOf(pools[0]) === name

/** Advertisements of all pools have one list of them, and stand in the index as one group. */
const groupsByPool = memoize((advertisements: readonly Advertisement[]) => {
  const index = new Map<string | undefined, Advertisement[][]>()
  const groups = new Map<Advertisement['pools'], Advertisement[]>()
  advertisements.forEach((advertisement) => {
    const { pools } = advertisement
    const mayBeShared = pools.length > 1
    if (mayBeShared && groups.get(pools)?.push(advertisement)) return
    const group = [advertisement]
    if (mayBeShared) groups.set(pools, group)
    for (const pool of pools) {
      const name = nameOf(pool)
      if (!index.get(name)?.push(group)) index.set(name, [group])
    }
  })
  return index
})
