/**
 * Switches MetalLB's default BGP installation by the steps of `preflight`, upgrades it ten times, and goes back, behind a router with
 * ECMP and BFD. MetalLB is a fake, and its frr-k8s is real FRR in the pods of a stand-in.
 */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import type { Step } from '../../../src/cli/preflight/checks/steps.ts'
import { listBroken, runEvent } from '../../bench/ecmp-run.ts'
import { exampleConfig } from '../../kernel/netns/bgp/router-configs.ts'
import { NAMESPACE } from '../../support/lab/product/bellwether.ts'
import { Ecmp } from '../../support/lab/network/ecmp.ts'
import { isFrr10_3 } from '../../support/lab/network/frr-release.ts'
import { metallbSpeaker } from '../../support/lab/software/go-memberlist.ts'
import { RELEASE, toChartObject, writeMetallbChart } from '../../support/lab/metallb/chart.ts'
import { addFrrK8s } from '../../support/lab/metallb/frr-k8s-chart.ts'
import { CREATE_CONFIGURATION, buildFrrImage } from '../../support/lab/metallb/frr-k8s-pods.ts'
import { memberlistSecret } from '../../support/lab/metallb/objects.ts'
import { WEBHOOK_CONFIGURATION } from '../../support/lab/metallb/webhooks.ts'
import { ensureRouters } from '../../support/lab/network/routers.ts'
import { serviceObject } from '../../support/lab/product/services.ts'
import { ipv4, workers } from '../../support/lab/network/topology.ts'
import { passes } from '../../support/lab/timing/until.ts'
import { lab, plugin, startBackends, uninstall } from './harness.ts'
import { removeMetallb } from './metallb-installation.ts'
import { followSteps, openShell, runPreflight } from './printed-steps.ts'

const APPS = 'e2e-bgp-switch'
/** The Services of ecmp.ts. */
const ADDRESSES = { 'ecmp-cluster': '172.30.0.200', 'ecmp-local': '172.30.0.201' }

const folder = mkdtempSync(join(tmpdir(), 'bgp-switch-'))
const shell = await openShell(folder)
const ecmp = new Ecmp(lab, APPS, ['IPv4'])
const kubectl = (...args: string[]) => lab.kubectl('-n', NAMESPACE, ...args)
/** `kind/name` of each object. */
let frrK8s: string[] = []

/** No server answers the webhooks of the fake, so they would reject each change of the configuration. */
const removeWebhooks = () =>
  kubectl('delete', 'validatingwebhookconfiguration', WEBHOOK_CONFIGURATION, '--ignore-not-found')

/** Installs the chart, and does the work of MetalLB's controller. */
async function installMetallb(): Promise<void> {
  const chart = join(folder, 'metallb')
  writeMetallbChart(chart, {
    path: await metallbSpeaker(),
    // The fake needs one. No client uses it.
    vips: ['172.18.16.10'],
    nodes: workers(3).map(ipv4),
    legacyKey: true,
    initContainers: [CREATE_CONFIGURATION],
  })
  frrK8s = addFrrK8s(chart, Object.values(ADDRESSES))
  await shell(`helm -n ${NAMESPACE} install ${RELEASE} ./metallb --create-namespace`)
  await kubectl('wait', '--for=condition=Established', 'crd', '--all')
  await removeWebhooks()
  const uid = await kubectl('get', 'deployment/metallb-controller', '-o=jsonpath={.metadata.uid}')
  await lab.apply(toChartObject(memberlistSecret('bm90IHNvIHNlY3JldCBrZX', uid)))
  for (const [name, ip] of Object.entries(ADDRESSES)) {
    await lab.apply(serviceObject(APPS, name, {}))
    const status = JSON.stringify({ status: { loadBalancer: { ingress: [{ ip }] } } })
    await lab.kubectl('-n', APPS, 'patch', 'service', name, '--subresource=status', '-p', status)
  }
}

/** Returns the configuration of the router. FRR 10.3 gets listed neighbors, from which it accepts no session without BFD. */
async function prepareRouter(): Promise<string> {
  const example = exampleConfig('frr.conf')
  await ensureRouters('frr')
  if (!(await isFrr10_3())) return example
  await shell('ROUTER_NEEDS_BFD=yes')
  const neighbors = workers(3).map((it) => `neighbor ${ipv4(it)} peer-group nodes`)
  return example.replace(/bgp listen range 172.*/, neighbors.join('\n '))
}

before(async () => {
  await lab.up()
  await lab.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: APPS } })
  const image = join(folder, 'frr.tar')
  await Promise.all([uninstall(), startBackends(APPS, 3), buildFrrImage(image)])
  await lab.loadImage(image)
  await installMetallb()
  await ecmp.start({ Cluster: 'backend', Local: 'backend' }, 'bfd', await prepareRouter())
})

after(async () => {
  await lab.stopSpawned()
  await removeWebhooks()
  await ecmp.remove()
  await lab.kubectl('delete', 'namespace', APPS, '--wait=false')
  await shell(`helm -n ${NAMESPACE} uninstall ${RELEASE} --wait`)
  await kubectl('delete', '--ignore-not-found', ...frrK8s)
  await removeMetallb()
  rmSync(folder, { recursive: true })
})

/** While speakers of both kinds run, no command advises a repair. */
async function checkRestoredNode(): Promise<void> {
  const commands = await kubectl('get', 'pods', '-o=jsonpath={..containers[*].command}')
  if (!commands.includes('/app/speaker.js')) return
  for (const command of ['doctor', 'status', 'bgp', 'preflight']) {
    const { out } = await plugin(command)
    assert.match(out, /a switch is under way/)
    assert.doesNotMatch(out, /0 of 3|\bdown\b|apply the|remove MetalLB|correct BGPPeer/)
  }
}

async function assertKeepsConnections(title: string, steps: readonly Step[]): Promise<void> {
  const run = async () => {
    await followSteps(shell, steps, checkRestoredNode)
    // Waits for the routes and the BFD sessions of all nodes.
    await ecmp.usePeers('bfd')
  }
  const results = await runEvent(ecmp, { title, peer: 'bfd', run })
  assert.deepEqual(listBroken(results), [], `${title}: expected no broken connection`)
  for (const { ip, open, minPaths, newConnections } of results) {
    assert.ok(open > 0, `${title}: expected open connections to ${ip}`)
    // So an address that only two nodes announce keeps a route, too.
    assert.ok(minPaths >= 2, `${title}: expected routes to ${ip} from two nodes, got ${minPaths}`)
    const { failed, total } = newConnections
    assert.ok(
      total > 0 && failed === 0,
      `${title}: expected no failed connection to ${ip}, got ${failed} of ${total}`,
    )
  }
}

test('e2e/bgp-switch: only one node at a time has no routes, and no connection fails or breaks', async () => {
  await passes('preflight to see all sessions of FRR', async () => {
    assert.match((await plugin('preflight')).out, /^ok +FRR sessions .* all 3 /m)
  })
  const { steps, wayBack } = await runPreflight()
  await assertKeepsConnections('the switch', steps)
  assert.equal(await kubectl('get', ...frrK8s, '--ignore-not-found', '-o=name'), '')

  const readGeneration = () =>
    kubectl('get', 'daemonset/metallb-speaker', '-o=jsonpath={.metadata.generation}')
  const generation = await readGeneration()
  const upgrade = `helm -n ${NAMESPACE} upgrade ${RELEASE} charts/bellwether -f switch/values.yaml`
  await assertKeepsConnections('ten upgrades', [
    { text: '', commands: Array.from({ length: 10 }, () => upgrade) },
  ])
  assert.equal(await readGeneration(), generation)
  assert.doesNotMatch(await shell(`helm -n ${NAMESPACE} history ${RELEASE}`), /metallb-0/)

  // One step waits for MetalLB's controller, and the fake is never ready.
  await assertKeepsConnections(
    'the way back',
    wayBack.filter(
      ({ commands }) => !commands.join().includes('rollout status deployment/metallb-controller'),
    ),
  )
})
