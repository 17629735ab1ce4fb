import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import type { Pool } from '../../config/model.ts'
import { formatIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { parseRange } from '../../net/ip-range.ts'
import type { WrittenRange } from '../../net/ip-range.ts'
import { AddressIndex } from './address-index.ts'
import { MinHeap } from './min-heap.ts'
import { PoolRange, countUsable, isUsable } from './pool-range.ts'

const range = (text: string): WrittenRange => {
  const parsed = parseRange(text)
  assert.ok(parsed.ok, text)
  return parsed.value
}
const poolOf = (name: string, ranges: string[], avoidBuggyIPs = false): Pool => ({
  name,
  labels: {},
  ranges: ranges.map(range),
  autoAssign: true,
  avoidBuggyIPs,
})
const mapOf = (...pools: Pool[]) => new Map(pools.map((pool) => [pool.name, pool]))

function indexOf(...args: Parameters<AddressIndex['setPools']>): AddressIndex {
  const addresses = new AddressIndex()
  addresses.setPools(...args)
  return addresses
}

test('ipam/min-heap: returns each number once, smallest first', async () => {
  await fc.assert(
    fc.property(fc.array(fc.bigInt({ min: 0n, max: 30n })), (values) => {
      const heap = new MinHeap()
      for (const value of values) heap.add(value)
      const out: bigint[] = []
      for (let it = heap.min; it !== undefined; it = heap.min) {
        out.push(it)
        heap.removeMin()
      }
      assert.deepEqual(
        out,
        [...new Set(values)].sort((a, b) => (a < b ? -1 : 1)),
      )
    }),
  )
})

test('ipam/address-index: finds the same lowest available address as a naive search', async () => {
  const pool = poolOf('p', ['10.0.1.0/29', '10.0.0.252-10.0.0.255'], true)
  // Unsorted: two overlap, one covers parts of both ranges, one is inside another.
  const reserved = [
    '10.0.1.4-10.0.1.5',
    '10.0.1.3-10.0.1.4',
    '10.0.0.254-10.0.1.1',
    '10.0.1.4-10.0.1.4',
  ].map(range)
  const order = pool.ranges.flatMap(({ family, first, last }) =>
    Array.from({ length: Number(last - first) + 1 }, (_, i): Ip => ({
      family,
      value: first + BigInt(i),
    })),
  )
  const looksUsable = (ip: Ip) => !/\.(0|255)$/.test(formatIp(ip))
  const isFree = (ip: Ip) =>
    looksUsable(ip) && !reserved.some(({ first, last }) => ip.value >= first && ip.value <= last)
  const step = fc.tuple(
    fc.nat(order.length - 1),
    fc.constantFrom('a', 'b'),
    fc.constantFrom('take', 'release', 'lowest'),
  )
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 80 }), (steps) => {
      const addresses = indexOf(mapOf(pool), new Map([['p', reserved]]))
      const held = new Map<string, Set<string>>()
      const isHeld = (ip: Ip) => (held.get(formatIp(ip))?.size ?? 0) > 0
      for (const [index, who, what] of steps) {
        const lowest = order.find((ip) => isFree(ip) && !isHeld(ip))
        assert.deepEqual(addresses.lowestAvailable(pool, 4), lowest)
        const ip = what === 'lowest' ? lowest : order[index]
        if (!ip) continue
        const holders = held.get(formatIp(ip)) ?? new Set()
        held.set(formatIp(ip), holders)
        if (what === 'release') {
          addresses.release(ip, who)
          holders.delete(who)
        } else {
          addresses.assign(ip, who)
          holders.add(who)
        }
        assert.deepEqual(new Set(addresses.holders(ip)), holders)
        assert.deepEqual(addresses.count('p', 4), {
          total: BigInt(order.filter(looksUsable).length),
          inUse: order.filter(isHeld).length,
          available: BigInt(order.filter((it) => isFree(it) && !isHeld(it)).length),
        })
      }
    }),
    { numRuns: 300 },
  )
})

test('ipam/pool-range: the number of usable addresses is right for any range', async () => {
  await fc.assert(
    fc.property(fc.nat(600), fc.nat(600), fc.boolean(), (from, size, avoidBuggyIPs) => {
      const [first, last] = [BigInt(from), BigInt(from + size)]
      let usable = 0n
      for (let value = first; value <= last; value++) {
        if (isUsable({ avoidBuggyIPs }, { family: 4, value })) usable++
      }
      assert.equal(countUsable({ avoidBuggyIPs }, { family: 4, first, last }), usable)
    }),
  )
})

test('ipam/address-index: finds the pool of an address among many', () => {
  const pools = Array.from({ length: 300 }, (_, i) =>
    poolOf(`p${i}`, [
      `10.${i % 7}.${i % 250}.${i % 13}/32`,
      `fd00:${(i * 7919).toString(16).slice(-4)}::/64`,
    ]),
  )
  const addresses = indexOf(mapOf(...pools))
  for (const pool of pools.slice(0, 90)) {
    for (const { family, first, last } of pool.ranges) {
      const at = (value: bigint) =>
        addresses
          .poolOf({ family, value })
          ?.ranges.some((it) => value >= it.first && value <= it.last)
      assert.ok(at(first) && at(last))
    }
  }
  assert.equal(addresses.poolOf({ family: 4, value: 1n }), undefined)
  assert.equal(addresses.poolOf({ family: 6, value: 1n }), undefined)
})

test('ipam/address-index: skips a reserved /49 of a /48 at once', () => {
  const pool = poolOf('p', ['fd00::/48'])
  const addresses = indexOf(mapOf(pool), new Map([['p', [range('fd00::/49')]]]))
  const first = addresses.lowestAvailable(pool, 6)
  assert.equal(first && formatIp(first), 'fd00:0:0:8000::1')
  // One address of each /64 is anycast.
  assert.equal(addresses.count('p', 6).available, 2n ** 79n - 2n ** 15n)
  assert.equal(addresses.count('p', 6).total, 2n ** 80n)
})

test('ipam/pool-range: does not search all used addresses after a release', () => {
  const all = range('10.0.0.0/16')
  const poolRange = new PoolRange(poolOf('p', ['10.0.0.0/16']), 0, all, [], [])
  const inUse = new Set<bigint>()
  let lookups = 0
  const allocate = () => {
    const value = poolRange.lowestAvailable((it) => {
      lookups++
      return inUse.has(it)
    })
    assert.ok(value !== undefined)
    inUse.add(value)
    poolRange.assign(value)
    return value
  }
  for (let i = 0; i < 1000; i++) allocate()
  lookups = 0
  for (let i = 0; i < 1000; i++) {
    const value = all.first + (i % 2 === 0 ? 0n : 999n)
    inUse.delete(value)
    poolRange.release(value)
    assert.equal(allocate(), value)
  }
  assert.ok(lookups <= 2000, `${lookups} lookups`)
})
