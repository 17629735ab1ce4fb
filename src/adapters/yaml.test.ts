import assert from 'node:assert/strict'
import { test } from 'node:test'
import { stringify } from 'yaml'
import { KUBECTL_YAML, parseYaml, parseYamlDocuments } from './yaml.ts'

const parse = (text: string) => parseYamlDocuments(Buffer.from(text))

for (const [what, text, documents] of [
  ['several documents', 'a: 1\n---\n---\nb: 2\n', [{ a: 1 }, null, { b: 2 }]],
  ['words for booleans', '{ a: yes, b: Off, c: "no" }', [{ a: true, b: false, c: 'no' }]],
  [
    'texts that YAML 1.1 takes for times',
    'a: 64512:10\nb: 2024-01-02',
    [{ a: '64512:10', b: '2024-01-02' }],
  ],
  [
    'merge keys',
    'a: &a { x: 1, z: 2 }\nb: { <<: *a, z: 3 }',
    [{ a: { x: 1, z: 2 }, b: { x: 1, z: 3 } }],
  ],
  [
    'placeholders',
    'a: {{ x }}\nb: "{{ y | default "z" }}"',
    [{ a: { '{{ x }}': '' }, b: '{{ y | default "z" }}' }],
  ],
  ['braces in a text', "a: '{{ it''s }}'", [{ a: "{{ it's }}" }]],
  [
    'numbers as Go does',
    '[e1, 1e3, 1e999, 0o17, 017, 089, 0X1f, 1_0, ., -.5, !!int "7", !!float 1]',
    [['e1', 1000, '1e999', 15, 15, 89, 31, 10, '.', -0.5, 7, 1]],
  ],
  ['JSON objects in a row', '{"a": "}"}\n{"b": {"c": "\\""}}\n', [{ a: '}' }, { b: { c: '"' } }]],
  ['braces of YAML', '{ a: 1 }\n---\n{ b: 2 }', [{ a: 1 }, { b: 2 }]],
  ['no text', '', []],
] as const) {
  test(`yaml: reads ${what}`, () => assert.deepEqual(parse(text), documents))
}

test('yaml: numbers and booleans can stay as they are written', () => {
  const text = 'a: 0123\nb: yes\nc: "1"\nd:\ne: [1_000, x]'
  const content = { a: '0123', b: 'yes', c: '1', d: null, e: ['1_000', 'x'] }
  assert.deepEqual(
    parseYamlDocuments(Buffer.from(text), () => true),
    [content],
  )
})

test('yaml: refuses a second list with the same key, but only where MetalLB did', () => {
  const text = 'a:\n- 1\nb: 2\na:\n- 3\n'
  assert.throws(
    () => parseYamlDocuments(Buffer.from(text), () => true),
    /line 4: "a" is already in line 1/,
  )
  assert.deepEqual(parseYaml(Buffer.from(text)), { a: [3], b: 2 })
})

test('yaml: reads hundreds of aliases', () => {
  const [object] = parse(`a: &a { x: 1 }\nlist: [${'*a, '.repeat(500)}]`) as [{ list: unknown[] }]
  assert.equal(object.list.length, 500)
})

test('yaml: errors name the line', () => {
  assert.throws(() => parse('a: 1\nhosts: *.example.com\n'), {
    message: 'line 2: quote the text that starts with *.example.com',
  })
  for (const [text, cause] of [
    ['a: 1\n{{- if x }}\nb: 2\n', /line 2: {{- if x }} is a placeholder: render the file first$/],
    ['```yaml\na: 1\n```\n', /line 1: ```yaml belongs to Markdown: delete the line$/],
    ['a: 1\nb:\u00a02\n', /line 2: U\+00a0 is not the usual space: type it again$/],
  ] as const) {
    assert.throws(() => parse(text), cause)
  }
  assert.throws(() => parse('a: [\n'), /^Error: Flow sequence .* at line 2, column 1:$/)
  assert.throws(
    () => parseYamlDocuments(Buffer.from('a: Grüße', 'latin1')),
    /expected text in UTF-8/,
  )
})

test('yaml: prints texts so that kubectl reads them as texts', () => {
  const printed = stringify(['0o17', '0X1f', 'no', 'a\u2028b\u007f', 'plain'], KUBECTL_YAML)
  assert.equal(printed, '- "0o17"\n- "0X1f"\n- "no"\n- "a\\u2028b\\u007f"\n- plain\n')
})
