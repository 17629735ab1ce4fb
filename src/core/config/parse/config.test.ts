import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { formatRange } from '../../net/ip-range.ts'
import type { Config } from '../model.ts'
import { parseConfig } from './config.ts'

const pool = (name: string, addresses: unknown, spec: object = {}, labels: object = {}) => ({
  metadata: { name, labels },
  spec: { addresses, ...spec },
})

const ad = (spec?: object, name = 'ad') => ({ metadata: { name }, ...(spec && { spec }) })

function good(pools: unknown[], l2Advertisements: unknown[] = []): Config {
  const parsed = parseConfig({ pools, l2Advertisements })
  assert.ok(parsed.ok, JSON.stringify(parsed))
  return parsed.config
}

test('config: a pool keeps the order of its ranges and has the defaults of MetalLB', () => {
  const { pools } = good([pool('p', ['10.0.1.0/24', '10.0.0.1-10.0.0.3'])])
  const parsed = pools.get('p')
  assert.ok(parsed)
  assert.deepEqual(parsed.ranges.map(formatRange), ['10.0.1.0-10.0.1.255', '10.0.0.1-10.0.0.3'])
  assert.equal(parsed.autoAssign, true)
  assert.equal(parsed.avoidBuggyIPs, false)
  assert.equal(parsed.serviceAllocation, undefined)
})

for (const [what, pools, place, message] of [
  [
    'no addresses',
    [pool('p', [])],
    'IPAddressPool/p spec.addresses',
    /pool has no prefixes defined/,
  ],
  [
    'missing addresses',
    [{ metadata: { name: 'p' }, spec: {} }],
    'IPAddressPool/p spec.addresses',
    /expected array/,
  ],
  ['a missing spec', [{ metadata: { name: 'p' } }], 'IPAddressPool/p spec', /expected object/],
  [
    'an invalid address',
    [pool('p', ['banana'])],
    'IPAddressPool/p spec.addresses[0]',
    /invalid CIDR "banana"/,
  ],
  [
    'a range that ends before its start',
    [pool('p', ['10.0.0.9-10.0.0.1'])],
    'IPAddressPool/p spec.addresses[0]',
    /is after the end IP/,
  ],
  [
    'an overlap within a pool',
    [pool('p', ['10.0.0.0/24', '10.0.0.8-10.0.0.9'])],
    'IPAddressPool/p spec.addresses',
    /overlaps with already defined CIDR/,
  ],
  [
    'a duplicate namespace',
    [pool('p', ['10.0.0.0/24'], { serviceAllocation: { namespaces: ['x', 'x'] } })],
    'IPAddressPool/p spec.serviceAllocation.namespaces[1]',
    /duplicate definition in namespaces field: "x"/,
  ],
] as const) {
  test(`config: rejects ${what}`, () => {
    const parsed = parseConfig({ pools, l2Advertisements: [] })
    assert.ok(!parsed.ok)
    const [problem] = parsed.problems
    assert.equal(`${problem?.object} ${problem?.path}`, place)
    assert.match(problem?.message ?? '', message)
  })
}

test('config: finds an overlap with a range that is not adjacent', () => {
  const parsed = parseConfig({
    pools: [pool('a', ['10.0.0.0/16']), pool('b', ['10.0.1.1/32']), pool('c', ['10.0.9.0/24'])],
    l2Advertisements: [],
  })
  assert.ok(parsed.ok)
  assert.deepEqual(
    parsed.conflicts.map(({ object }) => object),
    ['IPAddressPool/b', 'IPAddressPool/c'],
  )
})

test('config: reports all problems of all objects at once', () => {
  const parsed = parseConfig({
    pools: [pool('a', ['x', 'y']), pool('b', 7), 'nonsense'],
    l2Advertisements: [ad({ ipAddressPools: ['a', 'a'] }), ad({ nodeSelectors: 3 }, 'other')],
  })
  assert.ok(!parsed.ok)
  assert.equal(parsed.problems.length, 6, JSON.stringify(parsed.problems))
})

test('config: a stored pool keeps all addresses, however many entries it has', () => {
  const addresses = Array.from({ length: 9000 }, (_, i) => `10.1.${i >> 8}.${i & 255}/32`)
  assert.equal(good([pool('p', addresses)]).pools.get('p')?.ranges.length, 9000)
})

test('config: an IPv4 address can have the form of IPv6', () => {
  const { pools } = good([pool('p', ['::ffff:10.0.0.0/120', '::ffff:10.0.1.1-::ffff:10.0.1.9'])])
  const ranges = ['10.0.0.0-10.0.0.255', '10.0.1.1-10.0.1.9']
  assert.deepEqual(pools.get('p')?.ranges.map(formatRange), ranges)
})

const three = [
  pool('c', ['10.0.3.0/24']),
  pool('a', ['10.0.1.0/24'], {}, { tier: 'gold' }),
  pool('b', ['10.0.2.0/24'], {}, { tier: 'tin' }),
]

for (const [what, spec, pools] of [
  ['without a spec announces all pools', undefined, ['a', 'b', 'c']],
  ['with an empty spec announces all pools', {}, ['a', 'b', 'c']],
  ['selects pools by name', { ipAddressPools: ['b'] }, ['b']],
  [
    'selects pools by label',
    { ipAddressPoolSelectors: [{ matchLabels: { tier: 'gold' } }] },
    ['a'],
  ],
  [
    'selects pools by name or label',
    { ipAddressPools: ['c'], ipAddressPoolSelectors: [{ matchLabels: { tier: 'gold' } }] },
    ['a', 'c'],
  ],
  ['ignores a missing pool', { ipAddressPools: ['nowhere'] }, []],
] as const) {
  test(`config: an advertisement ${what}`, () => {
    assert.deepEqual(good(three, [ad(spec)]).l2Advertisements[0]?.pools, pools)
  })
}

for (const [what, expression, message] of [
  ['In without values', { key: 'k', operator: 'In' }, /expected values, got none/],
  [
    'Exists with values',
    { key: 'k', operator: 'Exists', values: ['v'] },
    /expected no values, got 1/,
  ],
  [
    'a duplicate value',
    { key: 'k', operator: 'In', values: ['v', 'v'] },
    /duplicate definition of/,
  ],
  ['an unknown operator', { key: 'k', operator: 'Near' }, /Invalid option/],
] as const) {
  test(`config: rejects a selector with ${what}`, () => {
    const spec = { nodeSelectors: [{ matchExpressions: [expression] }] }
    const parsed = parseConfig({ pools: [], l2Advertisements: [ad(spec)] })
    assert.ok(!parsed.ok)
    assert.match(parsed.problems[0]?.message ?? '', message)
  })
}

test('config: ignores white space around all texts', () => {
  const allocation = { serviceAllocation: { namespaces: ['web\n'] } }
  const { pools, l2Advertisements } = good(
    [pool('p', [' 10.0.0.0/24\n', '10.0.1.1 - 10.0.1.9 '], allocation)],
    [
      ad({
        ipAddressPools: ['p\n'],
        interfaces: ['eth0 '],
        nodeSelectors: [{ matchLabels: { 'a ': 'b\n' } }],
      }),
    ],
  )
  assert.deepEqual(
    pools.get('p')?.ranges.map(({ text }) => text),
    ['10.0.0.0/24', '10.0.1.1 - 10.0.1.9'],
  )
  assert.deepEqual(pools.get('p')?.serviceAllocation?.namespaces, ['web'])
  const [first] = l2Advertisements
  assert.deepEqual([first?.pools, first?.interfaces], [['p'], ['eth0']])
  assert.deepEqual(first?.nodeSelectors, [{ matchLabels: { a: 'b' } }])
})

test('config: the result does not depend on the order of the objects', async () => {
  const order = fc.shuffledSubarray(three, { minLength: 3, maxLength: 3 })
  const ads = [ad({}, 'y'), ad({ ipAddressPools: ['a'] }, 'x')]
  const text = ({ pools, l2Advertisements }: Config) =>
    JSON.stringify([[...pools.keys()], l2Advertisements])
  await fc.assert(
    fc.property(order, (pools) => {
      assert.equal(text(good(pools, ads.toReversed())), text(good(three, ads)))
    }),
  )
})

test('config: never throws, whatever the input', async () => {
  await fc.assert(
    fc.property(fc.array(fc.anything()), fc.array(fc.anything()), (pools, l2Advertisements) => {
      parseConfig({ pools, l2Advertisements })
    }),
  )
})
