/** Operations on sorted lists of address ranges. */
import type { Family, Ip } from './ip.ts'
import { rangeContains, rangesOverlap } from './ip-range.ts'
import type { IpRange } from './ip-range.ts'

/** Orders by family, then by first address. */
export const compareRanges = (a: IpRange, b: IpRange): number =>
  a.family - b.family || (a.first < b.first ? -1 : a.first > b.first ? 1 : 0)

/** Returns the index of the range that contains the address, or -1 (binary search). The ranges do not overlap. */
export function indexOfRange(sorted: readonly IpRange[], ip: Ip): number {
  let low = 0
  let high = sorted.length - 1
  while (low <= high) {
    const middle = (low + high) >> 1
    const range = sorted[middle]
    if (!range) return -1
    if (rangeContains(range, ip)) return middle
    if (ip.family === range.family ? ip.value < range.first : ip.family < range.family)
      high = middle - 1
    else low = middle + 1
  }
  return -1
}

/** Returns a function that finds the item of each range that contains an address. The ranges may overlap. */
export function indexRanges<T>(
  items: Iterable<T>,
  rangesOf: (item: T) => readonly IpRange[],
): (ip: Ip) => T[] {
  const entries = [...items].flatMap((item) => rangesOf(item).map((range) => ({ item, range })))
  /** Each has the entries that overlap each other: mostly one. */
  const spans: { family: Family; first: bigint; last: bigint; entries: typeof entries }[] = []
  for (const entry of entries.sort((a, b) => compareRanges(a.range, b.range))) {
    const { family, first, last } = entry.range
    const span = spans.at(-1)
    if (span && rangesOverlap(span, entry.range)) {
      span.entries.push(entry)
      if (last > span.last) span.last = last
    } else spans.push({ family, first, last, entries: [entry] })
  }
  return (ip) =>
    (spans[indexOfRange(spans, ip)]?.entries ?? [])
      .filter(({ range }) => rangeContains(range, ip))
      .map(({ item }) => item)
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

/** Returns a function that tests whether a range overlaps one of `ranges` (binary search). These may overlap. */
export function overlapsAny(ranges: readonly IpRange[]): (range: IpRange) => boolean {
  /** Without ranges inside another one, so that the last addresses ascend, too. */
  const sorted: IpRange[] = []
  for (const range of ranges.toSorted(compareRanges)) {
    const previous = sorted.at(-1)
    if (previous?.family !== range.family || range.last > previous.last) sorted.push(range)
  }
  return (range) => {
    let low = 0
    let high = sorted.length - 1
    while (low <= high) {
      const middle = (low + high) >> 1
      const other = sorted[middle] as IpRange
      if (rangesOverlap(range, other)) return true
      if (compareRanges(range, other) < 0) high = middle - 1
      else low = middle + 1
    }
    return false
  }
}
