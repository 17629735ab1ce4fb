/**
 * `node test/bench/reviews.ts [TENANTS…]`: processor time of the controller's bundle for one review, which a real API server
 * asks for in a dry run. Each tenant has a namespace, a pool, both advertisements and a Service, and six share a node with its
 * BGPPeer. Fails if an invalid pool is admitted.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { apiVersionOf } from '../../src/adapters/kubernetes/paths.ts'
import { ALLOCATED_FROM_POOL } from '../../src/core/config/annotations.ts'
import type { Resource } from '../../src/ports/cluster.ts'
import * as kinds from '../../src/ports/resources.ts'
import { must } from '../../tools/host/processes.ts'
import { NAMESPACE, startInstalledApiServer } from '../cluster/contract/installed-manifest.ts'
import { routeWebhooksTo } from '../cluster/contract/webhook-replica.ts'
import { MemoryLog } from '../fakes/memory-log.ts'
import { freePorts } from '../support/lab/network/free-ports.ts'
import { until } from '../support/lab/timing/until.ts'
import { printTable } from './print-table.ts'

const SIZES = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [300, 3000]
const SAMPLES = 20
const TENANTS_PER_NODE = 6
const WEBHOOK_PORT = 9443

// Fails if another program has the port, which would get the reviews.
const probe = createServer().listen(WEBHOOK_PORT)
await once(probe, 'listening')
probe.close()

const inRepository = (path: string) => fileURLToPath(new URL(`../../${path}`, import.meta.url))
const folder = mkdtempSync(join(tmpdir(), 'bellwether-reviews-'))
process.once('exit', () => rmSync(folder, { recursive: true }))
await must([process.execPath, inRepository('tools/bundle.ts'), folder])
const manifest = readFileSync(inRepository('manifests/parts/20-controller.yaml'), 'utf8')
const v8Flags = /command:\n((?: +- .+\n)+)/.exec(manifest)?.[1]?.match(/--\S+/g) ?? []

const api = await startInstalledApiServer()
const cluster = api.connect(new MemoryLog())
const kubeconfig = await api.kubeconfigOf('controller', NAMESPACE)

const build = (resource: Resource, name: string, fields: object, metadata: object = {}) => ({
  apiVersion: apiVersionOf(resource),
  kind: resource.kind,
  metadata: { name, ...(resource.namespaced && { namespace: NAMESPACE }), ...metadata },
  ...fields,
})
const addressOf = (first: number, i: number) => `${first}.1.${i >> 8}.${i & 255}`
const selectorOf = (i: number) => ({
  ipAddressPoolSelectors: [{ matchLabels: { tenant: `t${i}` } }],
})
const poolOf = (i: number, addresses = [`${addressOf(10, 8 * i)}/29`]) => {
  const spec = { addresses, serviceAllocation: { namespaces: [`t${i}`] } }
  return build(kinds.IP_ADDRESS_POOLS, `t${i}`, { spec }, { labels: { tenant: `t${i}` } })
}
const peerOf = (i: number) => {
  const nodeSelectors = [{ matchLabels: { host: `w${i}` } }]
  const spec = { myASN: 64500, peerASN: 64501, peerAddress: addressOf(12, i), nodeSelectors }
  return build(kinds.BGP_PEERS, `w${i}`, { spec })
}

async function addTenant(i: number): Promise<void> {
  const name = `t${i}`
  const create = (resource: Resource, name: string, fields: object, metadata?: object) =>
    cluster.create(resource, build(resource, name, fields, metadata))
  await create(kinds.NAMESPACES, name, {})
  await cluster.create(kinds.IP_ADDRESS_POOLS, poolOf(i))
  await create(kinds.L2_ADVERTISEMENTS, name, { spec: selectorOf(i) })
  await create(kinds.BGP_ADVERTISEMENTS, name, { spec: selectorOf(i) })
  const spec = { type: 'LoadBalancer', allocateLoadBalancerNodePorts: false, ports: [{ port: 80 }] }
  const metadata = { namespace: name, annotations: { [ALLOCATED_FROM_POOL]: name } }
  const service = await create(kinds.SERVICES, 'web', { spec }, metadata)
  const status = { loadBalancer: { ingress: [{ ip: addressOf(10, 8 * i) }] } }
  await cluster.updateStatus(kinds.SERVICES, { ...service, status })
  if (i % TENANTS_PER_NODE !== 0) return
  const addresses = [{ type: 'InternalIP', address: addressOf(11, i) }]
  await create(kinds.NODES, `w${i}`, { status: { addresses } }, { labels: { host: `w${i}` } })
  await cluster.create(kinds.BGP_PEERS, peerOf(i))
}

/** Returns the message of a denial, or '' if all objects are admitted. kubectl sends them one after another. */
const dryRun = (verb: 'create' | 'replace' | 'delete', object: object, count = 1) => {
  const list = { apiVersion: 'v1', kind: 'List', items: Array<object>(count).fill(object) }
  const flags = ['--dry-run=server', ...(verb === 'delete' ? [] : ['--validate=false'])]
  return api.kubectlWith(JSON.stringify(list), verb, ...flags, '-f', '-').then(() => '', String)
}

/** Of all threads. */
const processorMs = (pid: number): number =>
  readdirSync(`/proc/${pid}/task`)
    .map((id) => parseInt(readFileSync(`/proc/${pid}/task/${id}/schedstat`, 'utf8')) / 1e6)
    .reduce((sum, ms) => sum + ms)

async function measure(size: number): Promise<Map<string, string>> {
  const [healthPort] = await freePorts(1)
  const flags = [`--namespace=${NAMESPACE}`, '--webhook-mode=onlywebhook', '--port=0']
  const argv = [
    ...v8Flags,
    join(folder, 'controller.js'),
    ...flags,
    `--health-probe-port=${healthPort}`,
  ]
  const env = { ...process.env, KUBECONFIG: kubeconfig }
  const controller = spawn(process.execPath, argv, { env, stdio: ['ignore', 'ignore', 'inherit'] })
  process.once('exit', () => controller.kill())
  const { pid = 0 } = controller
  const isReady = async () => (await fetch(`http://127.0.0.1:${healthPort}/readyz`)).ok
  await until('a ready controller', isReady, { timeoutMs: 120_000 })
  const isDenied = async (object: object) =>
    /denied the request/.test(await dryRun('create', object))
  const elsewhere = build(kinds.COMMUNITIES, 'probe', {}, { namespace: 'default' })
  await until('a denial', () => isDenied(elsewhere), { timeoutMs: 120_000 })

  const rows = new Map<string, string>()
  const invalid = poolOf(size, ['13.0.0.0/24', '13.0.0.8/29'])
  for (const count of [1, 5]) {
    const denials = await Promise.all(Array.from({ length: count }, () => isDenied(invalid)))
    rows.set(
      `pools that overlap themselves, ${count} at once`,
      `${denials.filter(Boolean).length} denied`,
    )
    if (denials.includes(false)) process.exitCode = 1
  }
  const stored = await cluster.get(kinds.IP_ADDRESS_POOLS, { namespace: NAMESPACE, name: 't0' })
  const edited = { ...poolOf(0, ['13.0.0.0/29']), metadata: stored.metadata }
  const communities = [{ name: 'a', value: '1:2' }]
  for (const [title, verb, object] of [
    ['a new pool', 'create', poolOf(size)],
    ['other addresses for a pool', 'replace', edited],
    ['a deleted pool', 'delete', poolOf(0)],
    [
      'an L2Advertisement',
      'create',
      build(kinds.L2_ADVERTISEMENTS, 'new', { spec: selectorOf(0) }),
    ],
    [
      'a BGPAdvertisement',
      'create',
      build(kinds.BGP_ADVERTISEMENTS, 'new', { spec: selectorOf(0) }),
    ],
    [
      'a BGPAdvertisement of all pools',
      'create',
      build(kinds.BGP_ADVERTISEMENTS, 'new', { spec: {} }),
    ],
    ['a BGPPeer', 'create', peerOf(1)],
    ['a Community', 'create', build(kinds.COMMUNITIES, 'new', { spec: { communities } })],
  ] as const) {
    const before = processorMs(pid)
    const denial = await dryRun(verb, object, SAMPLES)
    if (denial !== '') throw new Error(`${title}: ${denial}`)
    rows.set(title, `${((processorMs(pid) - before) / SAMPLES).toFixed(1)} ms`)
  }
  controller.kill()
  await once(controller, 'close')
  return rows
}

await routeWebhooksTo(api, WEBHOOK_PORT)
const columns: Map<string, string>[] = []
let count = 0
for (const size of SIZES) {
  // No controller runs, so the API server admits the objects unchecked.
  const addTenants = async () => {
    while (count < size) await addTenant(count++)
  }
  await Promise.all(Array.from({ length: 8 }, addTenants))
  columns.push(await measure(size))
}
const titles = [...(columns[0]?.keys() ?? [])]
printTable([
  ['tenants', ...SIZES.map(String)],
  ...titles.map((title) => [title, ...columns.map((it) => it.get(title))]),
])
await api.stop()
process.exit()
