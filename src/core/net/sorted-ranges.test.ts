import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { formatIp } from './ip.ts'
import type { IpRange } from './ip-range.ts'
import { listFewIps, subtractRanges } from './sorted-ranges.ts'

test('net/sorted-ranges: lists the addresses of ranges, unless they are too many', () => {
  const ranges = [
    { family: 4, first: 1n, last: 2n },
    { family: 6, first: 1n, last: 1n },
  ] as const
  assert.deepEqual(listFewIps(ranges, 3)?.map(formatIp), ['0.0.0.1', '0.0.0.2', '::1'])
  assert.equal(listFewIps(ranges, 2), undefined)
  assert.equal(listFewIps([{ family: 6, first: 0n, last: 2n ** 64n }], 5000), undefined)
})

/** Ranges that do not overlap, in any order. */
const disjointRanges = fc
  .uniqueArray(
    fc.record({ family: fc.constantFrom(4, 6), block: fc.nat(4), a: fc.nat(5), b: fc.nat(5) }),
    {
      selector: ({ family, block }) => `${family} ${block}`,
    },
  )
  .chain((all) =>
    fc.nat(5).map((shift) =>
      all.map(({ family, block, a, b }): IpRange => {
        const start = shift + 6 * block
        return {
          family,
          first: BigInt(start + Math.min(a, b)),
          last: BigInt(start + Math.max(a, b)),
        }
      }),
    ),
  )

test('net/sorted-ranges: subtracts ranges as sets of addresses do', async () => {
  const list = (ranges: readonly IpRange[]) => listFewIps(ranges, 1000)?.map(formatIp) ?? []
  await fc.assert(
    fc.property(disjointRanges, disjointRanges, (ranges, others) => {
      const expected = list(ranges).filter((it) => !list(others).includes(it))
      assert.deepEqual(list(subtractRanges(ranges, others)), expected)
    }),
  )
})
