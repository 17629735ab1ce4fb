/** Installs, upgrades, rolls back and uninstalls the Helm chart in a cluster, while a client connects. */
import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { ready } from '../../support/lab/product/bellwether.ts'
import { CHART, helmBinary } from '../../../tools/host/helm.ts'
import { must } from '../../../tools/host/processes.ts'
import { commandsBelow } from '../../support/lab/product/documented.ts'
import { externalIp, serviceObject } from '../../support/lab/product/services.ts'
import { passes, until } from '../../support/lab/timing/until.ts'
import { arpResponders, owner, probe } from '../../support/lab/clients/vip.ts'
import type { Probing } from '../../support/lab/clients/vip.ts'
import { lab, uninstall } from './harness.ts'

const CRDS = fileURLToPath(new URL('../../../crds', import.meta.url))
const NAMESPACE = 'metallb-system'
const SERVICES = ['one', 'two']

let folder: string
let binary: string
const helm = (...args: string[]) =>
  must([binary, ...args, '-n', NAMESPACE], { env: { KUBECONFIG: lab.kubeconfig } })

before(async () => {
  folder = mkdtempSync(join(tmpdir(), 'bellwether-helm-'))
  binary = await helmBinary()
  await lab.up()
  await uninstall()
})

after(async () => {
  await lab.stopSpawned()
  await lab.kubectl('delete', 'service', ...SERVICES, '--ignore-not-found')
  await lab.kubectl('delete', 'deployment', 'backend', '--ignore-not-found')
  await helm('uninstall', 'bellwether', '--ignore-not-found')
  await lab.kubectl('delete', '-f', CRDS, '--ignore-not-found')
  await lab.kubectl('delete', 'namespace', NAMESPACE, '--ignore-not-found')
  rmSync(folder, { recursive: true })
})

/** The lab copies it to each node. */
const IMAGE = '--set=image.repository=localhost/bellwether'

const addresses = () => Promise.all(SERVICES.map((name) => externalIp(lab, name)))

test('e2e/helm: after the installation, Services are reachable', async () => {
  await helm('install', 'bellwether', CHART, IMAGE, '--create-namespace')
  await ready(lab)
  await lab.apply({
    apiVersion: 'metallb.io/v1beta1',
    kind: 'IPAddressPool',
    metadata: { name: 'helm', namespace: NAMESPACE },
    spec: { addresses: ['172.18.9.0/28'] },
  })
  await lab.apply({
    apiVersion: 'metallb.io/v1beta1',
    kind: 'L2Advertisement',
    metadata: { name: 'helm', namespace: NAMESPACE },
  })
  await lab.kubectl('create', 'deployment', 'backend', '--image=nginx:1.27', '--replicas=3')
  await lab.kubectl('rollout', 'status', 'deployment/backend', '--timeout=240s')
  for (const name of SERVICES) await lab.apply(serviceObject('default', name, {}))
  for (const ip of await addresses()) await owner(lab, ip)
})

/** Runs `work` and waits for the new pods, while a client connects to each address every 20 ms. */
async function whileProbing(work: () => Promise<unknown>): Promise<void> {
  const before = await addresses()
  const probes: Probing[] = await Promise.all(before.map((ip) => probe(lab, ip)))
  await work()
  await ready(lab)
  for (const probing of probes) await probing.answered()
  assert.deepEqual(await addresses(), before)
  for (const probing of probes) {
    const outage = await probing.stop()
    assert.ok(outage.recovered, JSON.stringify(outage))
    // Speakers hand over their addresses before they stop, so at most a connection in progress fails.
    assert.ok(outage.silentMs - outage.lateMs < 1000, JSON.stringify(outage))
  }
}

const speakerArgs = () =>
  lab.kubectl('-n', NAMESPACE, 'get', 'daemonset', 'speaker', '-o', 'jsonpath={..args}')

test('e2e/helm: an upgrade of version and values keeps the addresses', async () => {
  await must([binary, 'package', CHART, '--version=0.2.0', `--destination=${folder}`])
  const [archive = ''] = readdirSync(folder)
  const values = [IMAGE, '--set=controller.logLevel=debug', '--set=speaker.logLevel=debug']
  await whileProbing(() => helm('upgrade', 'bellwether', join(folder, archive), ...values))
  assert.match(await speakerArgs(), /--log-level=debug/)
  assert.match(await helm('list'), /bellwether-0\.2\.0/)
})

test('e2e/helm: a rollback keeps the addresses', async () => {
  await whileProbing(() => helm('rollback', 'bellwether', '1'))
  assert.match(await speakerArgs(), /--log-level=info/)
})

test('e2e/helm: webhooks work after upgrade and rollback', async () => {
  const pool = {
    apiVersion: 'metallb.io/v1beta1',
    kind: 'IPAddressPool',
    metadata: { name: 'wrong', namespace: NAMESPACE },
    spec: { addresses: ['172.18.15.0/28', '172.18.15.4/32'] },
  }
  // The API server admits everything while it does not reach the webhooks.
  await passes('a denial', () => assert.rejects(lab.apply(pool, '--dry-run=server'), /overlaps/))
})

/**
 * Returns the names of all objects of Bellwether and in its namespace, except those that Kubernetes creates.
 */
async function listObjects(): Promise<string[]> {
  const kinds = async (namespaced: boolean) => {
    const list = ['api-resources', '--verbs=list', '-o', 'name', `--namespaced=${namespaced}`]
    const text = await lab.kubectl(...list)
    return text
      .trim()
      .split('\n')
      .filter((name) => !/^(events|pods|nodes|apiservices)\b/.test(name))
  }
  const namespaced = (await kinds(true)).join(',')
  const clusterWide = (await kinds(false)).join(',')
  const inNamespace = await lab.kubectl('-n', NAMESPACE, 'get', namespaced, '-o', 'name')
  const inCluster = await lab.kubectl('get', clusterWide, '-o', 'name')
  return [
    ...inNamespace.trim().split('\n'),
    ...inCluster
      .trim()
      .split('\n')
      .filter((name) => /metallb|bellwether/.test(name)),
  ]
    .filter((name) => !/^configmap\/kube-root-ca|^serviceaccount\/default$/.test(name))
    .sort()
}

test('e2e/helm: an uninstall retains the CRDs, their objects and the namespace', async () => {
  const [ip = ''] = await addresses()
  await helm('uninstall', 'bellwether', '--wait')
  await until('silence', async () => (await arpResponders(lab, ip)).length === 0)
  const retained = [
    ...readdirSync(CRDS).map((file) => {
      const [, plural = ''] = /_(.*)\.yaml/.exec(file) ?? []
      return `customresourcedefinition.apiextensions.k8s.io/${plural}.metallb.io`
    }),
    'ipaddresspool.metallb.io/helm',
    'l2advertisement.metallb.io/helm',
    'namespace/metallb-system',
  ].sort()
  await until('all other objects to be deleted', async () => {
    const found = await listObjects()
    if (found.join() !== retained.join()) throw new Error(`found: ${found.join(' ')}`)
    return true
  })
})

test('e2e/helm: a new installation keeps the addresses; a complete removal leaves no objects', async () => {
  const before = await addresses()
  await helm('install', 'bellwether', CHART, IMAGE)
  await ready(lab)
  for (const ip of before) await owner(lab, ip)
  assert.deepEqual(await addresses(), before)
  await lab.kubectl('apply', '-f', 'manifests/prometheus/rbac.yaml')
  for (const command of commandsBelow('docs/install.md', 'Remove everything').split('\n')) {
    const [program, ...args] = command.split(' ')
    await (program === 'helm' ? helm(...args) : lab.kubectl(...args))
  }
  const names = await lab.kubectl(
    'get',
    'crd,ns,clusterrole,clusterrolebinding,validatingwebhookconfiguration',
    '-o',
    'name',
  )
  assert.doesNotMatch(names, /metallb|bellwether/)
  const annotations = '-o=jsonpath={.items[*].metadata.annotations}'
  assert.doesNotMatch(await lab.kubectl('get', 'services', annotations), /metallb|bellwether/)
})
