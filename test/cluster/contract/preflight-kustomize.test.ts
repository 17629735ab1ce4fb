/** `preflight -f` with the real `kubectl kustomize`. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import { test } from 'node:test'
import {
  ADVERTISEMENT,
  LAN,
  checkWithKubectl,
  object,
  pool,
  service,
} from '../../fakes/preflight-files.ts'
import type { Files } from '../../fakes/preflight-files.ts'
import { binaries } from '../../support/lab/software/binaries.ts'

const { kubectl } = await binaries()
const check = (files: Files) => checkWithKubectl(kubectl, files, '--request-timeout=0')

const overlay = (settings: string, base = LAN): Files => ({
  'base/kustomization.yaml': 'resources: [a.yaml]',
  'base/a.yaml': base,
  'site/kustomization.yaml': `resources: [../base]\n${settings}`,
})
const WRONG_POOL = pool('lan', '10.0.0.9-10.0.0.1')
const PATCHED = { ...overlay('patches: [{ path: a.yaml }]'), 'site/a.yaml': WRONG_POOL }
const replace = (name: string, path: string, value: string) =>
  `patches:\n- target: { name: ${name} }\n  patch: '- { op: replace, path: ${path}, value: ${value} }'`

for (const [name, files, expected] of [
  ['names the line of a patch', PATCHED, ['ERROR site/a.yaml:7']],
  [
    'names the line of an inline patch',
    overlay(replace('lan', '/spec/addresses/0', '10.0.0.0/33')),
    ['ERROR site/kustomization.yaml:4'],
  ],
  [
    'names the line in the base of a renamed object',
    overlay('namePrefix: a-', LAN + object('L2Advertisement', 'b', '{ ipAddressPools: [lan] }')),
    ['warn base/a.yaml:17'],
  ],
  [
    'accepts values that a patch corrects',
    overlay(
      replace('web', '/spec/loadBalancerIP', '10.0.0.1'),
      `${LAN}---\napiVersion: a/v1\nkind: App\nmetadata: { name: web }\nspec: { loadBalancerIP: 10.9.0.1 }`,
    ),
    [],
  ],
  [
    'compares two copies of a base',
    {
      ...overlay('nameSuffix: -b', service('a', '10.0.0.1')),
      'kustomization.yaml': 'resources: [base, site]',
    },
    ['ERROR base/a.yaml:7'],
  ],
  [
    'renders the folders of a kustomization that fails',
    { ...PATCHED, 'kustomization.yaml': 'resources: [site, absent.yaml]' },
    ['ERROR kustomization.yaml:1', 'ERROR site/a.yaml:7'],
  ],
  [
    'loads a file outside the folder, as Flux does',
    {
      ...PATCHED,
      'site/kustomization.yaml': 'resources: [../base/a.yaml]\npatches: [{ path: a.yaml }]',
    },
    ['ERROR site/a.yaml:7'],
  ],
  [
    'takes no rendered object for a template',
    overlay('commonAnnotations: { a: "a\\n{{ b }}" }', WRONG_POOL + ADVERTISEMENT),
    ['ERROR base/a.yaml:7'],
  ],
  [
    'renders a file with the name Kustomization',
    {
      Kustomization: `resources: [a.yaml]\n${replace('lan', '/spec/addresses/0', '10.0.0.0/33')}`,
      'a.yaml': LAN,
    },
    ['ERROR Kustomization:4'],
  ],
  [
    'names the line of a boolean that kustomize turns into a text',
    overlay('', `${pool('lan')}  autoAssign: no\n${ADVERTISEMENT}`),
    ['ERROR base/a.yaml:8'],
  ],
] as const) {
  test(`preflight -f: ${name}`, async () => {
    const { text, places } = await check(files)
    assert.deepEqual(places, expected, text)
  })
}

const inBase = (text: string, files: Files = {}): Files => ({
  ...overlay(''),
  'base/kustomization.yaml': text,
  ...files,
})
const withPlugin = (head: string) =>
  inBase('resources: [a.yaml]\ngenerators: [b.yaml]', {
    'base/b.yaml': `${head}\nmetadata: { name: a }`,
  })

for (const [mistake, files, expected] of [
  ['a missing file', inBase('resources:\n- a.yaml\n- b.yaml'), /:3 +b.yaml does not exist/],
  ['a misspelling of the only file', inBase('resources: [b.yaml]'), /b.yaml does not exist/],
  [
    'a missing file beside a chart',
    inBase('resources: [a.yaml, b.yaml]\nhelmCharts: [{ name: a }]'),
    /b.yaml does not exist/,
  ],
  ['a missing patch', overlay('patches: [{ path: b.yaml }]'), /b.yaml: no such file/],
  [
    'the same pool twice',
    inBase('resources: [a.yaml, b.yaml]', { 'base/b.yaml': pool('lan') }),
    /ERROR +base\/kustomization.yaml:1 +kustomize refuses it: 'b.yaml': .*already registered/,
  ],
  ['an unknown field', overlay('patchs: []'), /unknown field "patchs"/],
  ['a syntax error', inBase('resources: [a.yaml'), /ERROR +base\/kustomization.yaml:1/],
  [
    'a missing separator',
    overlay(
      '',
      pool('lan') +
        ADVERTISEMENT.slice(4) +
        object('L2Advertisement', 'b', '{ ipAddressPools: [lan] }'),
    ),
    /a.yaml:8 .*insert a line with ---/,
  ],
] as const) {
  test(`preflight -f: ${mistake} in a kustomization is one error`, async () => {
    const { exit, text, places } = await check(files)
    assert.deepEqual([exit, places.length], [1, 1], text)
    assert.match(text, expected)
  })
}

test('preflight -f: a cycle of kustomizations is an error', async () => {
  assert.match((await check(inBase('resources: [a.yaml, ../site]'))).text, /ERROR .*cycle detected/)
})

for (const [need, files] of Object.entries({
  'a plugin': withPlugin('apiVersion: viaduct.ai/v1\nkind: ksops'),
  Helm: withPlugin('apiVersion: builtin\nkind: HelmChartInflationGenerator'),
  'a variable': inBase('resources: [a.yaml, "${SITE}.yaml"]'),
  'a template engine': inBase('resources:\n- a.yaml\n{% if b %}\n- b.yaml\n{% endif %}', {
    'kustomization.yaml': 'resources: [site]\nnamespace: metallb',
  }),
  'a key of SOPS': {
    ...PATCHED,
    'site/a.yaml': 'apiVersion: ENC[a]\nkind: ENC[b]\nmetadata:\n  name: ENC[c]\nsops: {}',
  },
})) {
  test(`preflight -f: a kustomization that needs ${need} is not checked`, async () => {
    const { text, places } = await check(files)
    assert.deepEqual(places, [], text)
    assert.match(text, /not rendered/)
  })
}

test('preflight -f: does not compare a base of two overlays with itself', async () => {
  const { skipped } = await check({
    ...overlay('namePrefix: a-'),
    'other/kustomization.yaml': 'resources: [../base]',
  })
  assert.deepEqual(skipped, [])
})

test('preflight -f: lets kustomize fetch nothing', async (t) => {
  let connections = 0
  const server = createServer((socket) => {
    connections++
    socket.destroy()
  }).listen(0, '127.0.0.1')
  t.after(() => server.close())
  await once(server, 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/a/b`
  const builtin = 'apiVersion: builtin\nmetadata: { name: a }\nkind:'
  const transformer = `${builtin} PatchTransformer\npath: ${url}`
  for (const settings of [
    ...[
      'resources',
      'bases',
      'components',
      'crds',
      'configurations',
      'patchesStrategicMerge',
      'transformers',
    ].map((key) => `${key}: ["${url}"]`),
    ...['patches', 'replacements'].map((key) => `${key}: [{ path: "${url}" }]`),
    `resources: ["git::${url}.git"]`,
    `resources: [!!binary ${btoa(url)}]`,
    `openapi: { path: "${url}" }`,
    `configMapGenerator: [{ name: a, files: ["key=${url}"] }]`,
    `helmCharts: [{ name: a, repo: "${url}" }]`,
    `transformers: [${JSON.stringify(transformer)}]`,
    'transformers: [plugins/transformer.yaml]',
    'transformers: [plugins]',
    'generators: [generator.yaml]',
    'Resources: [../.hidden]',
  ]) {
    const { text } = await check({
      'kustomization.yaml': 'resources: [a.yaml]\ncomponents: [part]',
      'a.yaml': LAN,
      'part/kustomization.yaml': `kind: Component\n${settings}`,
      'part/generator.yaml': `${builtin} ConfigMapGenerator\nenvs: ["${url}"]`,
      'part/plugins/kustomization.yaml': 'resources: [transformer.yaml]',
      'part/plugins/transformer.yaml': transformer,
      '.hidden/Kustomization': `resources: ["${url}"]`,
    })
    assert.equal(connections, 0, settings)
    assert.match(
      text,
      /2 objects checked[^]* kustomization.yaml:1: not rendered, since (?!kubectl)/,
      `${settings}\n${text}`,
    )
  }
})

test('preflight -f: a refusal of kustomize has no password', async () => {
  const secret =
    'apiVersion: v1\nkind: Secret\nmetadata: { name: s }\nstringData: { password: *S3cret }'
  for (const files of [
    { ...overlay('patches: [{ path: s.yaml }]'), 'site/s.yaml': secret },
    overlay('secretGenerator: [{ name: s, literals: [password=S3cret,S3cret] }]'),
    overlay("patches: [{ patch: 'spec: { password: S3cret }' }]"),
    overlay("patches: [{ patch: '- { op: add, path: /spec/password, value: S3cret }' }]"),
  ]) {
    const { text } = await check(files)
    assert.match(text, /kustomize refuses it|quote the text/)
    assert.doesNotMatch(text, /S3cret/)
  }
})
