/** The switch of MetalLB's chart or manifest with frr-k8s, by the printed steps. The API server has no nodes, so no pod runs. */
import assert from 'node:assert/strict'
import { cpSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import type { PreflightReport } from '../../../src/cli/preflight/checks/preflight.ts'
import type { Step } from '../../../src/cli/preflight/checks/steps.ts'
import { CHART, helmBinary } from '../../../tools/host/helm.ts'
import { must } from '../../../tools/host/processes.ts'
import { metallbWorkload } from '../../fakes/metallb-workloads.ts'
import { binaries } from '../../support/lab/software/binaries.ts'
import { writeMetallbChart } from '../../support/lab/metallb/chart.ts'
import { addFrrK8s, definition } from '../../support/lab/metallb/frr-k8s-chart.ts'
import { ApiServer } from './api-server.ts'
import { runPluginAs } from './plugin-users.ts'

const namespace = 'metallb-system'
const UPGRADE = `helm -n ${namespace} upgrade metallb charts/bellwether --set metallbNames=true,image.repository=a/b`
const PEER = {
  apiVersion: 'metallb.io/v1beta2',
  kind: 'BGPPeer',
  metadata: { name: 'router', namespace },
  spec: { myASN: 64512, peerASN: 64513, peerAddress: '192.0.2.1' },
}
const CONFIGURATION = {
  apiVersion: 'frrk8s.metallb.io/v1beta1',
  kind: 'FRRConfiguration',
  metadata: { name: 'metallb-w1', namespace },
}

/** Objects of the user with names like those of frr-k8s. */
const OWN = [
  ['secret', 'generic', 'frr-k8s-password'],
  ['configmap', 'frr-k8s-dashboard'],
  ['configmap', 'metallb-frr-k8s-dashboard'],
  ['serviceaccount', 'frr-k8s-webhook-service'],
] as const
const OWN_NAMES = OWN.map((it) => `${it[0]}/${it.at(-1)}`)

async function openShell(t: TestContext, major: 3 | 4) {
  const cwd = mkdtempSync(join(tmpdir(), 'bellwether-frr-k8s-switch-'))
  t.after(() => rmSync(cwd, { recursive: true }))
  const api = await ApiServer.start()
  t.after(() => api.stop())
  const programs = [await helmBinary(major), (await binaries()).kubectl]
  const PATH = [...programs.map((it) => dirname(it)), process.env['PATH']].join(delimiter)
  const env = { PATH, KUBECONFIG: api.kubeconfig, NODE: 'w1' }
  const shell = (script: string) => must(['sh', '-euc', script], { cwd, env })
  return { cwd, api, shell }
}

async function installMetallb(t: TestContext, major: 3 | 4) {
  const { cwd, api, shell } = await openShell(t, major)
  symlinkSync(dirname(CHART), join(cwd, 'charts'))
  writeMetallbChart(join(cwd, 'metallb'), {
    path: '/bin/true',
    vips: [],
    nodes: [],
    legacyKey: false,
  })
  const objects = addFrrK8s(join(cwd, 'metallb'))
  await shell(`helm -n ${namespace} install metallb ./metallb --create-namespace --set own=1`)
  await api.kubectl('wait', '--for=condition=Established', 'crd', '--all')
  // No pod answers the webhooks.
  await api.kubectl('delete', 'validatingwebhookconfiguration', 'metallb-webhook-configuration')
  return { api, shell, objects }
}

/** Leaves out the commands that need pods, and takes MetalLB's chart from the folder. */
const toScript = (steps: readonly Step[]): string =>
  steps
    .flatMap(({ commands }) => commands)
    .filter((it) => !/rollout status|--for=create|kubectl bellwether|vtysh|^sleep/.test(it))
    .join('\n')
    .replaceAll(/metallb --repo \S+ --version \S+/g, './metallb')

for (const major of [3, 4] as const) {
  test(`frr-k8s-switch: with Helm ${major}, frr-k8s stays as long as a node uses it`, async (t) => {
    const { api, shell, objects } = await installMetallb(t, major)
    const kubectl = (...args: string[]) => api.kubectl('-n', namespace, ...args)
    const get = (path: string) =>
      kubectl('get', ...objects, '--ignore-not-found', `-o=jsonpath={.items[*].metadata.${path}}`)
    const [uids, names] = [await get('uid'), await get('name')]
    await api.apply(CONFIGURATION)
    await shell(`${UPGRADE} --dry-run=server`)
    await api.apply({ ...CONFIGURATION, metadata: { name: 'own', namespace } })
    await assert.rejects(shell(UPGRADE), /would delete frr-k8s/)
    await kubectl('delete', 'frrconfiguration/own')
    await api.apply(PEER)
    for (const it of OWN) await kubectl('create', ...it)
    await api.apply({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'w1' } })

    const refusal = await shell(UPGRADE).then(() => 'not refused', String)
    const listed = /would delete frr-k8s.* --overwrite (.*) helm.sh/.exec(refusal)?.[1]
    assert.deepEqual(listed?.split(' ').sort(), objects.toSorted(), refusal)
    await kubectl('annotate', 'ds/metallb-frr-k8s', 'helm.sh/resource-policy=keep')
    await assert.rejects(shell(UPGRADE), /would delete frr-k8s/)

    const { out } = await runPluginAs(api.kubeconfig, 'preflight', '-o', 'json')
    const { steps, wayBack } = JSON.parse(out) as PreflightReport
    const second = steps.findIndex(({ text }) => text.includes('take the sessions over'))
    const getSpeaker = () => kubectl('get', 'ds/metallb-speaker', '-o=jsonpath={.spec}')
    await shell(toScript(steps.slice(0, second)))
    assert.match(await getSpeaker(), /--bgp-backend=frr-k8s/)
    assert.match(await shell(toScript(steps.slice(second))), /Still in use: \S+metallb-w1/)
    assert.doesNotMatch(await getSpeaker(), /--bgp-backend/)
    assert.match(await kubectl('get', 'ds/metallb-speaker', '-o=wide'), /example.com\/bellwether/)
    assert.equal(await get('uid'), uids)
    const as = `--as=system:serviceaccount:${namespace}:metallb-speaker`
    for (const verb of ['update', 'patch'])
      await kubectl('auth', 'can-i', verb, 'frrconfigurations', as)

    // The way back from the middle of the switch.
    await shell(toScript(wayBack))
    assert.equal(await get('uid'), uids)
    assert.doesNotMatch(await get('annotations'), /resource-policy/)

    await kubectl('delete', 'frrconfiguration/metallb-w1')
    await shell(toScript(steps))
    assert.equal(await get('name'), '')
    await kubectl('get', ...OWN_NAMES)

    // Helm forgets all earlier revisions, as it does after ten upgrades.
    const again = `helm -n ${namespace} upgrade metallb charts/bellwether -f switch/values.yaml --history-max=1`
    const final = await getSpeaker()
    await shell(`${again}\n${again}`)
    assert.equal(await getSpeaker(), final)
    await assert.rejects(
      shell(`${again} --set speaker.bgpBackend=frr-k8s`),
      /speaker.bgpBackend: expected native, since the cluster has no CRD/,
    )
    // A repeated step must keep the saved values.
    await shell(toScript(steps.filter(({ text }) => text.startsWith('Save'))))

    await shell(toScript(wayBack))
    assert.equal(await get('name'), names)
    assert.equal(
      await shell(`helm -n ${namespace} get values metallb -o json | tr -d '\\n'`),
      '{"own":1}',
    )
    assert.equal(
      await kubectl('get', 'deploy/metallb-controller', '-o=jsonpath={.spec.replicas}'),
      '1',
    )
    assert.match(await getSpeaker(), /"type":"RollingUpdate"/)
    assert.doesNotMatch(await kubectl('get', 'ds/metallb-speaker', '-o=wide'), /example.com/)
    await kubectl('get', 'bgppeers.metallb.io/router')
  })
}

test('frr-k8s-switch: with kubectl, the second upgrade leaves nothing of the backend frr-k8s', async (t) => {
  const { cwd, api, shell } = await openShell(t, 3)
  cpSync(join(CHART, '../../manifests'), join(cwd, 'manifests'), { recursive: true })
  const kubectl = (...args: string[]) => api.kubectl('-n', 'lb', ...args)
  await api.kubectl('create', 'namespace', 'lb')
  await api.apply(definition('FRRConfiguration'))
  await api.kubectl('apply', '-f', 'crds')
  await api.kubectl('wait', '--for=condition=Established', 'crd', '--all')
  const frrK8s = metallbWorkload('frr-k8s', { metadata: { name: 'frr-k8s-daemon' } })
  for (const it of ['controller', 'speaker']) await api.apply(metallbWorkload(it))
  await api.apply({ ...frrK8s, kind: 'DaemonSet' })
  for (const it of OWN) await kubectl('create', ...it)
  const password = ` a'"$b `
  const spec = { ...PEER.spec, password }
  await api.apply({ ...PEER, metadata: { name: 'router', namespace: 'lb' }, spec })
  await api.apply({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'w1' } })

  const refused = await runPluginAs(api.kubeconfig, 'preflight', '-o', 'json')
  const { remedy = '' } = (JSON.parse(refused.out) as PreflightReport).checks.at(-1) ?? {}
  await shell(/kubectl -n .*/.exec(remedy)?.[0] ?? assert.fail(remedy))
  const moved = await kubectl('get', 'secret/router-password', '-o=jsonpath={.data.password}')
  assert.equal(atob(moved), password)
  const fields = '-o=jsonpath={.spec.password}{.spec.passwordSecret.name}'
  assert.equal(await kubectl('get', 'bgppeers.metallb.io/router', fields), 'router-password')

  const { out } = await runPluginAs(api.kubeconfig, 'preflight', '-o', 'json')
  const { steps, wayBack } = JSON.parse(out) as PreflightReport
  const second = steps.findIndex(({ text }) => text.includes('take the sessions over'))
  const getSpeaker = () => kubectl('get', 'ds/speaker', '-o=jsonpath={.spec}')
  await shell(toScript(steps.slice(0, second)))
  assert.match(await getSpeaker(), /BGP_BACKEND","value":"frr-k8s"/)
  await shell(toScript(steps.slice(second)))
  assert.doesNotMatch(await getSpeaker(), /BGP_BACKEND/)
  assert.equal(
    await shell('grep -rlE "BGP_BACKEND|manifests/frr-k8s" switch --exclude-dir=manifests || true'),
    '',
  )
  const kinds = 'daemonset,role,rolebinding,clusterrole,clusterrolebinding,crd'
  assert.doesNotMatch(await kubectl('get', kinds, '-o=name'), /frr-?k8s/)
  await kubectl('get', ...OWN_NAMES)

  // The user may have applied the full manifest since, and can have a policy with its label.
  await kubectl('create', 'namespace', namespace)
  await shell('kubectl apply -f manifests/bellwether-full.yaml')
  await api.apply({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingAdmissionPolicyBinding',
    metadata: { name: 'own', labels: { app: 'metallb' } },
    spec: { policyName: 'own', validationActions: ['Warn'] },
  })
  await shell(toScript(wayBack.filter(({ text }) => text.includes('policies'))))
  const policies = 'validatingadmissionpolicy,validatingadmissionpolicybinding'
  assert.equal(await kubectl('get', policies, '-o=jsonpath={.items[*].metadata.name}'), 'own')
})

test('frr-k8s-switch: without the CRD, the backend passes only if Helm renders, or a parent chart may bring it', async (t) => {
  const { cwd, shell } = await openShell(t, 4)
  cpSync(CHART, join(cwd, 'parent/charts/bellwether'), { recursive: true })
  writeFileSync(join(cwd, 'parent/Chart.yaml'), '{ apiVersion: v2, name: parent, version: 1.0.0 }')
  const helm = (words: string, prefix = '') =>
    shell(`helm ${words} --set ${prefix}speaker.bgpBackend=frr-k8s,${prefix}image.repository=a/b`)
  const chart = 'parent/charts/bellwether'
  await assert.rejects(helm(`install a ${chart} --dry-run=server`), /has no CRD frrconfigurations/)
  const flag = /--bgp-backend=frr-k8s/
  assert.match(await helm(`template a ${chart} --kube-version=1.34`), flag)
  assert.match(await helm('install a ./parent --dry-run=server', 'bellwether.'), flag)
})
