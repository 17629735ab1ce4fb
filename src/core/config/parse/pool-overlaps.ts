/**
 * Pools that overlap, for example while a GitOps tool moves addresses from one to another. No Service gets
 * one of the common addresses until a change of a pool resolves the overlap. Services that have them keep them.
 */
import { memoize } from '../../memoize.ts'
import { rangesOverlap } from '../../net/ip-range.ts'
import type { IpRange, WrittenRange } from '../../net/ip-range.ts'
import { compareRanges, cutOut, intersect } from '../../net/sorted-ranges.ts'
import type { ConfigProblem } from '../config-problem.ts'
import type { Pool } from '../model.ts'

/**
 * Moves the common addresses of several pools from `ranges` to `overlaps`. Adds a problem for each overlap: to
 * `invalid` if it is within one pool, else to `conflicts`.
 */
export function separateOverlaps(
  pools: readonly Pool[],
  invalid: ConfigProblem[],
  conflicts: ConfigProblem[],
): readonly Pool[] {
  const withinPools = pools.filter(({ ranges }) => ranges.length > 1).flatMap(findOwnOverlaps)
  invalid.push(...withinPools.map((overlap) => toProblem(overlap, false)))
  if (withinPools.length > 0) return pools
  const overlaps = findOverlaps(pools)
  if (overlaps.length === 0) return pools
  conflicts.push(...overlaps.map((overlap) => toProblem(overlap, true)))
  /** Common parts of each range with others, lowest first. */
  const common = new Map<WrittenRange, IpRange[]>()
  for (const { first, second } of overlaps) {
    const parts = intersect([first.range], second.range)
    for (const { range } of [first, second])
      common.set(range, (common.get(range) ?? []).concat(parts))
  }
  return pools.map((pool) => {
    const parts = pool.ranges.flatMap((range) => common.get(range) ?? [])
    if (parts.length === 0) return pool
    const ranges = pool.ranges.flatMap((range) => cutOut(range, common.get(range) ?? []))
    return { ...pool, ranges, overlaps: parts }
  })
}

interface NamedRange {
  readonly pool: string
  readonly range: WrittenRange
}

/** The pool of `first` comes first by name, so that the order of creation does not matter. */
interface Overlap {
  readonly first: NamedRange
  readonly second: NamedRange
}

/**
 * Returns overlaps that cover all common addresses. Compares each range only with the one that ends last among
 * those before it, so that the cost is O(n log n).
 */
function findOverlaps(pools: readonly Pool[]): readonly Overlap[] {
  const overlaps: Overlap[] = []
  const ranges = pools
    .flatMap((pool) => pool.ranges.map((range) => ({ pool: pool.name, range })))
    .sort((a, b) => compareRanges(a.range, b.range))
  let widest = ranges[0]
  for (const current of ranges.slice(1)) {
    if (widest && rangesOverlap(widest.range, current.range)) {
      const [first, second] = widest.pool <= current.pool ? [widest, current] : [current, widest]
      overlaps.push({ first, second })
      if (current.range.last <= widest.range.last) continue
    }
    widest = current
  }
  return overlaps
}

const findOwnOverlaps = memoize((pool: Pool) => findOverlaps([pool]))

function toProblem({ first, second }: Overlap, transient: boolean): ConfigProblem {
  const message =
    `CIDR "${second.range.text}" in pool "${second.pool}" overlaps with already ` +
    `defined CIDR "${first.range.text}" in pool "${first.pool}"`
  const object = `IPAddressPool/${second.pool}`
  return { object, path: 'spec.addresses', message, transient, metallbError: message }
}
