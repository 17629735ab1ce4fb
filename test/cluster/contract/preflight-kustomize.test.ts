/** `preflight -f` with the real `kubectl kustomize`. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import { delimiter, dirname } from 'node:path'
import { test } from 'node:test'
import {
  ADVERTISEMENT,
  LAN,
  checkWithPath,
  object,
  pool,
  service,
} from '../../fakes/preflight-files.ts'
import type { Files } from '../../fakes/preflight-files.ts'
import { binaries } from '../../support/lab/binaries.ts'

const PATH = [dirname((await binaries()).kubectl), process.env['PATH']].join(delimiter)
const check = (files: Files) => checkWithPath(PATH, files, '--request-timeout=0')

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

test('preflight -f: names the cause for which kustomize fails', async () => {
  const checkBase = async (resource: string) =>
    (await check({ ...overlay(''), 'base/kustomization.yaml': `resources: [a.yaml, ${resource}]` }))
      .text
  assert.match(await checkBase('../site'), /not rendered, .*cycle detected/)
  assert.match(
    await checkBase('absent.yaml'),
    /reports: 'absent.yaml': .*no such file or directory$/m,
  )
})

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
