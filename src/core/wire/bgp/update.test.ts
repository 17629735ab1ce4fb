import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { decodeUpdate } from '../../../../test/fakes/bgp-messages.ts'
import { prefix } from '../../../../test/fakes/bgp-routes.ts'
import { ip } from '../../../../test/fakes/segment.ts'
import { ADDRESS_BITS } from '../../net/ip.ts'
import type { Family, Ip } from '../../net/ip.ts'
import { MAX_BODY_LENGTH } from './message.ts'
import { decodeNotification } from './notification.ts'
import { decodeOpen } from './open.ts'
import type { IpPrefix } from './prefix.ts'
import { encodeAdvertisements, encodeEndOfRib, encodeWithdrawals } from './update.ts'
import type { PathAttributes } from './update.ts'

const hex = (text: string) => new Uint8Array(Buffer.from(text.replaceAll(/\s/g, ''), 'hex'))

const external: PathAttributes = {
  asPath: [64500],
  nextHop: ip('192.0.2.10'),
  localPref: undefined,
  communities: [],
  largeCommunities: [],
}
const internal: PathAttributes = { ...external, asPath: [], localPref: 100 }

for (const [what, attributes, asnSize, text, bytes] of [
  [
    'to another AS',
    external,
    4,
    '203.0.113.7',
    '0000 0014 400101 00 400206 0201 0000fbf4 400304 c000020a 20 cb007107',
  ],
  [
    'to the same AS, with localPref',
    internal,
    4,
    '203.0.113.0/25',
    '0000 0015 400101 00 400200 400304 c000020a 400504 00000064 19 cb007100',
  ],
  [
    'with a large AS number to a peer that knows only small ones',
    { ...external, asPath: [70_000] },
    2,
    '0.0.0.0/0',
    '0000 001b 400101 00 400204 0201 5ba0 400304 c000020a c01106 0201 00011170 00',
  ],
  [
    'with communities',
    { ...external, communities: [0xfbf40001], largeCommunities: [[1, 2, 3]] as const },
    4,
    '10.0.0.0/9',
    `0000 002a 400101 00 400206 0201 0000fbf4 400304 c000020a c00804 fbf40001
     c0200c 00000001 00000002 00000003 09 0a00`,
  ],
  [
    'with a link bandwidth of 5 Mbit/s',
    { ...external, linkBandwidth: { asn: 64500, bytesPerSecond: 625_000 } },
    4,
    '10.0.0.0/9',
    `0000 001f 400101 00 400206 0201 0000fbf4 400304 c000020a c01008 0004 fbf4 49189680
     09 0a00`,
  ],
  [
    'for IPv6',
    { ...external, nextHop: ip('2001:db8::10') },
    4,
    '2001:db8:1::/48',
    `0000 002c 800e1c 0002 01 10 20010db8000000000000000000000010 00 30 20010db80001
     400101 00 400206 0201 0000fbf4`,
  ],
  [
    'for IPv4, with a global and a link-local IPv6 next hop',
    { ...external, nextHop: ip('2001:db8::10'), linkLocalNextHop: ip('fe80::10') },
    4,
    '203.0.113.7',
    `0000 003a 800e2a 0001 01 20 20010db8000000000000000000000010
     fe800000000000000000000000000010 00 20 cb007107 400101 00 400206 0201 0000fbf4`,
  ],
] as const) {
  test(`bgp/update: encodes a route ${what}`, () => {
    const messages = encodeAdvertisements(attributes, [prefix(text)], asnSize)
    assert.deepEqual(messages, [hex(bytes)])
  })
}

for (const [what, messages, bytes] of [
  ['a withdrawal for IPv4', encodeWithdrawals(4, [prefix('10.0.0.0/8')]), '0002 080a 0000'],
  [
    'a withdrawal for IPv6',
    encodeWithdrawals(6, [prefix('2001:db8::/32')]),
    '0000 000b 800f08 0002 01 20 20010db8',
  ],
  ['End-of-RIB for IPv4', [encodeEndOfRib(4)], '0000 0000'],
  ['End-of-RIB for IPv6', [encodeEndOfRib(6)], '0000 0006 800f03 0002 01'],
] as const) {
  test(`bgp/update: encodes ${what}`, () => assert.deepEqual(messages, [hex(bytes)]))
}

test('bgp/update: nothing to withdraw gives no message', () => {
  assert.deepEqual(encodeWithdrawals(4, []), [])
})

const uint32 = fc.nat(2 ** 32 - 1)
const address = (family: Family): fc.Arbitrary<Ip> =>
  fc.bigInt(0n, (1n << BigInt(ADDRESS_BITS[family])) - 1n).map((value) => ({ family, value }))
const prefixes = (family: Family): fc.Arbitrary<IpPrefix[]> =>
  fc.array(
    fc.tuple(address(family), fc.nat(ADDRESS_BITS[family])).map(([{ value }, length]) => {
      const hostBits = BigInt(ADDRESS_BITS[family] - length)
      return { prefix: { family, value: (value >> hostBits) << hostBits }, length }
    }),
    { minLength: 1, maxLength: 3000 },
  )
/** `family`: of the next hops. */
const attributes = (family: Family): fc.Arbitrary<PathAttributes> =>
  fc.record(
    {
      asPath: fc.array(uint32, { maxLength: 3 }),
      nextHop: address(family),
      ...(family === 6 && { linkLocalNextHop: address(6) }),
      localPref: fc.option(uint32, { nil: undefined }),
      communities: fc.array(uint32, { maxLength: 400 }),
      largeCommunities: fc.array(fc.tuple(uint32, uint32, uint32), { maxLength: 100 }),
      linkBandwidth: fc.record(
        { asn: fc.nat(65_535), bytesPerSecond: fc.float({ min: 0, noNaN: true }) },
        { noNullPrototype: true },
      ),
    },
    {
      noNullPrototype: true,
      requiredKeys: ['asPath', 'nextHop', 'localPref', 'communities', 'largeCommunities'],
    },
  )

for (const [family, ofNextHop] of [
  [4, 4],
  [4, 6],
  [6, 6],
] as const) {
  test(`bgp/update: IPv${family} by IPv${ofNextHop}: decodes what it encodes, in messages of limited size`, async () => {
    await fc.assert(
      fc.property(attributes(ofNextHop), prefixes(family), (value, all) => {
        const messages = encodeAdvertisements(value, all, 4)
        const updates = messages.map((body) => {
          assert.ok(body.length <= MAX_BODY_LENGTH)
          const update = decodeUpdate(body, 4)
          assert.ok(update.ok)
          assert.deepEqual(update.value.attributes, value)
          return update.value
        })
        assert.deepEqual(
          updates.flatMap(({ advertised }) => advertised),
          all,
        )
        const withdrawals = encodeWithdrawals(family, all).map((body) => {
          assert.ok(body.length <= MAX_BODY_LENGTH)
          const update = decodeUpdate(body, 4)
          assert.ok(update.ok)
          return update.value.withdrawn
        })
        assert.deepEqual(withdrawals.flat(), all)
      }),
      { numRuns: 50 },
    )
  })

  test(`bgp/update: IPv${family} by IPv${ofNextHop}: a full message stays within the limit`, () => {
    const nextHop = ip(ofNextHop === 4 ? '192.0.2.10' : '2001:db8::10')
    // Prefixes of two bytes leave at most one byte of a message free.
    const all = Array.from({ length: 3000 }, (_, i) => ({
      prefix: { family, value: BigInt(i % 256) << BigInt(ADDRESS_BITS[family] - 8) },
      length: 8,
    }))
    const advertisements = encodeAdvertisements({ ...external, nextHop }, all, 4)
    for (const messages of [advertisements, encodeWithdrawals(family, all)]) {
      const free = MAX_BODY_LENGTH - (messages[0]?.length ?? 0)
      assert.ok(free === 0 || free === 1, `${free} bytes are free`)
      const prefixes = messages.flatMap((body) => {
        const update = decodeUpdate(body, 4)
        assert.ok(update.ok)
        return [...update.value.advertised, ...update.value.withdrawn]
      })
      assert.deepEqual(prefixes, all)
    }
  })
}

test('bgp/update: 5,000 addresses with the same attributes need 7 messages', () => {
  const all = Array.from({ length: 5000 }, (_, i) => ({
    prefix: { family: 4, value: 0x0a000000n + BigInt(i) } as const,
    length: 32,
  }))
  assert.equal(encodeAdvertisements(external, all, 4).length, 7)
  assert.equal(encodeWithdrawals(4, all).length, 7)
})

/** Attributes of a valid route, and the route itself. */
const [ORIGIN, AS_PATH, NEXT_HOP, ROUTE] = [
  '400101 00',
  '400206 0201 0000fbf4',
  '400304 c000020a',
  '08 0a',
]
const withAttributes = (text: string, nlri = ROUTE): Uint8Array => {
  const length = hex(text).length.toString(16).padStart(4, '0')
  return hex(`0000 ${length} ${text} ${nlri}`)
}
const VALID = `${ORIGIN} ${AS_PATH} ${NEXT_HOP}`

for (const [what, body, reason] of [
  ['withdrawn prefixes longer than the message', hex('0003 0000'), 'updateLength'],
  ['attributes longer than the message', hex('0000 0001'), 'updateLength'],
  ['a withdrawn prefix with 33 bits', hex('0006 21 0a00000000 0000'), 'withdrawnPrefix'],
  ['a truncated withdrawn prefix', hex('0002 10 0a 0000'), 'withdrawnPrefix'],
  ['an advertised prefix with 33 bits', withAttributes(VALID, '21 0a00000000'), 'advertisedPrefix'],
  ['a truncated attribute', withAttributes('400102 00'), 'attributeTruncated'],
  ['half an attribute header', withAttributes('40'), 'attributeTruncated'],
  ['an optional ORIGIN', withAttributes('c00101 00'), 'attributeFlags'],
  ['ORIGIN 3', withAttributes(`400101 03 ${AS_PATH} ${NEXT_HOP}`), 'origin'],
  ['ORIGIN with 2 bytes', withAttributes('400102 0000'), 'attributeLength'],
  ['an AS_PATH segment of type 0', withAttributes(`${ORIGIN} 400202 0001 ${NEXT_HOP}`), 'asPath'],
  ['an empty AS_PATH segment', withAttributes(`${ORIGIN} 400202 0200 ${NEXT_HOP}`), 'asPath'],
  ['a truncated AS_PATH', withAttributes(`${ORIGIN} 400204 0201 fbf4 ${NEXT_HOP}`), 'asPath'],
  ['a missing next hop', withAttributes(`${ORIGIN} ${AS_PATH}`), 'missingAttribute'],
  ['a missing AS_PATH', withAttributes(`${ORIGIN} ${NEXT_HOP}`), 'missingAttribute'],
  ['a next hop with 5 bytes', withAttributes('400305 c000020a00'), 'attributeLength'],
  ['LOCAL_PREF with 3 bytes', withAttributes('400503 000064'), 'attributeLength'],
  ['no communities in COMMUNITIES', withAttributes('c00800'), 'attributeLength'],
  ['half a large community', withAttributes('c02006 000000000000'), 'attributeLength'],
  ['MP_REACH_NLRI without next hop', withAttributes('800e05 0002 01 00 00', ''), 'mpReach'],
  ['a truncated MP_REACH_NLRI', withAttributes('800e04 0002 01 10', ''), 'mpReach'],
  ['MP_UNREACH_NLRI with 2 bytes', withAttributes('800f02 0002', ''), 'mpUnreach'],
  [
    'an IPv6 prefix with 129 bits',
    withAttributes(`800f15 0002 01 81 ${'00'.repeat(17)}`),
    'mpUnreach',
  ],
] as const) {
  test(`bgp/update: ${what} is ${reason}`, () => {
    assert.deepEqual(decodeUpdate(body, 4), { ok: false, reason })
  })
}

test('bgp/update: ignores unknown attributes, other families and host bits', () => {
  const unknown = 'c0ff02 0102 800f07 0019 46 00000000'
  const update = decodeUpdate(withAttributes(`${VALID} ${unknown}`, '07 0b'), 4)
  assert.ok(update.ok)
  assert.deepEqual(update.value.advertised, [prefix('10.0.0.0/7')])
  assert.deepEqual(update.value.withdrawn, [])
})

test('bgp/update: any bytes give a value or a reason', async () => {
  const [valid = new Uint8Array(4)] = encodeAdvertisements(
    { ...internal, communities: [1], largeCommunities: [[1, 2, 3]] },
    [prefix('10.0.0.0/8'), prefix('10.0.0.1')],
    4,
  )
  const damaged = fc
    .tuple(fc.nat(valid.length - 1), fc.nat(255), fc.integer({ min: 4, max: valid.length }))
    .map(([at, byte, length]) => valid.with(at, byte).subarray(0, length))
  const bytes = fc.oneof(fc.uint8Array({ minLength: 10, maxLength: 100 }), damaged)
  await fc.assert(
    fc.property(bytes, (body) => {
      const update = decodeUpdate(body, 4)
      assert.ok(update.ok || update.reason.length > 0)
      const open = decodeOpen(body)
      assert.ok(open.ok || open.reason.length > 0)
      assert.ok(decodeNotification(body).text.length > 0)
    }),
    { numRuns: 2000 },
  )
})
