/** Index of the addresses in use, of former ones, and of the pools' ranges. */
import { changeSorted } from '../../list-changes.ts'
import type { Pool } from '../../config/model.ts'
import { includesIp } from '../../net/ip.ts'
import type { Family, Ip } from '../../net/ip.ts'
import { rangesOverlap } from '../../net/ip-range.ts'
import type { IpRange } from '../../net/ip-range.ts'
import { compareRanges, indexOfRange, listFewIps } from '../../net/sorted-ranges.ts'
import { PoolRange } from './pool-range.ts'

export type AddressKey = number | string

/** Returns a map key for the address: faster than its text. */
export const ipKey = ({ family, value }: Ip): AddressKey =>
  family === 4 ? Number(value) : value.toString(16)

const ipOfKey = (key: AddressKey): Ip =>
  typeof key === 'number'
    ? { family: 4, value: BigInt(key) }
    : { family: 6, value: BigInt(`0x${key}`) }

/** Numbers of addresses of one family in one pool. */
export interface AddressCounts {
  /** Usable addresses, including reserved ones. */
  readonly total: bigint
  /** Addresses with at least one holder. */
  readonly inUse: number
  /** Addresses for Services that do not request an exact address. */
  readonly available: bigint
}

const queueKey = (pool: string, family: Family): string => `${family}/${pool}`

export class AddressIndex {
  /** Keys of the Services by address. Most addresses have one holder, which needs no set. */
  readonly #holders = new Map<AddressKey, string | Set<string>>()
  /** Former addresses of Services, each with the number of records that have it. That which became free first comes first. */
  readonly #remembered = new Map<AddressKey, { readonly ip: Ip; count: number }>()
  /** Those of them that are available, in the same order, by `queueKey`. */
  readonly #queues = new Map<string, Map<AddressKey, Ip>>()
  /** Ranges of all pools, sorted. */
  #ranges: readonly PoolRange[] = []
  /** Ranges in the order of the spec. */
  readonly #rangesByPool = new Map<string, readonly PoolRange[]>()

  /**
   * Replaces the pools with these names; undefined: it is gone. `reserved`: by pool, only assigned on request. `unusable`: never
   * assigned. Pools must not overlap.
   */
  setPools(
    pools: ReadonlyMap<string, Pool | undefined>,
    reserved: ReadonlyMap<string, readonly IpRange[]> = new Map(),
    unusable: readonly IpRange[] = [],
  ): void {
    const removed = [...pools.keys()].flatMap((name) => this.#rangesByPool.get(name) ?? [])
    const added = [...pools].flatMap(([name, pool]) => {
      for (const family of [4, 6] as const) this.#queues.delete(queueKey(name, family))
      this.#rangesByPool.delete(name)
      if (!pool) return []
      const ranges = pool.ranges.map(
        (range, index) => new PoolRange(pool, index, range, reserved.get(name) ?? [], unusable),
      )
      this.#rangesByPool.set(name, ranges)
      return ranges
    })
    added.sort(compareRanges)
    this.#ranges = changeSorted(this.#ranges, { removed, added }, compareRanges)
    if (added.length === 0) return
    for (const ip of this.#mayBeHeldIn(added)) added[indexOfRange(added, ip)]?.assign(ip.value)
    for (const [key, { ip }] of this.#remembered) {
      if (indexOfRange(added, ip) >= 0 && !this.#holders.has(key)) this.#queueOf(ip)?.set(key, ip)
    }
  }

  /** Returns the held addresses of the ranges, or all held ones if that is faster. */
  #mayBeHeldIn(ranges: readonly IpRange[]): Iterable<Ip> {
    return (
      listFewIps(ranges, this.#holders.size)?.filter((ip) => this.#holders.has(ipKey(ip))) ??
      this.#holders.keys().map(ipOfKey)
    )
  }

  /** Returns the pools that have addresses of these ranges. */
  poolsIn(ranges: readonly IpRange[]): readonly Pool[] {
    const found = ranges.flatMap((range) =>
      range.first === range.last
        ? (this.#findRange({ family: range.family, value: range.first }) ?? [])
        : this.#ranges.filter((it) => rangesOverlap(it, range)),
    )
    return [...new Set(found.map(({ pool }) => pool))]
  }

  countHolders(ip: Ip): number {
    const holders = this.#holders.get(ipKey(ip))
    return typeof holders === 'string' ? 1 : (holders?.size ?? 0)
  }

  isHolder(ip: Ip, service: string): boolean {
    const holders = this.#holders.get(ipKey(ip))
    return holders === service || (holders instanceof Set && holders.has(service))
  }

  /** Returns the keys of the Services that hold the address. */
  holders(ip: Ip): Iterable<string> {
    const holders = this.#holders.get(ipKey(ip))
    return typeof holders === 'string' ? [holders] : (holders ?? [])
  }

  assign(ip: Ip, service: string): void {
    const key = ipKey(ip)
    const holders = this.#holders.get(key)
    if (holders === undefined) {
      this.#holders.set(key, service)
      this.#findRange(ip)?.assign(ip.value)
      if (this.#remembered.has(key)) this.#queueOf(ip)?.delete(key)
    } else if (holders instanceof Set) holders.add(service)
    else this.#holders.set(key, new Set([holders, service]))
  }

  release(ip: Ip, service: string): void {
    const key = ipKey(ip)
    const holders = this.#holders.get(key)
    if (holders instanceof Set) {
      holders.delete(service)
      if (holders.size > 0) return
    } else if (holders !== service) return
    this.#holders.delete(key)
    this.#findRange(ip)?.release(ip.value)
    const remembered = this.#remembered.get(key)
    if (!remembered) return
    this.#remembered.delete(key)
    this.remember(ip, remembered.count)
  }

  /** Counts a record that has the address as a former one. */
  remember(ip: Ip, count = 1): void {
    const key = ipKey(ip)
    const remembered = this.#remembered.get(key)
    if (remembered) return void (remembered.count += count)
    this.#remembered.set(key, { ip, count })
    if (!this.#holders.has(key)) this.#queueOf(ip)?.set(key, ip)
  }

  forget(ip: Ip): void {
    const key = ipKey(ip)
    const remembered = this.#remembered.get(key)
    if (!remembered || --remembered.count > 0) return
    this.#remembered.delete(key)
    if (this.#queueOf(ip)?.delete(key)) this.#findRange(ip)?.offerAgain(ip.value)
  }

  isRemembered(ip: Ip): boolean {
    return this.#remembered.has(ipKey(ip))
  }

  /** Returns undefined for an address that a Service must request. */
  #queueOf(ip: Ip): Map<AddressKey, Ip> | undefined {
    const range = this.#findRange(ip)
    if (!range?.isAutoAssignable(ip.value)) return undefined
    const key = queueKey(range.pool.name, ip.family)
    const queue = this.#queues.get(key) ?? new Map<AddressKey, Ip>()
    this.#queues.set(key, queue)
    return queue
  }

  poolOf(ip: Ip): Pool | undefined {
    return this.#findRange(ip)?.pool
  }

  /** Returns false for addresses that a Service must request. */
  isAutoAssignable(ip: Ip): boolean {
    return this.#findRange(ip)?.isAutoAssignable(ip.value) ?? false
  }

  /** Returns the lowest address that has no holder and is no former one; ranges in the order of the spec. */
  lowestAvailable(pool: Pool, family: Family, except: readonly Ip[] = []): Ip | undefined {
    const values = except.filter((ip) => ip.family === family).map(({ value }) => value)
    for (const range of this.#rangesByPool.get(pool.name) ?? []) {
      if (range.family !== family) continue
      const isInUse = (value: bigint) => {
        const key = ipKey({ family, value })
        return this.#holders.has(key) || this.#remembered.has(key)
      }
      const value = range.lowestAvailable(isInUse, values)
      if (value !== undefined) return { family, value }
    }
    return undefined
  }

  /** Returns the former address that has been free for the longest time: the Service that had it is least likely to return. */
  oldestRemembered(pool: Pool, family: Family, except: readonly Ip[] = []): Ip | undefined {
    const queue = this.#queues.get(queueKey(pool.name, family))
    for (const ip of queue?.values() ?? []) if (!includesIp(except, ip)) return ip
    return undefined
  }

  /**
   * Returns true if `a` is assigned before `b`: order of the ranges, then of the addresses. Both are in one
   * pool.
   */
  precedes(a: Ip, b: Ip): boolean {
    const [first, second] = [this.#findRange(a)?.index ?? 0, this.#findRange(b)?.index ?? 0]
    return first < second || (first === second && a.value < b.value)
  }

  count(pool: string, family: Family): AddressCounts {
    const ranges = (this.#rangesByPool.get(pool) ?? []).filter((it) => it.family === family)
    return {
      total: ranges.reduce((sum, it) => sum + it.total, 0n),
      inUse: ranges.reduce((sum, it) => sum + it.inUse, 0),
      available: ranges.reduce((sum, it) => sum + it.available, 0n),
    }
  }

  #findRange(ip: Ip): PoolRange | undefined {
    return this.#ranges[indexOfRange(this.#ranges, ip)]
  }
}
