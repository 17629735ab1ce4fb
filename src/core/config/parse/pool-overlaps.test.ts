import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { parseIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { formatRange, rangeContains } from '../../net/ip-range.ts'
import type { IpRange } from '../../net/ip-range.ts'
import type { Pool } from '../model.ts'
import { parseConfig } from './config.ts'

const parse = (pools: Readonly<Record<string, readonly string[]>>) =>
  parseConfig({
    pools: Object.entries(pools).map(([name, addresses]) => ({
      metadata: { name },
      spec: { addresses },
    })),
    l2Advertisements: [],
  })

test('config/pool-overlaps: the rest of both pools stays in use', () => {
  const parsed = parse({ wide: ['10.0.0.0/28', 'fd00::/64'], gateway: ['10.0.0.4/31'] })
  assert.ok(parsed.ok)
  const [gateway, wide] = [...parsed.config.pools.values()]
  assert.deepEqual(wide?.ranges.map(formatRange), [
    '10.0.0.0-10.0.0.3',
    '10.0.0.6-10.0.0.15',
    'fd00::-fd00::ffff:ffff:ffff:ffff',
  ])
  assert.deepEqual(gateway?.ranges, [])
  for (const pool of [wide, gateway]) {
    assert.deepEqual(pool?.overlaps?.map(formatRange), ['10.0.0.4-10.0.0.5'])
  }
  const message =
    'CIDR "10.0.0.0/28" in pool "wide" overlaps with already defined CIDR "10.0.0.4/31" in pool "gateway"'
  const place = { object: 'IPAddressPool/wide', path: 'spec.addresses' }
  assert.deepEqual(parsed.conflicts, [
    { ...place, message, transient: true, metallbError: message },
  ])
})

test('config/pool-overlaps: pools without overlaps have no such field', () => {
  const parsed = parse({ a: ['10.0.0.0/28'], b: ['10.0.0.16/28'] })
  assert.ok(parsed.ok)
  assert.deepEqual(parsed.conflicts, [])
  assert.ok([...parsed.config.pools.values()].every((pool) => !('overlaps' in pool)))
})

const contains = (ranges: readonly IpRange[], ip: Ip) =>
  ranges.some((range) => rangeContains(range, ip))

test('config/pool-overlaps: an address is in the ranges of one pool, or in the overlaps of several', async () => {
  const block = fc
    .tuple(fc.nat(30), fc.nat(8))
    .map(([first, more]) => [first, first + more] as const)
  const blocks = fc.array(block, { minLength: 1, maxLength: 3 })
  await fc.assert(
    fc.property(fc.array(blocks, { maxLength: 5 }), (lists) => {
      const pools = Object.fromEntries(
        lists.map((list, i) => [`p${i}`, list.map(([a, b]) => `10.0.0.${a}-10.0.0.${b}`)]),
      )
      const parsed = parse(pools)
      const isValid = lists.every((list) =>
        list.every(([a, b], i) => list.slice(i + 1).every(([c, d]) => b < c || d < a)),
      )
      assert.equal(parsed.ok, isValid)
      if (!parsed.ok) return
      for (let value = 0; value < 40; value++) {
        const ip = parseIp(`10.0.0.${value}`)
        assert.ok(ip)
        const owners = lists.filter((list) =>
          list.some(([a, b]) => a <= value && value <= b),
        ).length
        const all: readonly Pool[] = [...parsed.config.pools.values()]
        const inRanges = all.filter(({ ranges }) => contains(ranges, ip)).length
        const inOverlaps = all.filter(({ overlaps = [] }) => contains(overlaps, ip)).length
        assert.deepEqual([inRanges, inOverlaps], owners === 1 ? [1, 0] : [0, owners])
      }
    }),
  )
})
