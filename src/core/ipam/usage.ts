/** Pool usage, and the thresholds at which a pool warns (bellwether.io/warn-at-usage). */
import type { Pool } from '../config/model.ts'
import type { Family } from '../net/ip.ts'
import { ipKey } from './pools/address-index.ts'
import type { AddressCounts, AddressKey } from './pools/address-index.ts'
import { AddressChooser } from './decision/choose-addresses.ts'
import type { Ledger } from './ledger/ledger.ts'
import { NOT_SHARED } from './ledger/sharing.ts'

type ByFamily<T> = Readonly<Record<Family, T>>

export interface PoolUsage {
  /** Existing Services with an address of the pool. */
  readonly services: number
  /** Addresses of existing Services; a shared address counts once. */
  readonly assigned: ByFamily<number>
  /** Addresses that are only retained for deleted Services. */
  readonly retained: ByFamily<number>
  /** Addresses for Services that do not request an exact address: neither reserved nor retained. */
  readonly available: ByFamily<bigint>
  /** All usable addresses, including reserved ones. */
  readonly total: ByFamily<bigint>
  /** The pool has addresses of the family, but none for a Service that requests no exact address. */
  readonly exhausted: ByFamily<boolean>
}

/** Returns the usage of these pools, by default of all, without those that do not exist. */
export function countUsage(
  ledger: Ledger,
  names: Iterable<string> = ledger.pools.byName.keys(),
): ReadonlyMap<string, PoolUsage> {
  const onlyRetained = findOnlyRetained(ledger)
  const anyone = new AddressChooser(ledger, { service: '', sharing: NOT_SHARED })
  const isExhausted = ({ total, available }: AddressCounts, pool: Pool, family: Family) =>
    total > 0n && available === 0n && anyone.findLastResort(pool, family) === undefined
  return new Map(
    [...names].flatMap((pool) => {
      const object = ledger.pools.byName.get(pool)
      if (!object) return []
      const [ipv4, ipv6] = [
        ledger.pools.addresses.count(pool, 4),
        ledger.pools.addresses.count(pool, 6),
      ]
      const retained = {
        4: onlyRetained.get(`${pool} 4`)?.size ?? 0,
        6: onlyRetained.get(`${pool} 6`)?.size ?? 0,
      }
      const usage: PoolUsage = {
        services: ledger.servicesByPool.get(pool),
        assigned: { 4: ipv4.inUse - retained[4], 6: ipv6.inUse - retained[6] },
        retained,
        available: { 4: ipv4.available, 6: ipv6.available },
        total: { 4: ipv4.total, 6: ipv6.total },
        exhausted: { 4: isExhausted(ipv4, object, 4), 6: isExhausted(ipv6, object, 6) },
      }
      return [[pool, usage] as const]
    }),
  )
}

/** Returns the addresses that only deleted Services hold, by pool and family. */
function findOnlyRetained(ledger: Ledger): ReadonlyMap<string, ReadonlySet<AddressKey>> {
  const result = new Map<string, Set<AddressKey>>()
  for (const { ips } of ledger.retained.values()) {
    for (const ip of ips.filter((it) => !ledger.hasExisting(it))) {
      const pool = ledger.pools.poolOf([ip])
      // No pool counts an address that several contain, or none any more.
      if (!pool) continue
      const key = `${pool.name} ${ip.family}`
      result.set(key, (result.get(key) ?? new Set()).add(ipKey(ip)))
    }
  }
  return result
}

export interface FamilyUsage {
  readonly family: Family
  /** Assigned and retained addresses. */
  readonly inUse: number
  /** Addresses in use and available ones. */
  readonly capacity: bigint
  /** Rounded down: 100 means that no address is left. */
  readonly percent: number
}

/** Returns the usage of the fuller family, or undefined if the pool has no assignable address. */
export function highestUsage({
  assigned,
  retained,
  available,
}: Pick<PoolUsage, 'assigned' | 'retained' | 'available'>): FamilyUsage | undefined {
  const both = ([4, 6] as const).map((family) => {
    const inUse = assigned[family] + retained[family]
    const capacity = BigInt(inUse) + available[family]
    const percent = capacity === 0n ? 0 : Number((100n * BigInt(inUse)) / capacity)
    return { family, inUse, capacity, percent }
  })
  return both.filter(({ capacity }) => capacity > 0n).sort((a, b) => b.percent - a.percent)[0]
}

export function describeUsage({ family, inUse, capacity, percent }: FamilyUsage): string {
  return `${inUse} of ${capacity} IPv${family} addresses in use (${percent} %)`
}

/** Usage must fall by so many percentage points before a threshold can be reached again. */
const HYSTERESIS = 5

/** Returns the reached threshold; 0: none. `thresholds`: percentages, ascending. */
export function reachedThreshold(
  thresholds: readonly number[],
  percent: number,
  previous: number,
): number {
  const reached = thresholds.findLast((threshold) => threshold <= percent) ?? 0
  const staysAtPrevious =
    previous > reached && thresholds.includes(previous) && percent > previous - HYSTERESIS
  return staysAtPrevious ? previous : reached
}
