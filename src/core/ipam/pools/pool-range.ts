/**
 * One range of a pool with its usage and its lowest available address. Memory grows with the addresses in
 * use, not with the size of the range.
 */
import type { Pool } from '../../config/model.ts'
import type { Family, Ip } from '../../net/ip.ts'
import { SUBNET_SIZE, isSubnetRouterAnycast, rangeSize } from '../../net/ip-range.ts'
import type { IpRange } from '../../net/ip-range.ts'
import { MinHeap } from './min-heap.ts'
import { indexOfRange, intersect } from '../../net/sorted-ranges.ts'

type BuggyIpsOption = Pick<Pool, 'avoidBuggyIPs'>

/** Returns false for IPv4 addresses that end in .0 or .255 if the pool avoids them. */
export function isUsable({ avoidBuggyIPs }: BuggyIpsOption, ip: Ip): boolean {
  if (!avoidBuggyIPs || ip.family === 6) return true
  const lastByte = ip.value & 0xffn
  return lastByte !== 0n && lastByte !== 0xffn
}

/** Counts the usable addresses of the range. */
export function countUsable({ avoidBuggyIPs }: BuggyIpsOption, range: IpRange): bigint {
  if (!avoidBuggyIPs || range.family === 6) return rangeSize(range)
  return rangeSize(range) - countMatching(range, 256n, 0n) - countMatching(range, 256n, 0xffn)
}

/** Counts the addresses of the range with this remainder. */
function countMatching({ first, last }: IpRange, divisor: bigint, remainder: bigint): bigint {
  const countUpTo = (value: bigint) => (value < remainder ? 0n : (value - remainder) / divisor + 1n)
  return countUpTo(last) - countUpTo(first - 1n)
}

/** Counts the addresses of the range that Services get without a request, unless they are reserved. */
function countAutoAssignable(pool: BuggyIpsOption, range: IpRange): bigint {
  const anycast = range.family === 6 ? countMatching(range, SUBNET_SIZE, 0n) : 0n
  return countUsable(pool, range) - anycast
}

export class PoolRange implements IpRange {
  readonly family: Family
  readonly first: bigint
  readonly last: bigint
  readonly pool: Pool
  /** Position in spec.addresses of the pool. */
  readonly index: number
  /** Number of usable addresses, including reserved ones. */
  readonly total: bigint
  /** Never assigned, or only to Services that request them. */
  readonly #skipped: readonly IpRange[]
  readonly #autoAssignable: bigint
  #inUse = 0
  #autoAssignableInUse = 0
  /** Every available address below it is in `#released`. */
  #nextUnused: bigint
  /** May contain addresses that are in use again: `lowestAvailable` removes them. */
  readonly #released = new MinHeap()

  /** `reserved`: only assigned on request. `unusable`: never assigned. */
  constructor(
    pool: Pool,
    index: number,
    range: IpRange,
    reserved: readonly IpRange[],
    unusable: readonly IpRange[],
  ) {
    this.family = range.family
    this.first = range.first
    this.last = range.last
    this.pool = pool
    this.index = index
    this.#skipped = intersect([...reserved, ...unusable], range)
    this.total = subtract(countUsable, pool, range, intersect(unusable, range))
    this.#autoAssignable = subtract(countAutoAssignable, pool, range, this.#skipped)
    this.#nextUnused = range.first
  }

  /** Number of addresses that are assigned. */
  get inUse(): number {
    return this.#inUse
  }

  /** Number of addresses for Services that do not request an exact address. */
  get available(): bigint {
    return this.#autoAssignable - BigInt(this.#autoAssignableInUse)
  }

  /** Counts an address that gets its first holder. */
  assign(value: bigint): void {
    this.#inUse++
    if (this.isAutoAssignable(value)) this.#autoAssignableInUse++
  }

  /** Counts an address that lost its last holder. */
  release(value: bigint): void {
    this.#inUse--
    if (!this.isAutoAssignable(value)) return
    this.#autoAssignableInUse--
    this.offerAgain(value)
  }

  /** Lets `lowestAvailable` consider an address that it has skipped as in use. */
  offerAgain(value: bigint): void {
    if (value < this.#nextUnused) this.#released.add(value)
  }

  /** `except`: addresses to pass over. They stay available. */
  lowestAvailable(
    isInUse: (value: bigint) => boolean,
    except: readonly bigint[] = [],
  ): bigint | undefined {
    const passed: bigint[] = []
    const lowest = this.#dropWhile((value) => {
      if (isInUse(value)) return true
      if (except.includes(value)) passed.push(value)
      return except.includes(value)
    })
    for (const value of passed) this.#released.add(value)
    return lowest
  }

  /** Returns the lowest address that is not in use. Later searches skip those before it, until they are released. */
  #dropWhile(isInUse: (value: bigint) => boolean): bigint | undefined {
    for (let min = this.#released.min; min !== undefined; min = this.#released.min) {
      if (!isInUse(min)) return min
      this.#released.removeMin()
    }
    while (this.#nextUnused <= this.last) {
      const skipped = this.#findSkipped(this.#nextUnused)
      if (skipped) this.#nextUnused = skipped.last + 1n
      else if (this.isAutoAssignable(this.#nextUnused) && !isInUse(this.#nextUnused)) {
        return this.#nextUnused
      } else this.#nextUnused++
    }
    return undefined
  }

  /** Returns false for addresses that are reserved, unusable or anycast. */
  isAutoAssignable(value: bigint): boolean {
    const ip = { family: this.family, value }
    return isUsable(this.pool, ip) && !isSubnetRouterAnycast(ip) && !this.#findSkipped(value)
  }

  #findSkipped(value: bigint): IpRange | undefined {
    if (this.#skipped.length === 0) return undefined
    return this.#skipped[indexOfRange(this.#skipped, { family: this.family, value })]
  }
}

/** Counts the addresses of the range that are in none of its `parts`. */
const subtract = (
  count: (pool: BuggyIpsOption, range: IpRange) => bigint,
  pool: BuggyIpsOption,
  range: IpRange,
  parts: readonly IpRange[],
): bigint => parts.reduce((sum, part) => sum - count(pool, part), count(pool, range))
