/** What an edit of a pool means for a speaker. Most edits only concern the addresses that the controller assigns next. */
import { isDeepStrictEqual } from 'node:util'
import type { Config, Pool } from '../../core/config/model.ts'
import { advertisementsOfPool } from '../../core/config/pool-index.ts'
import type { IpRange } from '../../core/net/ip-range.ts'
import { subtractRanges } from '../../core/net/sorted-ranges.ts'

/** Fields that matter only through the advertisements that select the pool, or only for the controller. */
const UNREAD_FIELDS = {
  labels: undefined,
  autoAssign: undefined,
  avoidBuggyIPs: undefined,
  maxAddressCount: undefined,
} as const satisfies Partial<Record<keyof Pool, undefined>>

/** Takes one of `changedPools`. Returns whom its change concerns: all Services of the pool, those whose addresses enter or leave its ranges, or none. */
export function comparePool(
  before: Config,
  after: Config,
  name: string,
): 'whole' | 'ranges' | 'none' {
  const [a, b] = [before.pools.get(name), after.pools.get(name)]
  // An unchanged pool has other advertisements.
  if (!a || !b || isDeepStrictEqual(a, b)) return 'whole'
  if (!isDeepStrictEqual(rulesOf(a, before), rulesOf(b, after))) return 'whole'
  return isDeepStrictEqual([a.ranges, a.overlaps], [b.ranges, b.overlaps]) ? 'none' : 'ranges'
}

/** Returns ranges with all addresses that can have entered or left the pool between these versions. */
export function findMovedRanges(a: Pool | undefined, b: Pool | undefined): readonly IpRange[] {
  const [before, after] = [a?.ranges ?? [], b?.ranges ?? []]
  const overlaps = [a, b].flatMap((it) => it?.overlaps ?? [])
  return [...subtractRanges(before, after), ...subtractRanges(after, before), ...overlaps]
}

const rulesOf = (pool: Pool, { l2Advertisements }: Config): unknown => ({
  ...pool,
  ...UNREAD_FIELDS,
  ranges: undefined,
  overlaps: undefined,
  // It limits which Services of other controllers are announced.
  serviceAllocation: pool.announceClasses && pool.serviceAllocation,
  advertisements: advertisementsOfPool(l2Advertisements, pool.name).map((it) => ({
    ...it,
    pools: undefined,
  })),
})
