/** Validation of BGP objects, one table row for each rule. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import type { ConfigObjects } from './config.ts'
import { parseConfig } from './config.ts'
import { shortestPrefixLength } from './bgp-advertisement.ts'
import { classifyCommunity } from './community.ts'
import { formatProblem } from '../config-problem.ts'

const named = (name: string, spec: object) => ({ metadata: { name }, spec })
const peer = (spec: object = {}, name = 'p') =>
  named(name, { myASN: 64500, peerASN: 64501, peerAddress: '10.9.0.1', ...spec })
const pool = (name: string, ...addresses: string[]) => named(name, { addresses })

function problems(objects: Partial<ConfigObjects>): string[] {
  const parsed = parseConfig({ pools: [], l2Advertisements: [], ...objects })
  return parsed.ok ? [] : parsed.problems.map((problem) => formatProblem(problem))
}

test('config/bgp: accepts a complete configuration', () => {
  const objects = {
    pools: [pool('a', '10.0.0.0/24', 'fd00::/64')],
    bgpPeers: [
      peer({ bfdProfile: 'quick', holdTime: '90s', passwordSecret: { name: 's' } }),
      peer({ peerAddress: '10.9.0.2' }, 'q'),
    ],
    bfdProfiles: [named('quick', { receiveInterval: 300 })],
    communities: [named('c', { communities: [{ name: 'no-export', value: '65535:65281' }] })],
    bgpAdvertisements: [
      named('ad', {
        communities: ['no-export', '1:2', 'large:1:2:3'],
        aggregationLength: 24,
        localPref: 100,
      }),
    ],
    secrets: [
      { metadata: { name: 's' }, type: 'kubernetes.io/basic-auth', data: { password: '' } },
    ],
  }
  assert.deepEqual(problems(objects), [])
})

for (const [what, spec, expected] of [
  ['no local ASN', { myASN: 0 }, /spec.myASN: missing local ASN/],
  ['no peer ASN', { peerASN: undefined }, /spec.peerASN: missing peer ASN and dynamicASN/],
  ['both ASNs', { dynamicASN: 'external' }, /both peer ASN and dynamicASN specified/],
  ['an unknown dynamicASN', { peerASN: 0, dynamicASN: 'maybe' }, /spec.dynamicASN: Invalid/],
  [
    'multi-hop within one AS',
    { peerASN: 64500, ebgpMultiHop: true },
    /invalid ebgp-multihop parameter/,
  ],
  ['no address', { peerAddress: '' }, /peer has no Address or Interface specified/],
  ['address and interface', { interface: 'eth0' }, /peer has both Address and Interface specified/],
  ['an invalid address', { peerAddress: '10.9' }, /invalid BGPPeer address "10.9"/],
  ['leading zeros', { peerAddress: '10.9.0.01' }, /an IP address; .* without leading zeros$/],
  ['an invalid router ID', { routerID: 'x' }, /invalid router ID "x"/],
  ['an invalid source address', { sourceAddress: 'x' }, /invalid source IP "x"/],
  ['a short hold time', { holdTime: '2s' }, /invalid hold time "2s": must be 0 or >=3s/],
  [
    'a negative keepalive time',
    { holdTime: '90s', keepaliveTime: '-30s' },
    /invalid keepaliveTime "-30s": must not be negative/,
  ],
  ['a short implicit hold time', { keepaliveTime: '600ms' }, /invalid hold time "3 \* 600ms"/],
  [
    'a keepalive time above the hold time',
    { holdTime: '9s', keepaliveTime: '10s' },
    /must be lower than holdTime "9s"/,
  ],
  ['an invalid duration', { holdTime: 'soon' }, /invalid duration "soon": expected such as 90s/],
  ['a connect time with milliseconds', { connectTime: '1500ms' }, /invalid connect time "1500ms"/],
  ['a line break', { vrf: 'a\nb' }, /vrf contains invalid characters/],
  ['two passwords', { password: 'a', passwordSecret: { name: 's' } }, /can not have both password/],
  ['a missing Secret', { passwordSecret: { name: 'none' } }, /secret ref not found/],
  ['a Secret of another type', { passwordSecret: { name: 'opaque' } }, /secret type mismatch on/],
  ['a Secret without password', { passwordSecret: { name: 'empty' } }, /password not specified/],
  ['an unknown BFD profile', { bfdProfile: 'x' }, /referencing non existing bfd profile x/],
  ['a duplicate selector', { nodeSelectors: [{}, {}] }, /duplicate definition of nodeSelectors/],
] as const) {
  test(`config/bgp: rejects a peer with ${what}`, () => {
    const type = 'kubernetes.io/basic-auth'
    const secrets = [
      { metadata: { name: 'opaque' }, type: 'Opaque', data: { password: '' } },
      { metadata: { name: 'empty' }, type },
      { metadata: { name: 's' }, type, data: { password: '' } },
    ]
    const found = problems({ bgpPeers: [peer(spec)], secrets })
    assert.equal(found.length, 1, JSON.stringify(found))
    assert.match(found[0] ?? '', expected)
    assert.match(found[0] ?? '', /^BGPPeer\/p spec\./)
  })
}

test('config/bgp: reports all problems of a peer at once, sorted by path', () => {
  const bad = peer({ myASN: 0, routerID: 'x', holdTime: '1s', bfdProfile: 'none' })
  assert.deepEqual(
    problems({ bgpPeers: [bad] }).map((text) => text.split(':')[0]),
    [
      'BGPPeer/p spec.bfdProfile',
      'BGPPeer/p spec.holdTime',
      'BGPPeer/p spec.myASN',
      'BGPPeer/p spec.routerID',
    ],
  )
})

const on = (zone: string) => ({ nodeSelectors: [{ matchLabels: { zone } }] })
for (const [what, first, second, expected] of [
  ['two router IDs', { routerID: '1.1.1.1' }, {}, undefined],
  ['two ASNs', {}, { myASN: 64999 }, undefined],
  ['one address', {}, { peerAddress: '10.9.0.1' }, /peer 10.9.0.1 already exists as p/],
  ['one address in two VRFs', {}, { peerAddress: '10.9.0.1', vrf: 'red' }, undefined],
  ['one address on different nodes', on('a'), { peerAddress: '10.9.0.1', ...on('b') }, undefined],
  [
    'one address on one node',
    on('a'),
    { peerAddress: '10.9.0.1', ...on('a') },
    /already exists as p/,
  ],
] as const) {
  test(`config/bgp: ${expected ? 'rejects' : 'accepts'} two peers with ${what}`, () => {
    const bgpPeers = [peer({ peerAddress: '10.9.0.2', ...second }, 'q'), peer(first)]
    const found = problems({ bgpPeers, nodes: [{ zone: 'a' }, { zone: 'b' }] })
    assert.equal(found.length, expected ? 1 : 0, JSON.stringify(found))
    if (expected) assert.match(found[0] ?? '', expected)
  })
}

for (const [what, spec, expected] of [
  [
    'selectors and aggregation',
    { serviceSelectors: [{}], aggregationLength: 24 },
    /: serviceSelectors and aggregationLength are mutually exclusive/,
  ],
  [
    'an aggregation length above 32 for IPv4',
    { aggregationLength: 33 },
    /spec.aggregationLength: invalid aggregation length for IPv4/,
  ],
  [
    'a pool that is smaller than the aggregated prefix',
    { aggregationLength: 20 },
    /: invalid aggregation length 20: prefix 24 in this pool is more specific than the aggregation length for addresses 10.0.0.0\/24/,
  ],
  [
    'a community with an invalid number',
    { communities: ['1:99999'] },
    /: invalid community value: invalid section "99999" of community "1:99999"/,
  ],
  [
    'an unknown alias',
    { communities: ['who'] },
    /: invalid community format: who; no Community defines this alias yet/,
  ],
  [
    'several aliases in one text',
    { communities: ['who, whom'] },
    /; no Community defines this alias yet: write one entry for each community$/,
  ],
  [
    'a duplicate community',
    { communities: ['1:2', '1:2'] },
    /duplicate definition of community "1:2"/,
  ],
  ['a duplicate peer', { peers: ['p', 'p'] }, /duplicate definition of peers "p"/],
] as const) {
  test(`config/bgp: rejects an advertisement with ${what}`, () => {
    const pools = [pool('a', '10.0.0.0/24')]
    const found = problems({ pools, bgpAdvertisements: [named('ad', spec)] })
    assert.equal(found.length, 1, JSON.stringify(found))
    assert.match(found[0] ?? '', expected)
  })
}

for (const [what, first, second, conflict] of [
  ['for one pool', {}, {}, true],
  ['for two pools', { ipAddressPools: ['a'] }, { ipAddressPools: ['b'] }, false],
  ['for different aggregation lengths', { aggregationLength: 25 }, {}, false],
  ['to two peers', { peers: ['p'] }, { peers: ['q'] }, false],
  ['to all peers and to one', {}, { peers: ['q'] }, true],
  ['on two nodes', on('a'), on('b'), false],
  ['with service selectors', { serviceSelectors: [{}] }, {}, false],
] as const) {
  test(`config/bgp: ${conflict ? 'rejects' : 'accepts'} two local preferences ${what}`, () => {
    const found = problems({
      pools: [pool('a', '10.0.0.0/24'), pool('b', '10.0.1.0/24')],
      bgpAdvertisements: [
        named('x', { localPref: 1, ...first }),
        named('y', { localPref: 2, ...second }),
      ],
      nodes: [{ zone: 'a' }, { zone: 'b' }],
    })
    assert.equal(found.length, conflict ? 1 : 0, JSON.stringify(found))
    if (conflict)
      assert.match(found[0] ?? '', /^BGPAdvertisement\/y spec.localPref: .*already set by x/)
  })
  test(`config/bgp: ${conflict ? 'rejects' : 'accepts'} paths with and without prepending ${what}`, () => {
    const found = problems({
      pools: [pool('a', '10.0.0.0/24'), pool('b', '10.0.1.0/24')],
      bgpAdvertisements: [named('x', first), named('y', { asPathPrepend: 2, ...second })],
      nodes: [{ zone: 'a' }, { zone: 'b' }],
    })
    const expected =
      'BGPAdvertisement/y spec.asPathPrepend: invalid as path prepend 2: as path prepend 0 was already set by x for the same type of BGP update of pool "a"'
    assert.deepEqual(found, conflict ? [expected] : [])
  })
}

test('config/bgp: a pool that overlaps another for a moment can still be aggregated', () => {
  const parsed = parseConfig({
    pools: [pool('a', '10.0.0.0/24'), pool('b', '10.0.0.7/32')],
    l2Advertisements: [],
    bgpAdvertisements: [named('ad', { aggregationLength: 24, ipAddressPools: ['a'] })],
  })
  assert.ok(parsed.ok, JSON.stringify(parsed))
})

test('config/bgp: names invalid values of a BFDProfile as MetalLB does', () => {
  const spec = { receiveInterval: 9, detectMultiplier: 1, minimumTtl: 255 }
  assert.deepEqual(problems({ bfdProfiles: [named('b', spec)] }), [
    'BFDProfile/b spec.detectMultiplier: invalid detect multiplier value: invalid value 1, must be in 2-255 range',
    'BFDProfile/b spec.minimumTtl: invalid minimum ttl value: invalid value 255, must be in 1-254 range',
    'BFDProfile/b spec.receiveInterval: invalid receive interval value: invalid value 9, must be in 10-60000 range',
  ])
})

test('config/bgp: rejects BFD echo mode with IPv6', () => {
  const objects = (address: string) => ({
    pools: [pool('a', address)],
    bgpPeers: [peer({ bfdProfile: 'echo' })],
    bfdProfiles: [named('echo', { echoMode: true })],
    bgpAdvertisements: [named('ad', {})],
  })
  assert.deepEqual(problems(objects('10.0.0.0/24')), [])
  assert.match(problems(objects('fd00::/64'))[0] ?? '', /peer p which has bfd echo enabled/)
})

for (const [value, expected] of [
  ['99999999:1', 'invalid community value: invalid section "99999999" of community "99999999:1"'],
  ['large:1:x:3', 'invalid community value: invalid section "x" of community "large:1:x:3"'],
  [
    'lar:123:9999:123',
    'invalid community value: invalid marker for large community, expected community to be of format large:<uint32>:<uint32>:<uint32> but got "lar:123:9999:123" instead',
  ],
  ['who', 'invalid community format: who'],
] as const) {
  test(`config/bgp: rejects an alias for ${value} with MetalLB's message`, () => {
    const found = problems({ communities: [named('c', { communities: [{ name: 'a', value }] })] })
    assert.deepEqual(
      found.map((text) => text.split('; ')[0]),
      [`Community/c spec.communities[0].value: ${expected}`],
    )
  })
}

test('config/bgp: reports a duplicate alias for the Community that is later by name', () => {
  const one = { communities: [{ name: 'x', value: '1:2' }] }
  const found = problems({ communities: [named('b', one), named('a', one)] })
  assert.match(found.join(), /^Community\/b spec.communities\[0\].name: duplicate.*Community\/a$/)
})

test('config/bgp: only problems that a later object can solve are transient', () => {
  const parsed = parseConfig({
    pools: [],
    l2Advertisements: [],
    bgpPeers: [peer({ bfdProfile: 'x', passwordSecret: { name: 'x' } })],
    bgpAdvertisements: [named('ad', { communities: ['alias', '1:99999'] })],
    secrets: [],
  })
  assert.ok(!parsed.ok)
  const hard = parsed.problems.filter(({ transient }) => !transient)
  assert.equal(parsed.problems.length, 4)
  assert.deepEqual(
    hard.map(({ path }) => path),
    ['spec.communities[1]'],
  )
})

test('config/bgp: finds the largest prefix within a range', async () => {
  const of = (first: bigint, last: bigint) => shortestPrefixLength({ family: 4, first, last })
  assert.equal(of(0x0a000000n, 0x0a0000ffn), 24)
  assert.equal(of(0x0a000001n, 0x0a0000ffn), 25)
  assert.equal(of(0x0a000001n, 0x0a000001n), 32)
  await fc.assert(
    fc.property(fc.bigInt(0n, 1000n), fc.bigInt(0n, 1000n), (first, more) => {
      const size = 1n << BigInt(32 - of(first, first + more))
      const holds = (block: bigint) => {
        const start = ((first + block - 1n) / block) * block
        return start + block - 1n <= first + more
      }
      assert.ok(holds(size) && !holds(size * 2n))
    }),
  )
})

for (const [text, expected] of [
  ['1:2', 'valid'],
  ['65535:65535', 'valid'],
  ['65536:1', 'invalid'],
  ['large:4294967295:0:1', 'valid'],
  ['large:4294967296:0:1', 'invalid'],
  ['a:1', 'invalid'],
  ['lar:123:9999:123', 'invalid'],
  ['alias', 'alias'],
  ['1:2:3', 'alias'],
] as const) {
  test(`config/bgp: community ${text} is ${expected}`, () => {
    assert.equal(classifyCommunity(text), expected)
  })
}

test('config/bgp: never throws, whatever the input', async () => {
  const any = fc.array(fc.anything())
  await fc.assert(
    fc.property(any, any, any, any, (bgpPeers, bgpAdvertisements, bfdProfiles, communities) => {
      problems({ bgpPeers, bgpAdvertisements, bfdProfiles, communities })
    }),
  )
})
