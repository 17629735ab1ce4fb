/** Tests of each row of the table, so that a new row is tested by itself; then the values as users write them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { findAnnotationProblems } from './annotation-problems.ts'
import { ANNOTATION_ROWS, isOfOpenElb, readAnnotation } from './annotations.ts'
import { parseService } from './kubernetes-objects.ts'

const WRONG = '?!'
/** Each type accepts one of them. */
const VALID = ['true', '3', '1h', '10.0.0.1', 'service-endpoints', 'ignore', 'openelb', 'bgp']

for (const [key, { kinds, value, formerKey = key, isWritten }] of ANNOTATION_ROWS) {
  const keys = [...new Set([key, formerKey])]

  test(`config/annotation-problems: ${key} reports a wrong value, and only that`, () => {
    const valid = VALID.find((text) => value.schema.safeParse(text).success)
    assert.ok(valid !== undefined, 'add a value of its type to VALID')
    for (const kind of kinds) {
      for (const written of keys) {
        assert.deepEqual(findAnnotationProblems(kind, { [written]: ` ${valid}\n` }), [])
        const problems = findAnnotationProblems(kind, { [written]: WRONG })
        assert.deepEqual(
          problems.map((it) => [it.key, /^expected .+, got "\?!"/.test(it.message), it.effect]),
          value.ifWrong ? [[written, true, value.ifWrong.effect]] : [],
        )
      }
    }
  })

  test(`config/annotation-problems: ${key} has a value for each text, that of its schema for a valid one`, async () => {
    const texts = fc.oneof(fc.string({ unit: 'binary' }), fc.constantFrom(...VALID))
    await fc.assert(
      fc.property(texts, fc.constantFrom(...keys), (text, written) => {
        const read = readAnnotation({ [written]: text }, key)
        const parsed = value.schema.safeParse(text.trim())
        if (parsed.success) assert.deepEqual(read, parsed.data)
        else assert.ok(value.ifWrong)
      }),
    )
  })

  test(`config/annotation-problems: ${key} on another kind names its own`, () => {
    const [problem, ...others] = findAnnotationProblems('Community', { [key]: 'true' })
    assert.ok(problem?.message.endsWith(`${key} belongs on the kind ${kinds.join(' or ')}`))
    assert.deepEqual([problem?.suggestion, others], [undefined, []])
  })

  if (isWritten || isOfOpenElb(key)) continue

  test(`config/annotation-problems: ${key} is suggested for its misspellings`, () => {
    const [prefix = '', name = ''] = key.split('/')
    const otherPrefix = prefix === 'metallb.io' ? 'bellwether.io' : 'metallb.io'
    const withoutOneLetter = Array.from(name, (_, i) => name.slice(0, i) + name.slice(i + 1))
    for (const written of [
      ...[...withoutOneLetter, name.toUpperCase(), `${name}s`].map((it) => `${prefix}/${it}`),
      ...[`${otherPrefix}/`, 'bellweather.io/', ''].map((it) => it + name),
    ]) {
      // The parser of Services drops the annotations of other programs.
      const metadata = { namespace: 'd', name: 's', annotations: { [written]: 'x' } }
      const { annotations = {} } = parseService({ metadata }) ?? {}
      for (const kind of kinds) {
        const suggestions = findAnnotationProblems(kind, annotations).map((it) => it.suggestion)
        assert.deepEqual(suggestions, [key], written)
      }
    }
  })
}

for (const [kind, key, expected] of [
  ['Service', 'bellwether.io/nodeAffinity', 'did you mean bellwether.io/node-affinity?'],
  ['Service', 'bellwether.io/allnodes', 'did you mean bellwether.io/all-nodes?'],
  ['IPAddressPool', 'bellwether.io/all-nodes', 'belongs on the kind Service or L2Advertisement'],
  ['IPAddressPool', 'bellwether.io/allnodes', 'belongs on the kind Service or L2Advertisement'],
  ['Service', 'bellwether.io/retain-adresses', 'belongs on the kind IPAddressPool'],
  ['Service', 'bellwether.io/color', 'unknown annotation'],
  ['Service', 'bellwether.io/address', 'unknown annotation'],
  ['Service', 'metallb.io/x', 'unknown annotation'],
  ['IPAddressPool', 'bellwether.io/priority', 'unknown annotation'],
] as const) {
  test(`config/annotation-problems: ${key} on ${kind}: ${expected}`, () => {
    const [{ message } = { message: '' }] = findAnnotationProblems(kind, { [key]: 'true' })
    assert.ok(message.endsWith(expected), message)
  })
}

const HOUR = 3_600_000
const NO_WORDS = [
  'team-a',
  'not-allowed',
  '${EGRESS}',
  '<no value>',
  '关闭',
  'one',
  'ture',
  'fasle',
]

for (const [kind, key, texts, expected, counts] of [
  ['Service', 'bellwether.io/all-nodes', NO_WORDS, '"true" or "false"', false],
  ['Service', 'bellwether.io/egress', NO_WORDS, '"true" or "false"', false],
  ['IPAddressPool', 'bellwether.io/list-holders', NO_WORDS, '"true" or "false"', false],
  ['IPAddressPool', 'bellwether.io/allow-egress', NO_WORDS, '"true" or "false"', false],
  ['IPAddressPool', 'bellwether.io/allow-all-nodes', NO_WORDS, '"true" or "false"', false],
  ['IPAddressPool', 'bellwether.io/share-within-namespace', NO_WORDS, '"true" or "false"', 'new'],
  ['BGPPeer', 'bellwether.io/ttl-security', NO_WORDS, '"true" or "false"', true],
  [
    'Service',
    'bellwether.io/node-affinity',
    ['service-endpoint', 'Service-Endpoints', 'true', 'none', 'false'],
    '"service-endpoints"',
    false,
  ],
  [
    'Service',
    'bellwether.io/address-count',
    ['20', '0', '', 'two'],
    'a number from 1 to 16',
    'current',
  ],
  ['Service', 'lb.kubesphere.io/v1alpha1', ['openlb', 'OpenELB'], '"openelb" or', undefined],
  ['Service', 'protocol.openelb.kubesphere.io/v1alpha1', ['layer-2'], '"bgp" or', undefined],
  ['Eip', 'eip.openelb.kubesphere.io/is-default-eip', ['yes'], '"true" or "false"', false],
  [
    'IPAddressPool',
    'bellwether.io/retain-addresses',
    ['31d', '1000h', '24', '-1d', '1 day', 'true', '.d', '10mins'],
    'a duration',
    'current',
  ],
  ['IPAddressPool', 'bellwether.io/warn-at-usage', NO_WORDS, '"true", or', []],
  [
    'IPAddressPool',
    'bellwether.io/announce-classes',
    ['"a.io/b"', '["a.io/b"]', 'a.io/b,*'],
    'classes',
    ['a.io/b'],
  ],
  ['IPAddressPool', 'bellwether.io/announce-classes', ['*'], 'classes', []],
  ['IPAddressPool', 'bellwether.io/prefix-from', ['eth0,eth1'], 'the name of an', 'eth0,eth1'],
  ['IPAddressPool', 'bellwether.io/prefix-from', ['"eth0"'], 'the name of an', '"eth0"'],
  ['Namespace', 'bellwether.io/dead-nodes', ['Ignore', 'skip', 'false'], '"ignore"', true],
] as const) {
  for (const text of texts) {
    test(`config/annotation-problems: ${key}: ${text} is wrong, and counts as ${JSON.stringify(counts)}`, () => {
      const [problem, ...others] = findAnnotationProblems(kind, { [key]: text })
      assert.ok(problem?.message.startsWith(`expected ${expected}`), problem?.message)
      assert.deepEqual([readAnnotation({ [key]: text }, key), others], [counts, []])
    })
  }
}

test('config/annotation-problems: other spellings of valid values', () => {
  for (const [key, text, expected] of [
    ['bellwether.io/all-nodes', 'True', true],
    ['bellwether.io/all-nodes', '', undefined],
    ['bellwether.io/egress', 'true ', true],
    ['bellwether.io/egress', '0', false],
    ['bellwether.io/address-count', '3 ', 3],
  ] as const) {
    assert.deepEqual(findAnnotationProblems('Service', { [key]: text }), [])
    assert.equal(readAnnotation({ [key]: text }, key), expected)
  }
})

test('config/annotation-problems: several addresses together with a sharing key', () => {
  const find = (count: string) =>
    findAnnotationProblems('Service', {
      'bellwether.io/address-count': count,
      'metallb.universe.tf/allow-shared-ip': 'key',
    }).map(({ message }) => message)
  assert.deepEqual(find('2'), ['expected 1 together with metallb.io/allow-shared-ip, got "2"'])
  assert.deepEqual(find('1'), [])
})

test('config/annotation-problems: huge annotations give few and short messages', () => {
  const annotations = {
    ...Object.fromEntries(Array.from({ length: 1000 }, (_, i) => [`bellwether.io/k${i}`, ''])),
    'bellwether.io/warn-at-usage': 'x,'.repeat(50_000),
    'bellwether.io/list-holders': 'x'.repeat(100_000),
  }
  const problems = findAnnotationProblems('IPAddressPool', annotations)
  assert.equal(problems.length, 21)
  assert.ok(problems.every(({ message }) => message.length < 400))
})

for (const [kind, key, texts, expected] of [
  ['Service', 'bellwether.io/egress', ['yes', 'On', '1', 'ENABLED', 't'], true],
  ['IPAddressPool', 'bellwether.io/share-within-namespace', ['no', 'Off', '0', 'disabled'], false],
  ['IPAddressPool', 'bellwether.io/retain-addresses', ['1d', '0.5d12h', '23h60min'], 24 * HOUR],
  ['IPAddressPool', 'bellwether.io/retain-addresses', ['10min'], HOUR / 6],
  ['IPAddressPool', 'bellwether.io/retain-addresses', ['0', '0s', 'false', 'off'], undefined],
  ['IPAddressPool', 'bellwether.io/warn-at-usage', ['yes'], [75, 90, 100]],
] as const) {
  test(`config/annotation-problems: ${key} accepts ${texts.join(', ')}`, () => {
    for (const text of texts) {
      assert.deepEqual(readAnnotation({ [key]: text }, key), expected, text)
      assert.deepEqual(findAnnotationProblems(kind, { [key]: text }), [])
    }
  })
}
