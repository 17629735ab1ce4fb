/** Manifests and examples in a real API server. */
import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { before, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { parseAllDocuments } from 'yaml'
import type { KubeObject } from '../../../src/ports/cluster.ts'
import type { ApiServer } from './api-server.ts'
import { readManifest } from './installed-manifest.ts'
import { takeSharedApiServer } from './shared-api-server.ts'

const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8')

let api: ApiServer
before(async () => {
  api = await takeSharedApiServer()
})

test('manifests: applying them again changes nothing', async () => {
  const output = await api.apply(readManifest())
  for (const line of output.trim().split('\n')) assert.match(line, / unchanged$/)
})

test("manifests: the API server accepts the objects of the tutorial; kubectl shows MetalLB's columns", async () => {
  await api.apply(read('examples/tutorial/ip-pool.yaml'))
  await api.apply(read('examples/tutorial/advertise.yaml'))
  const pools = await api.kubectl('-n', 'metallb-system', 'get', 'ipaddresspools')
  assert.match(pools, /NAME +AUTO ASSIGN +AVOID BUGGY IPS +ADDRESSES/)
  assert.match(pools, /ip-pool +true +false +\["172.18.0.10-172.18.0.30"\]/)
  const ads = await api.kubectl('-n', 'metallb-system', 'get', 'l2advertisements')
  assert.match(ads, /NAME +IPADDRESSPOOLS +IPADDRESSPOOL SELECTORS +INTERFACES/)
})

const object = (kind: string, spec: object | undefined) => ({
  apiVersion: 'metallb.io/v1beta1',
  kind,
  metadata: { name: 'example', namespace: 'metallb-system' },
  ...(spec && { spec }),
})

for (const [what, it, message] of [
  ['a pool without spec', object('IPAddressPool', undefined), /spec: Required value/],
  ['a pool without addresses', object('IPAddressPool', {}), /spec.addresses: Required value/],
  [
    'addresses that are not a list',
    object('IPAddressPool', { addresses: '10.0.0.0/24' }),
    /spec.addresses/,
  ],
  [
    'a weight above 100',
    object('L2Advertisement', { preferredNodeSelectors: [{ weight: 101, preference: {} }] }),
    /weight.*less than or equal to 100/,
  ],
] as const) {
  test(`manifests: the API server rejects ${what}`, async () => {
    await assert.rejects(api.apply(it), message)
  })
}

test('manifests: node and Service of a ServiceL2Status are immutable', async () => {
  await api.apply({
    ...object('ServiceL2Status', {}),
    metadata: { name: 'l2-x', namespace: 'metallb-system' },
  })
  const set = (node: string) => {
    const patch = JSON.stringify({
      status: { node, serviceName: 's', serviceNamespace: 'default' },
    })
    const where = ['-n', 'metallb-system', 'servicel2status', 'l2-x']
    return api.kubectl('patch', ...where, '--subresource=status', '--type=merge', '-p', patch)
  }
  await set('w1')
  await assert.rejects(set('w2'), /Value is immutable/)
})

test('manifests: accepts the largest number of available addresses', async () => {
  await api.apply(object('IPAddressPool', { addresses: ['fd00::/48'] }))
  const where = ['-n', 'metallb-system', 'ipaddresspool', 'example']
  const status = {
    assignedIPv4: 0,
    assignedIPv6: 0,
    availableIPv4: 0,
    availableIPv6: Number(2n ** 63n - 1024n),
  }
  const patch = JSON.stringify({ status })
  await api.kubectl('patch', ...where, '--subresource=status', '--type=merge', '-p', patch)
})

for (const [file, components] of [
  ['bellwether-full.yaml', ['dead-nodes', 'connection-forwarding']],
  ['bellwether-single-node.yaml', ['single-node']],
] as const) {
  test(`manifests: ${file} is what kustomize makes of the components`, async () => {
    const folder = mkdtempSync(join(tmpdir(), 'bellwether-variant-'))
    try {
      const manifests = fileURLToPath(new URL('../../../manifests/', import.meta.url))
      const kustomization = {
        resources: [relative(folder, manifests)],
        components: components.map((name) => relative(folder, join(manifests, name))),
      }
      writeFileSync(join(folder, 'kustomization.yaml'), JSON.stringify(kustomization))
      assert.deepEqual(
        byKindAndName(read(`manifests/${file}`)),
        byKindAndName(await api.kubectl('kustomize', folder)),
      )
    } finally {
      rmSync(folder, { recursive: true })
    }
  })
}

test("manifests: the component single-node keeps a base's own tolerations of the controller", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'bellwether-base-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const manifests = fileURLToPath(new URL('../../../manifests/', import.meta.url))
  const base = join(folder, 'base')
  const value = [{ key: 'infra', operator: 'Exists' }]
  const patch = JSON.stringify([{ op: 'replace', path: '/spec/template/spec/tolerations', value }])
  const write = (to: string, kustomization: object) =>
    writeFileSync(join(to, 'kustomization.yaml'), JSON.stringify(kustomization))
  mkdirSync(base)
  write(base, {
    resources: [relative(base, manifests)],
    patches: [{ target: { kind: 'Deployment', name: 'controller' }, patch }],
  })
  const component = relative(folder, join(manifests, 'single-node'))
  write(folder, { resources: ['base'], components: [component] })
  assert.match(await api.kubectl('kustomize', folder), /key: infra/)
})

/** Lists that kustomize merges in another order are sorted. */
function byKindAndName(text: string): Map<string, unknown> {
  const sorted = (value: unknown): unknown => {
    if (Array.isArray(value)) {
      const items = value.map(sorted)
      const isNamed = items.every((it) => typeof (it as { name?: unknown })?.name === 'string')
      return isNamed ? items.sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1)) : items
    }
    if (typeof value !== 'object' || value === null) return value
    return Object.fromEntries(Object.entries(value).map(([key, it]) => [key, sorted(it)]))
  }
  const objects = parseAllDocuments(text, { version: '1.1' }).map(
    (document) => document.toJS() as KubeObject,
  )
  return new Map(
    objects
      .map((it) => [`${it.kind} ${it.metadata.name}`, sorted(it)] as const)
      .sort(([a], [b]) => (a < b ? -1 : 1)),
  )
}

const nameOf = (item: unknown): string => (item as { readonly name: string }).name
