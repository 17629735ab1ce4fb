/** `preflight -f`: what kustomize, Flux, Argo CD and Fleet change, and which files they apply. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  ADVERTISEMENT,
  LAN,
  check,
  object,
  pool,
  service,
} from '../../../test/fakes/preflight-files.ts'
import type { Files } from '../../../test/fakes/preflight-files.ts'

const placesOf = async (files: Files) => (await check(files)).places
const PATCH = object('IPAddressPool', 'lan', '{ autoAssign: false }')
const SHARERS = service('a', '10.0.0.1') + service('b', '10.0.0.1').replace('80', '81')
const KEY = '{ metallb.io/allow-shared-ip: dns }'
const application = (source: string) => `---\nkind: Application\nspec: { source: ${source} }\n`

const VALID: Record<string, Files> = {
  'a sharing key from kustomize': {
    'kustomization.yaml': `resources: [a.yaml]\ncommonAnnotations: ${KEY}`,
    'a.yaml': LAN + SHARERS,
  },
  'a sharing key from Flux': {
    'sync.yaml': `kind: Kustomization\nspec: { path: ., commonMetadata: { annotations: ${KEY} } }`,
    'a.yaml': LAN + SHARERS,
  },
  'a patch of Fleet': {
    'lan.yaml': object('IPAddressPool', 'lan', '{}') + ADVERTISEMENT,
    'overlays/a/lan_patch.yaml': pool('lan'),
    'overlays/b/lan_patch.yaml': PATCH,
  },
  'a patch in an ApplicationSet': {
    'lan.yaml': object('IPAddressPool', 'lan', '{}') + ADVERTISEMENT,
    'a.yaml': `kind: ApplicationSet
spec: { template: { spec: { sources: [{ path: ., kustomize: { patches: [{ target: { name: lan }, patch: "[{ op: add, path: /spec/addresses }]" }] } }] } } }`,
  },
  'an unused patch in a subfolder': {
    'kustomization.yaml': 'resources: [lan.yaml]',
    'lan.yaml': LAN,
    'old/a.yaml': PATCH,
  },
  'a name that an overlay completes': {
    'base/kustomization.yaml': 'resources: [a.yaml]',
    'base/a.yaml': LAN + service('web-', '10.0.0.1'),
    'site/kustomization.yaml': 'resources: [../base]\nnameSuffix: a',
  },
  'the request of a Service that its kustomization does not list': {
    'kustomization.yaml': 'resources: [lan.yaml]',
    'lan.yaml': LAN,
    'old.yaml': service('web', '10.9.0.1'),
  },
  'a BGPAdvertisement whose pools and peers are elsewhere': {
    'a.yaml': object('BGPAdvertisement', 'a', '{}'),
  },
  'a Service whose namespace a tool sets': {
    'a.yaml': `${pool('lan')}  serviceAllocation: { namespaces: [a] }\n${ADVERTISEMENT}`,
    'b.yaml': service('web', '10.0.0.1'),
  },
  'a pool that selects namespaces by their labels': {
    'a.yaml': `${pool('lan')}  serviceAllocation: { namespaceSelectors: [{ matchLabels: { a: b } }] }\n${ADVERTISEMENT}`,
    'b.yaml': service('web\n  namespace: a', '10.0.0.1'),
  },
  'a file that a template of Argo CD may exclude': {
    'pools/a.yaml': LAN,
    'pools/b.yaml': pool('b'),
    'sites.yaml': application('{ path: pools, directory: { exclude: "{{ other }}.yaml" } }'),
  },
  'two sites that Argo CD selects from one folder': {
    'pools/a.yaml': pool('a') + object('L2Advertisement', 'a', '{}'),
    'pools/b.yaml': pool('b') + object('L2Advertisement', 'b', '{}'),
    'sites.yaml': application('{ path: pools, directory: { include: a.yaml } }'),
  },
}

for (const [name, files] of Object.entries(VALID)) {
  test(`preflight -f: accepts ${name}`, async () => {
    const { exit, text, places } = await check(files)
    assert.deepEqual([exit, places], [0, []], text)
  })
}

const OVERLAPPING: Record<string, Files> = {
  'that Argo CD does not exclude': {
    'pools/old.yaml': pool('old'),
    'sites.yaml': application('{ path: ./pools/, directory: { exclude: old.yaml } }'),
  },
  'that Argo CD includes': {
    'pools/old.yaml': pool('old'),
    'sites.yaml': application('{ path: pools, directory: { include: "{a.yaml,b.yaml}" } }'),
  },
  'of a listed folder that has no kustomization': { 'kustomization.yaml': 'resources: [pools]' },
  'of a folder with a link to a resource': {
    'pools/a.yaml': { linkTo: '../site/a.yaml' },
    'site/a.yaml': LAN,
    'site/kustomization.yaml': 'resources: [a.yaml]',
  },
}

for (const [name, files] of Object.entries(OVERLAPPING)) {
  test(`preflight -f: compares the files ${name}`, async () => {
    const places = await placesOf({ 'pools/a.yaml': LAN, 'pools/b.yaml': pool('office'), ...files })
    assert.deepEqual(places, ['ERROR pools/b.yaml:6'])
  })
}

test('preflight -f: a patch of Flux hides no error in the folder of another cluster', async () => {
  const wrong = pool('lan', '10.0.0.0/33') + ADVERTISEMENT
  const places = await placesOf({
    'site-a/a.yaml': wrong,
    'site-b/a.yaml': wrong,
    'sync.yaml': `kind: Kustomization\nspec: { path: ./site-a, patches: [{ patch: ${JSON.stringify(pool('lan'))} }] }`,
  })
  assert.deepEqual(places, ['ERROR site-b/a.yaml:7'])
})

test('preflight -f: warns of a pool outside the namespace of MetalLB', async () => {
  const lan = { 'lan.yaml': pool('lan, namespace: metallb-system') + ADVERTISEMENT }
  const release = 'kind: HelmRelease\nmetadata: { name: metallb, namespace: network }\n'
  for (const installation of [
    release,
    application('{ chart: metallb }, destination: { namespace: network }'),
  ]) {
    const files = { ...lan, 'a.yaml': installation }
    assert.match(
      (await check(files)).text,
      /warn +lan.yaml:4 .*expected network, got metallb-system/,
    )
    assert.deepEqual((await check(files, '--metallb-namespace=metallb-system')).places, [])
  }
  assert.deepEqual(
    await placesOf({ ...lan, 'a.yaml': `${release}spec: { targetNamespace: metallb-system }` }),
    [],
  )
  assert.deepEqual(await placesOf(lan), [])
  assert.deepEqual(await placesOf({ 'a.yaml': pool('lan, namespace: default') + ADVERTISEMENT }), [
    'warn a.yaml:4',
  ])
})

test('preflight -f: a misspelled field makes no patch of an object', async () => {
  const places = await placesOf({
    'kustomization.yaml': 'resources: []',
    'a/lan.yaml': LAN.replace('addresses', 'adresses'),
  })
  assert.ok(places.includes('ERROR a/lan.yaml:6'))
})

test('preflight -f: a patch of a field that pools do not have changes no pool', async () => {
  const patch = "{ target: { namespace: a }, patch: 'spec: { template: {} }' }"
  const { places, skipped } = await check({
    'a.yaml': LAN + service('web', '10.9.0.1'),
    'sync.yaml': `kind: Kustomization\nspec: { path: ., patches: [${patch}] }`,
  })
  assert.deepEqual([places, skipped], [['warn a.yaml:19'], []])
})

test('preflight -f: an object that its kustomization does not list serves no other one', async () => {
  const files = {
    'lan.yaml': pool('lan'),
    'l2.yaml': object('L2Advertisement', 'a', '{ ipAddressPools: [lan] }'),
  }
  const listing = (names: string) =>
    check({ ...files, 'kustomization.yaml': `resources: [${names}]` })
  assert.match(
    (await listing('lan.yaml')).text,
    /warn +lan.yaml:2 .*no kustomization lists l2.yaml/,
  )
  assert.match((await listing('l2.yaml')).text, /warn +l2.yaml:5 .*no kustomization lists lan.yaml/)
  // The user may apply both files by hand.
  assert.deepEqual((await listing('')).places, [])
})
