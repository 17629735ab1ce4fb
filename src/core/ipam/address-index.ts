/** Index of the addresses in use and of the pools' ranges. Rebuilt when pools change. */
import type { Pool } from '../config/model.ts'
import type { Family, Ip } from '../net/ip.ts'
import type { IpRange } from '../net/ip-range.ts'
import { compareRanges, indexOfRange } from '../net/sorted-ranges.ts'
import { PoolRange } from './pool-range.ts'

export type AddressKey = number | string

/** Returns a map key for the address: faster than its text. */
export const ipKey = ({ family, value }: Ip): AddressKey =>
  family === 4 ? Number(value) : value.toString(36)

/** Numbers of addresses of one family in one pool. */
export interface AddressCounts {
  /** Usable addresses, including reserved ones. */
  readonly total: bigint
  /** Addresses with at least one holder. */
  readonly inUse: number
  /** Addresses for Services that do not request an exact address. */
  readonly available: bigint
}

export class AddressIndex {
  /** Keys of the Services by address. Most addresses have one holder, which needs no set. */
  readonly #holders = new Map<AddressKey, string | Set<string>>()
  /** Ranges of all pools, sorted. */
  readonly #ranges: readonly PoolRange[]
  /** Ranges in the order of the spec. */
  readonly #rangesByPool: ReadonlyMap<string, readonly PoolRange[]>

  /** `reserved`: by pool, only assigned on request. `unusable`: never assigned. Pools must not overlap. */
  constructor(
    pools: ReadonlyMap<string, Pool> = new Map(),
    reserved: ReadonlyMap<string, readonly IpRange[]> = new Map(),
    unusable: readonly IpRange[] = [],
  ) {
    this.#rangesByPool = new Map(
      [...pools.values()].map((pool) => [
        pool.name,
        pool.ranges.map(
          (range, index) =>
            new PoolRange(pool, index, range, reserved.get(pool.name) ?? [], unusable),
        ),
      ]),
    )
    this.#ranges = [...this.#rangesByPool.values()].flat().sort(compareRanges)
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
  }

  poolOf(ip: Ip): Pool | undefined {
    return this.#findRange(ip)?.pool
  }

  /** Returns false for addresses that a Service must request. */
  isAutoAssignable(ip: Ip): boolean {
    return this.#findRange(ip)?.isAutoAssignable(ip.value) ?? false
  }

  /** Returns the lowest address without a holder; ranges in the order of the spec. */
  lowestAvailable(pool: Pool, family: Family, except: readonly Ip[] = []): Ip | undefined {
    const values = except.filter((ip) => ip.family === family).map(({ value }) => value)
    for (const range of this.#rangesByPool.get(pool.name) ?? []) {
      if (range.family !== family) continue
      const isInUse = (value: bigint) => this.#holders.has(ipKey({ family, value }))
      const value = range.lowestAvailable(isInUse, values)
      if (value !== undefined) return { family, value }
    }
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
