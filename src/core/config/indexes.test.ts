/** Compares each index of the configuration with the plain computation. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { rangeContains, rangesOverlap } from '../net/ip-range.ts'
import { changedKeys, changedPools } from './config-changes.ts'
import type { ConfigProblem } from './config-problem.ts'
import { indexByLabels, indexBySelectors } from './label-index.ts'
import { selectorMatches } from './label-selector.ts'
import type { LabelSelector, Labels } from './label-selector.ts'
import type { Config } from './model.ts'
import { BgpParser } from './parse/bgp.ts'
import { ConfigParser, parseConfig } from './parse/config.ts'
import { advertisementsOfPool, allRangesOf, areDisjoint, poolsAt } from './pool-index.ts'

const key = fc.constantFrom('a', 'b', 'constructor')
const value = fc.constantFrom('x', 'y', '')
const labels = fc.dictionary(key, value)
const operator = fc.constantFrom('In', 'NotIn', 'Exists', 'DoesNotExist')
const expression = fc.record({ key, operator, values: fc.array(value, { maxLength: 2 }) })
const selector = fc.record(
  { matchLabels: labels, matchExpressions: fc.array(expression, { maxLength: 2 }) },
  { requiredKeys: [] },
)
const selectors = fc.array(selector, { maxLength: 3 })
const anyMatches = (list: readonly LabelSelector[], of: Labels) =>
  list.some((it) => selectorMatches(it, of))

test('config/label-index: finds the objects of selectors, and the selectors of an object', async () => {
  await fc.assert(
    fc.property(fc.array(labels), fc.array(selectors), (objects, lists) => {
      const findObjects = indexByLabels([...objects.entries()], ([, it]) => it)
      for (const list of lists) {
        const expected = [...objects.entries()].filter(([, it]) => anyMatches(list, it))
        assert.deepEqual(findObjects(list), expected)
      }
      const findLists = indexBySelectors([...lists.entries()], ([, it]) => it)
      for (const object of objects) {
        const expected = [...lists.entries()].filter(([, it]) => anyMatches(it, object))
        assert.deepEqual(findLists(object), expected)
      }
    }),
  )
})

const NAMES = ['p', 'q', 'r', 's']
const name = fc.constantFrom(...NAMES)
const rangeUpTo = (max: number) =>
  fc.tuple(fc.nat(max), fc.nat(3)).map(([a, more]) => `0.0.0.${a}-0.0.0.${a + more}`)
const pool = fc.record({
  metadata: fc.record({ name, labels }),
  spec: fc.record({ addresses: fc.array(rangeUpTo(12), { minLength: 1, maxLength: 2 }) }),
})
const advertisement = fc.record({
  metadata: fc.record({
    name,
    annotations: fc.constantFrom({}, { 'bellwether.io/all-nodes': 'true' }),
  }),
  spec: fc.record(
    {
      ipAddressPools: fc.subarray(NAMES),
      ipAddressPoolSelectors: selectors,
      nodeSelectors: selectors,
      serviceSelectors: selectors,
      interfaces: fc.subarray(['eth0']),
      preferredNodeSelectors: fc.subarray([{ weight: 1, preference: {} }]),
    },
    { requiredKeys: [] },
  ),
})
const byOwnName = { selector: (it: { metadata: { name: string } }) => it.metadata.name }
const objects = fc.record({
  pools: fc.uniqueArray(pool, byOwnName),
  l2Advertisements: fc.uniqueArray(advertisement, byOwnName),
})

function toConfig(input: Parameters<typeof parseConfig>[0], parser = new ConfigParser()): Config {
  const parsed = parser.parse(input)
  return parsed.ok ? parsed.config : parsed.usable
}

const scanAdvertisements = (config: Config, of: string) =>
  config.l2Advertisements.filter(({ pools }) => pools.includes(of))

test('config/pool-index: finds the pools of an address or an advertisement, and the advertisements of a pool', async () => {
  await fc.assert(
    fc.property(objects, (input) => {
      const config = toConfig(input)
      const all = [...config.pools.values()]
      for (let address = 0n; address < 17n; address++) {
        const ip = { family: 4, value: address } as const
        const expected = all.filter(({ ranges, overlaps = [] }) =>
          [...ranges, ...overlaps].some((it) => rangeContains(it, ip)),
        )
        assert.deepEqual(poolsAt(config.pools, ip), expected)
      }
      const ranges = all.flatMap(allRangesOf)
      const hasOverlap = ranges.some((a, i) => ranges.slice(0, i).some((b) => rangesOverlap(a, b)))
      assert.equal(areDisjoint(config.pools), !hasOverlap)
      for (const { metadata, spec } of input.l2Advertisements) {
        const { ipAddressPools: names = [], ipAddressPoolSelectors: list = [] } = spec
        const expected = all.filter(
          (it) =>
            names.length + list.length === 0 ||
            names.includes(it.name) ||
            anyMatches(list, it.labels),
        )
        const parsed = config.l2Advertisements.find((it) => it.name === metadata.name)
        assert.deepEqual(
          parsed?.pools,
          expected.map((it) => it.name),
        )
      }
      // The first lookups in a list are scans, and the later ones use the index.
      for (const names of [NAMES, ['x', 'y', 'z', ...NAMES]]) {
        const list = [...config.l2Advertisements]
        for (const it of names)
          assert.deepEqual(advertisementsOfPool(list, it), scanAdvertisements(config, it))
      }
    }),
  )
})

test('config/config-changes: names exactly the pools that differ, or whose advertisements do', async () => {
  const describe = (config: Config, of: string) => [
    config.pools.get(of),
    scanAdvertisements(config, of).map((it) => ({ ...it, pools: [] })),
  ]
  await fc.assert(
    fc.property(objects, objects, fc.nat(4), fc.nat(4), (first, other, pools, advertisements) => {
      // The second version keeps some objects of the first.
      const mix = <T extends { metadata: { name: string } }>(kept: T[], added: T[]) => [
        ...new Map([...added, ...kept].map((it) => [it.metadata.name, it])).values(),
      ]
      const before = toConfig(first)
      const after = toConfig({
        pools: mix(first.pools.slice(0, pools), other.pools),
        l2Advertisements: mix(
          first.l2Advertisements.slice(0, advertisements),
          other.l2Advertisements,
        ),
      })
      assert.deepEqual(
        [...changedPools(before, after)].sort(),
        NAMES.filter((it) => !isDeepStrictEqual(describe(before, it), describe(after, it))),
      )
    }),
    { numRuns: 500 },
  )
})

test('config/config-changes: finds the changed keys of two maps, in any order', async () => {
  const map = fc.array(fc.tuple(name, fc.nat(1)), { maxLength: 6 }).map((it) => new Map(it))
  await fc.assert(
    fc.property(map, map, (before, after) => {
      const expected = NAMES.filter((it) => before.get(it) !== after.get(it))
      assert.deepEqual([...changedKeys(before, after)].sort(), expected)
    }),
    { numRuns: 2000 },
  )
})

test('config/parse: after each of a series of changes, the result is that of new objects', async () => {
  /** More than a few changes. */
  const many = Array.from({ length: 9 }, (_, i) => ({
    metadata: { name: `many-${i}`, labels: { a: 'x' } },
    spec: { addresses: [`0.0.1.${i}/32`] },
  }))
  type Objects = readonly object[]
  const createParsers = () => ({ config: new ConfigParser(), bgp: new BgpParser() })
  const parse = (
    parsers: ReturnType<typeof createParsers>,
    [pools = [], list = [], communities]: readonly Objects[],
  ) => {
    const parsed = parsers.config.parse({ pools, l2Advertisements: list })
    const config = parsed.ok ? parsed.config : parsed.usable
    const problems: ConfigProblem[] = []
    const bgpObjects = { bgpAdvertisements: list, communities }
    const { advertisements } = parsers.bgp.parse(bgpObjects, [...config.pools.values()], problems)
    const ips = Array.from({ length: 44 }, (_, i) => ({ family: 4, value: BigInt(i) }) as const)
    const byAddress = ips.map((ip) => poolsAt(config.pools, ip))
    return { parsed, advertisements, problems: new Set(problems), byAddress }
  }
  // Most versions have no overlap, so that the index of the addresses is derived.
  const address = fc.oneof(
    { weight: 8, arbitrary: rangeUpTo(40) },
    fc.constantFrom('::1/128', '::/126', 'wrong'),
  )
  const addresses = fc.array(address, { minLength: 1, maxLength: 2 })
  const anyPool = fc.record({
    metadata: fc.record({ name, labels }),
    spec: fc.record({ addresses }),
  })
  const selecting = fc.record({
    ipAddressPools: fc.subarray(NAMES),
    ipAddressPoolSelectors: fc.array(selector, { maxLength: 2 }),
    communities: fc.subarray(['alias']),
    aggregationLength: fc.constantFrom(32, 31),
    localPref: fc.nat(1),
  })
  const anyAdvertisement = fc.record({
    metadata: fc.record({ name }),
    spec: fc.oneof({ weight: 8, arbitrary: selecting }, fc.constant({ ipAddressPools: 'wrong' })),
  })
  const changesOf = (object: fc.Arbitrary<{ metadata: { name: string } }>) =>
    fc.oneof(
      fc.constant({ set: [], copied: [], deleted: [] }),
      fc.record({
        set: fc.array(object, { maxLength: 2 }),
        copied: fc.subarray(NAMES, { maxLength: 1 }),
        deleted: fc.subarray(NAMES, { maxLength: 1 }),
      }),
    )
  const more = fc.constantFrom([], [], [], [], many)
  const aliasOf = (value: string) => [
    { metadata: { name: 'c' }, spec: { communities: [{ name: 'alias', value }] } },
  ]
  const communities = fc.constantFrom<Objects[]>([], [], [], aliasOf('1:2'), aliasOf('1:3'))
  const step = fc.tuple(changesOf(anyPool), changesOf(anyAdvertisement), more, communities)
  await fc.assert(
    fc.property(fc.array(step, { size: 'medium', maxLength: 20 }), (steps) => {
      const parsers = createParsers()
      const stores = [new Map<string, object>(), new Map<string, object>()] as const
      for (const changes of steps) {
        const [pools = [], list = []] = ([0, 1] as const).map((kind) => {
          const [store, { set, copied, deleted }] = [stores[kind], changes[kind]]
          for (const it of set) store.set(it.metadata.name, it)
          for (const [key, it] of store)
            if (copied.some((of) => of === key)) store.set(key, { ...it })
          for (const it of deleted) store.delete(it)
          return [...store.values()]
        })
        pools.push(...changes[2])
        const version = [pools, list, changes[3]]
        const expected = parse(createParsers(), structuredClone(version))
        assert.deepEqual(parse(parsers, version), expected)
      }
    }),
    { numRuns: 300 },
  )
})

test('config/parse: other addresses of a pool concern BGPAdvertisements only by their families, or with aggregation', () => {
  const parseAll = (spec: object, ranges: readonly string[]) => {
    const [parser, bgpAdvertisements] = [new BgpParser(), [{ metadata: { name: 'a' }, spec }]]
    return ranges.map((range) => {
      const object = { metadata: { name: 'p' }, spec: { addresses: [range] } }
      const { pools } = toConfig({ pools: [object], l2Advertisements: [] })
      return parser.parse({ bgpAdvertisements }, [...pools.values()], []).advertisements
    })
  }
  const [first, smaller, ipv6] = parseAll({}, ['10.0.0.0/24', '10.0.0.0/25', 'fd00::/120'])
  assert.equal(smaller, first)
  assert.deepEqual(ipv6?.[0]?.pools, [{ name: 'p', families: [6] }])
  const aggregated = parseAll({ aggregationLength: 24 }, ['10.0.0.0/24', '10.0.0.0/25'])
  assert.deepEqual(
    aggregated.map(([it]) => it?.unaggregatedPools),
    [[], ['p']],
  )
})

test('config/parse: a new pool leaves the advertisements of other pools identical', () => {
  const poolOf = (i: number) => ({
    metadata: { name: `p${i}`, labels: { tenant: `${i}` } },
    spec: { addresses: [`10.0.${i}.0/24`] },
  })
  const l2Advertisements = [0, 1].map((i) => ({
    metadata: { name: `a${i}` },
    spec: { ipAddressPoolSelectors: [{ matchLabels: { tenant: `${i}` } }] },
  }))
  const first = poolOf(0)
  const parser = new ConfigParser()
  const before = toConfig({ pools: [first], l2Advertisements }, parser)
  const after = toConfig({ pools: [first, poolOf(1)], l2Advertisements }, parser)
  assert.equal(after.l2Advertisements[0], before.l2Advertisements[0])
  assert.deepEqual(after.l2Advertisements[1]?.pools, ['p1'])
})

test('config/parse: an object that it has seen gives the identical pool, and its problems again', () => {
  const input = {
    pools: [{ metadata: { name: 'a' }, spec: { addresses: ['10.0.0.0/24', 'x'] } }],
    l2Advertisements: [],
  }
  const [first, second] = [parseConfig(input), parseConfig(input)]
  assert.ok(!first.ok && !second.ok)
  assert.deepEqual(second.problems, first.problems)
  assert.equal(second.usable.pools.get('a'), first.usable.pools.get('a'))
})
