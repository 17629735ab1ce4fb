/** Operations on sorted lists of address ranges that do not overlap. */
import { compareIp } from './ip.ts'
import type { Ip } from './ip.ts'
import { rangeContains, rangesOverlap } from './ip-range.ts'
import type { IpRange } from './ip-range.ts'

/** Orders by family, then by first address. */
export const compareRanges = (a: IpRange, b: IpRange): number => compareIp(firstIp(a), firstIp(b))

/** Returns the index of the range that contains the address, or -1 (binary search). */
export function indexOfRange(sorted: readonly IpRange[], ip: Ip): number {
  let low = 0
  let high = sorted.length - 1
  while (low <= high) {
    const middle = (low + high) >> 1
    const range = sorted[middle]
    if (!range) return -1
    if (rangeContains(range, ip)) return middle
    if (compareIp(ip, firstIp(range)) < 0) high = middle - 1
    else low = middle + 1
  }
  return -1
}

/** Returns the parts of `ranges` inside `outer`: sorted, overlaps merged. */
export function intersect(ranges: readonly IpRange[], outer: IpRange): readonly IpRange[] {
  const result: IpRange[] = []
  for (const range of ranges.filter((it) => rangesOverlap(it, outer)).sort(compareRanges)) {
    const first = range.first > outer.first ? range.first : outer.first
    const last = range.last < outer.last ? range.last : outer.last
    const previous = result.at(-1)
    if (!previous || first > previous.last) result.push({ family: outer.family, first, last })
    else if (last > previous.last) result.splice(-1, 1, { ...previous, last })
  }
  return result
}

const firstIp = ({ family, first }: IpRange): Ip => ({ family, value: first })
