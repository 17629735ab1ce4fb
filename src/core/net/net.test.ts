import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { compareIp, formatIp, ipFromBytes, ipToBytes, parseIp } from './ip.ts'
import type { Ip } from './ip.ts'
import { formatMac, parseMac } from './mac.ts'
import { formatRange, parseRange, rangeContains, rangeSize, rangesOverlap } from './ip-range.ts'

const anyIp: fc.Arbitrary<Ip> = fc.oneof(
  fc.bigInt(0n, 2n ** 32n - 1n).map((value) => ({ family: 4 as const, value })),
  // Above ::ffff:ffff:ffff, where the IPv4-mapped range ends.
  fc.bigInt(2n ** 48n, 2n ** 128n - 1n).map((value) => ({ family: 6 as const, value })),
)

for (const [text, canonical] of [
  ['172.18.0.10', '172.18.0.10'],
  ['0.0.0.0', '0.0.0.0'],
  ['255.255.255.255', '255.255.255.255'],
  ['fd00:18:0:0:0:0:0:1', 'fd00:18::1'],
  ['FD00::A', 'fd00::a'],
  ['::', '::'],
  ['::ffff:10.0.0.1', '10.0.0.1'],
] as const) {
  test(`net/ip: ${text} is ${canonical}`, () => {
    const ip = parseIp(text)
    assert.ok(ip)
    assert.equal(formatIp(ip), canonical)
  })
}

for (const text of [
  '',
  '1.2.3',
  '1.2.3.4.5',
  '256.0.0.1',
  '01.2.3.4',
  '1.2.3.4/24',
  'fe80::1%eth0',
  ':',
  '1:2',
  'x',
  ' 1.2.3.4',
  '1.2.3.4 ',
  '::1/64',
  '0x7f.0.0.1',
]) {
  test(`net/ip: ${JSON.stringify(text)} is not an address`, () =>
    assert.equal(parseIp(text), undefined))
}

test('net/ip: text and bytes round-trip', async () => {
  await fc.assert(
    fc.property(anyIp, (ip) => {
      assert.deepEqual(parseIp(formatIp(ip)), ip)
      assert.deepEqual(ipFromBytes(ipToBytes(ip)), ip)
    }),
  )
})

test('net/ip: only 4 or 16 bytes are an address', () => {
  for (const length of [0, 3, 5, 15, 17])
    assert.equal(ipFromBytes(new Uint8Array(length)), undefined)
})

test('net/ip: parsing never throws', async () => {
  await fc.assert(fc.property(fc.string(), (text) => void parseIp(text)))
})

for (const [text, range, size] of [
  ['172.18.0.10-172.18.0.30', '172.18.0.10-172.18.0.30', 21n],
  ['172.18.0.10 - 172.18.0.30', '172.18.0.10-172.18.0.30', 21n],
  ['10.0.0.7/24', '10.0.0.0-10.0.0.255', 256n],
  ['10.0.0.1/32', '10.0.0.1-10.0.0.1', 1n],
  ['fd00::/120', 'fd00::-fd00::ff', 256n],
  ['0.0.0.0/0', '0.0.0.0-255.255.255.255', 2n ** 32n],
] as const) {
  test(`net/ip-range: ${text} is ${range}`, () => {
    const parsed = parseRange(text)
    assert.ok(parsed.ok)
    assert.equal(formatRange(parsed.value), range)
    assert.equal(rangeSize(parsed.value), size)
  })
}

for (const [text, problem] of [
  ['10.0.0.0/33', /invalid CIDR/],
  ['10.0.0.0', /invalid CIDR/],
  ['banana', /invalid CIDR/],
  ['10.0.0.9-10.0.0.1', /start IP .* is after the end IP/],
  ['10.0.0.9-x', /invalid end IP "x"/],
  ['x-10.0.0.9', /invalid start IP "x"/],
  ['10.0.0.1-fd00::1', /differ in family/],
  ['1-2-3', /invalid IP range/],
  ['10.0.0.20', /^invalid CIDR "10.0.0.20"; expected "10.0.0.20\/32"$/],
  ['fd00::5 ', /; expected "fd00::5\/128"$/],
  ['10.0.0.21-29', /invalid end IP "29"; expected "10.0.0.21-10.0.0.29"$/],
  ['10.0.0.21 - 1.29', /invalid end IP "1.29"$/],
  ['fd00::a - ff', /; expected "fd00::a-fd00::ff"$/],
  ['10.0.0.1\u201310.0.0.9', /^invalid CIDR .*; expected "10.0.0.1-10.0.0.9"$/],
  ['10.0.0.1 \u2014 9', /; expected "10.0.0.1-10.0.0.9"$/],
  ['10.0.0.9-1', /invalid end IP "1"$/],
  ['10.0.0.0/28, 10.0.0.16/28', /; expected one entry for each range$/],
  ['10.0.0.0/28 10.0.1.1-10.0.1.9', /; expected one entry for each range$/],
  ['10.0.0.1\u200b-10.0.0.9', /; it contains the invisible character U\+200B, type it again$/],
  ['10.0.0.01-10.0.0.9', /; expected numbers without leading zeros$/],
] as const) {
  test(`net/ip-range: ${text} is invalid`, () => {
    const parsed = parseRange(text)
    assert.ok(!parsed.ok)
    assert.match(parsed.problem, problem)
  })
}

test('net/ip-range: ranges overlap if they share an address, in either order', async () => {
  const range = fc
    .tuple(fc.bigInt(0n, 300n), fc.bigInt(0n, 40n))
    .map(([first, more]) => ({ family: 4 as const, first, last: first + more }))
  await fc.assert(
    fc.property(range, range, (a, b) => {
      let shared = false
      for (let value = a.first; value <= a.last; value++) {
        shared ||= rangeContains(b, { family: 4, value })
      }
      assert.equal(rangesOverlap(a, b), shared)
      assert.equal(rangesOverlap(b, a), shared)
    }),
  )
})

test('net/ip: comparing in the other order gives the opposite result', async () => {
  await fc.assert(
    fc.property(anyIp, anyIp, (a, b) => assert.equal(compareIp(a, b), -compareIp(b, a) + 0)),
  )
})

test('net/mac: parses and formats addresses; invalid text gives undefined', () => {
  const mac = parseMac('02:00:5E:10:00:01')
  assert.ok(mac)
  assert.equal(formatMac(mac), '02:00:5e:10:00:01')
  for (const text of ['', '02:00:5e:10:00', '02-00-5e-10-00-01', 'zz:00:5e:10:00:01']) {
    assert.equal(parseMac(text), undefined)
  }
})
