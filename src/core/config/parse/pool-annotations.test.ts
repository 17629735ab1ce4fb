import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { parseYaml } from '../../../adapters/yaml.ts'
import { formatRange, parseRange } from '../../net/ip-range.ts'
import type { IpRange } from '../../net/ip-range.ts'
import type { Labels } from '../label-selector.ts'
import { parsePool } from './pool.ts'
import { parsePoolOptions } from './pool-annotations.ts'

const ranges = ['10.0.0.0/24', 'fd00::/64'].flatMap((text): IpRange[] => {
  const parsed = parseRange(text)
  return parsed.ok ? [parsed.value] : []
})
const parse = (annotations: Record<string, string>) => parsePoolOptions('p', annotations, ranges)

test('config/pool-annotations: all features are off by default', () => {
  assert.deepEqual(parse({ 'example.com/x': 'y' }), {
    options: {
      reserved: [],
      shareWithinNamespace: false,
      retainMs: undefined,
      released: [],
      usageThresholds: [],
      listHolders: false,
    },
    problems: [],
  })
})

for (const [key, value, option, expected] of [
  ['retain-addresses', '1h30m', 'retainMs', 5_400_000],
  ['keep-addresses', '1h30m', 'retainMs', 5_400_000],
  ['warn-at-usage', 'true', 'usageThresholds', [75, 90, 100]],
  ['warn-at-usage', '90, 50%,90', 'usageThresholds', [50, 90]],
  ['warn-at-usage', 'false', 'usageThresholds', []],
  ['list-holders', 'true', 'listHolders', true],
  ['share-within-namespace', 'true', 'shareWithinNamespace', true],
  ['list-holders', 'false', 'listHolders', false],
  ['share-within-namespace', 'True', 'shareWithinNamespace', true],
  ['warn-at-usage', 'True', 'usageThresholds', [75, 90, 100]],
  ['warn-at-usage', '1', 'usageThresholds', [1]],
] as const) {
  test(`config/pool-annotations: ${key} ${value}`, () => {
    const { options, problems } = parse({ [`bellwether.io/${key}`]: value })
    assert.deepEqual(problems, [])
    assert.deepEqual(options[option], expected)
  })
}

test('config/pool-annotations: retain-addresses overrides its old name, also when it is empty', () => {
  for (const [value, expected] of [
    ['1h', 3_600_000],
    ['', undefined],
  ] as const) {
    const { options, problems } = parse({
      'bellwether.io/keep-addresses': '24h',
      'bellwether.io/retain-addresses': value,
    })
    assert.deepEqual([options.retainMs, problems], [expected, []])
  }
})

test('config/pool-annotations: both options of pool-options.yaml work', () => {
  const file = new URL('../../../../test/support/inputs/objects/pool-options.yaml', import.meta.url)
  const pool = parsePool(parseYaml(readFileSync(file)), [])
  const { metadata } = parseYaml(readFileSync(file)) as { metadata: { annotations: Labels } }
  const { options, problems } = parsePoolOptions('p', metadata.annotations, pool?.ranges ?? [])
  assert.deepEqual(problems, [])
  assert.deepEqual([options.reserved.length, options.shareWithinNamespace], [2, true])
})

test('config/pool-annotations: reserves addresses, CIDRs and ranges', () => {
  const value = '10.0.0.1, 10.0.0.8/30 ,10.0.0.20 - 10.0.0.22,fd00::5'
  const { options, problems } = parse({ 'bellwether.io/reserved-addresses': value })
  assert.deepEqual(problems, [])
  assert.deepEqual(options.reserved.map(formatRange), [
    '10.0.0.1-10.0.0.1',
    '10.0.0.8-10.0.0.11',
    '10.0.0.20-10.0.0.22',
    'fd00::5-fd00::5',
  ])
})

for (const [key, value, message] of [
  ['reserved-addresses', 'banana', /got "banana": invalid CIDR/],
  ['reserved-addresses', '10.0.0.250-10.0.1.2', /is not completely in the addresses of the pool/],
  ['retain-addresses', 'a while', /expected a duration like "1h30m".*got "a while"/],
  ['keep-addresses', 'a while', /expected a duration like "1h30m".*got "a while"/],
  ['retain-addresses', '-5m', /from 0 to 30d/],
  ['retain-addresses', '1000h', /from 0 to 30d/],
  ['warn-at-usage', '75,110', /percentages from 1 to 100.*got "110"/],
  ['list-holders', 'all', /expected "true" or "false", got "all"/],
  [
    'reserved-adresses',
    '10.0.0.1',
    /unknown annotation, did you mean bellwether.io\/reserved-addresses\?/,
  ],
] as const) {
  test(`config/pool-annotations: reports ${key} ${value}`, () => {
    const { problems } = parse({ [`bellwether.io/${key}`]: value })
    assert.equal(problems.length, 1)
    assert.equal(problems[0]?.object, 'IPAddressPool/p')
    assert.equal(problems[0].path, `metadata.annotations["bellwether.io/${key}"]`)
    assert.match(problems[0].message, message)
  })
}

test('config/pool-annotations: uses the valid entries of a list with invalid ones', () => {
  const { options } = parse({ 'bellwether.io/reserved-addresses': 'x,10.0.0.1' })
  assert.deepEqual(options.reserved.map(formatRange), ['10.0.0.1-10.0.0.1'])
})

for (const value of ['10.0.0.1\n10.0.0.3\n', '10.0.0.1;10.0.0.3']) {
  test(`config/pool-annotations: reserved-addresses ${JSON.stringify(value)} is a list`, () => {
    const { options, problems } = parse({ 'bellwether.io/reserved-addresses': value })
    assert.deepEqual(problems, [])
    assert.deepEqual(options.reserved.map(formatRange), ['10.0.0.1-10.0.0.1', '10.0.0.3-10.0.0.3'])
  })
}
