/**
 * An orphan is an address that a Service still has although its pool has lost it. A running speaker goes on announcing it as a part
 * of that pool, until the controller releases it: the pool may come back, or the edit be undone. All else follows the new configuration.
 */
import { byName } from '../compare.ts'
import type { Ip } from '../net/ip.ts'
import { singleRange } from '../net/ip-range.ts'
import type { Pool } from './model.ts'

export interface Orphan {
  /** Key of the Service. */
  readonly service: string
  readonly ip: Ip
  /** As it was while it contained the address. */
  readonly pool: Pool
}

/** Adds each orphan to the pool of its name. A deleted pool stays without ranges. `pools` and the result are in order of name. */
export function withOrphans(pools: readonly Pool[], orphans: readonly Orphan[]): readonly Pool[] {
  if (orphans.length === 0) return pools
  const all = new Map(pools.map((pool) => [pool.name, pool]))
  for (const [former, own] of Map.groupBy(orphans, ({ pool }) => pool)) {
    const pool = all.get(former.name) ?? { ...former, ranges: [], overlaps: [] }
    all.set(pool.name, { ...pool, orphans: own.map(({ ip }) => singleRange(ip)) })
  }
  return [...all.values()].sort(byName)
}
