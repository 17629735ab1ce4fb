/** The commands and outputs of the recipes, with a real API server and the real controller. No speaker and no pod runs. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { afterEach, beforeEach, test } from 'node:test'
import { parse } from 'yaml'
import { systemClock } from '../../../src/adapters/process/clock.ts'
import { parseConfig } from '../../../src/core/config/parse/config.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'
import { startController } from '../../fakes/running-controller.ts'
import { ROOT, findBlocks, readPage } from '../../repository/docs/pages.ts'
import { assertShown } from '../../repository/docs/printed.ts'
import { passes } from '../../support/lab/timing/until.ts'
import type { ApiServer } from './api-server.ts'
import { NAMESPACE } from './installed-manifest.ts'
import { takeSharedApiServer } from './shared-api-server.ts'

const RECIPES = 'docs/recipes.md'
const K3S = 'docs/k3s.md'
const BACKUP = 'docs/backup.md'
const BLOCKS = [RECIPES, K3S, BACKUP]
  .flatMap((page) => findBlocks(page, readPage(page)))
  .map(({ commands }) => commands)

const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
const HELM_CHART_CONFIG_CRD = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'helmchartconfigs.helm.cattle.io' },
  spec: {
    group: 'helm.cattle.io',
    scope: 'Namespaced',
    names: { kind: 'HelmChartConfig', plural: 'helmchartconfigs' },
    versions: [{ name: 'v1', served: true, storage: true, schema }],
  },
}

let api: ApiServer
let controller: ReturnType<typeof startController>
beforeEach(async () => {
  api = await takeSharedApiServer()
  const log = new MemoryLog()
  controller = startController({ cluster: api.connect(log), clock: systemClock, log })
})
afterEach(() => controller.stop())

function run(command: string): Promise<string> {
  const args = command.replaceAll("'", '').split(' ').slice(1)
  return api.kubectl(...args.map((it) => (it.startsWith('examples/') ? join(ROOT, it) : it)))
}

/** Runs the first block of commands that contains these words. */
async function runBlock(words: string): Promise<void> {
  const block = BLOCKS.find((commands) => commands.some((it) => it.includes(words)))
  for (const command of block ?? assert.fail(`no recipe has "${words}"`)) await run(command)
}

const follow = (name: string) => runBlock(`examples/recipes/${name}.yaml`)

/** Waits until the command prints what the page shows. */
const shows = (command: string, page = RECIPES) =>
  passes(`the output of ${command}`, async () => assertShown(page, command, await run(command)))

const read = (service: string, path: string, namespace = 'default') =>
  api.kubectl('-n', namespace, 'get', 'service', service, `-o=jsonpath={${path}}`)

const gets = (service: string, ip: string, namespace?: string) =>
  passes(`the address of ${service}`, async () =>
    assert.equal(await read(service, '.status.loadBalancer.ingress[*].ip', namespace), ip),
  )

const createService = (name: string, namespace = 'default') =>
  run(`kubectl -n ${namespace} create service loadbalancer ${name} --tcp=80`)

async function followTutorial(): Promise<void> {
  await runBlock('examples/tutorial/ip-pool.yaml')
  await runBlock('examples/tutorial/test-lb.yaml')
  await gets('nginx', '172.18.0.10')
}

/** Returns the interfaces of each advertisement of the Service's pool, as a speaker reads them. An empty list means all. */
async function advertisementsOf(service: string): Promise<(readonly string[])[]> {
  const list = async (kind: string) =>
    (JSON.parse(await run(`kubectl -n ${NAMESPACE} get ${kind} -o json`)) as { items: unknown[] })
      .items
  const parsed = parseConfig({
    pools: await list('ipaddresspools'),
    l2Advertisements: await list('l2advertisements'),
    bgpPeers: [],
    bfdProfiles: [],
    bgpAdvertisements: [],
  })
  assert.ok(parsed.ok)
  assert.deepEqual(parsed.conflicts, [])
  const pool = await read(service, '.metadata.annotations.metallb\\.io/ip-allocated-from-pool')
  return parsed.config.l2Advertisements
    .filter(({ pools }) => pools.includes(pool))
    .map(({ interfaces }) => interfaces)
}

test('recipes: beside DHCP, a Service gets the first address after its range', async () => {
  await follow('beside-dhcp')
  await shows('kubectl -n metallb-system get ipaddresspool home')
  await createService('web')
  await gets('web', '192.168.1.200')
  assert.deepEqual(await advertisementsOf('web'), [[]])
})

test("recipes: with a new range, a Service keeps its address beside its twin, and then takes the twin's", async () => {
  await followTutorial()
  await follow('new-range')
  await passes('the status of the new pool', async () =>
    assert.equal(
      await run(
        `kubectl -n ${NAMESPACE} get ipaddresspool new -o=jsonpath={.status.availableIPv4}`,
      ),
      '21',
    ),
  )
  await createService('later')
  await gets('later', '172.18.0.50')
  await follow('twin')
  await gets('nginx-twin', '172.18.0.60')
  await gets('nginx', '172.18.0.10')
  // The recipe must also work for a Service that names its old pool.
  await run('kubectl annotate service nginx metallb.io/address-pool=ip-pool')
  await runBlock('delete service nginx-twin')
  await gets('nginx', '172.18.0.60')
  await shows('kubectl -n metallb-system get ipaddresspool ip-pool')
  await runBlock('delete ipaddresspool')
  assert.deepEqual(await advertisementsOf('nginx'), [[]])
})

for (const retains of [false, true]) {
  test(`recipes: another team gets an address, of a pool ${retains ? 'with' : 'without'} retention`, async () => {
    await followTutorial()
    const pool = `-n ${NAMESPACE} ipaddresspool ip-pool`
    if (retains) await run(`kubectl annotate ${pool} bellwether.io/retain-addresses=1h`)
    await api.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'team-b' } })
    await createService('web', 'team-b')
    await gets('web', '172.18.0.11', 'team-b')
    await runBlock('-n team-b annotate')
    await runBlock('release-addresses=')
    await gets('web', '172.18.0.10', 'team-b')
    await runBlock('release-addresses-')
    assert.doesNotMatch(await run(`kubectl get ${pool} -o=yaml`), /release-addresses/)
  })
}

test('recipes: the Services for TCP and UDP get one address', async () => {
  await followTutorial()
  await follow('tcp-and-udp')
  await shows('kubectl get service dns-tcp dns-udp')
})

test('recipes: the Service of the tutorial gets the policy Local, and keeps its address', async () => {
  await followTutorial()
  await follow('client-ip')
  // The controller handles the change before this later Service.
  await createService('later')
  await gets('later', '172.18.0.11')
  assert.equal(await read('nginx', '.spec.externalTrafficPolicy'), 'Local')
  await gets('nginx', '172.18.0.10')
})

test('recipes: a Service for certain clients gets an address, and no node port', async () => {
  await followTutorial()
  await follow('source-ranges')
  await shows('kubectl get service nginx-private')
})

test('recipes: only the interface of the VLAN announces its pool', async () => {
  await followTutorial()
  await shows(
    'kubectl -n metallb-system get l2advertisements -o custom-columns=NAME:.metadata.name,POOLS:.spec.ipAddressPools',
  )
  await follow('vlan')
  await shows('kubectl get service nginx-vlan')
  assert.deepEqual(await advertisementsOf('nginx-vlan'), [['eth0.5']])
})

test('recipes: the target of a port forward gets its fixed address', async () => {
  await followTutorial()
  await follow('port-forward')
  await shows('kubectl get service nginx-public')
  assert.deepEqual(await advertisementsOf('nginx-public'), [[]])
})

test('recipes: a Service gets an address of the pool in another subnet', async () => {
  await follow('other-subnet')
  await shows('kubectl get service nginx-routed')
  assert.deepEqual(await advertisementsOf('nginx-routed'), [[]])
})

test('recipes: a Service gets the only address of the pool for a server', async () => {
  await follow('own-address')
  await shows('kubectl get service nginx-server')
  assert.deepEqual(await advertisementsOf('nginx-server'), [[]])
})

test('recipes: a restored Service gets its static IP', async () => {
  await runBlock('examples/tutorial/ip-pool.yaml')
  await follow('static-ip')
  await gets('nginx', '172.18.0.10')
})

// Last, because no later test can use an API server with another CRD.
test("recipes: Traefik's Service moves to the address in the HelmChartConfig", async () => {
  await followTutorial()
  await api.apply(HELM_CHART_CONFIG_CRD)
  await passes('the kind', async () => void (await run('kubectl get helmchartconfigs')))
  await createService('traefik', 'kube-system')
  await gets('traefik', '172.18.0.11', 'kube-system')
  await follow('k3s-traefik')
  // Traefik's chart copies both values to its Service. Here, a patch takes the place of k3s and of that chart.
  const values = await run(
    'kubectl -n kube-system get helmchartconfig traefik -o=jsonpath={.spec.valuesContent}',
  )
  const { annotations, spec } = (parse(values) as { service: Record<string, object> }).service
  const patch = JSON.stringify({ metadata: { annotations }, spec })
  await api.kubectl('-n', 'kube-system', 'patch', 'service', 'traefik', '-p', patch)
  await shows(
    "kubectl -n kube-system get service traefik -o 'custom-columns=EXTERNAL-IP:.status.loadBalancer.ingress[*].ip'",
    K3S,
  )
  assert.equal(await read('traefik', '.spec.externalTrafficPolicy', 'kube-system'), 'Local')
})
