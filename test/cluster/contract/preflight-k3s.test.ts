/** `preflight` with the objects that the installers of k3s and RKE2 leave. The installers do not run: kubectl and Helm take their part. */
import assert from 'node:assert/strict'
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import manifest from '../../../package.json' with { type: 'json' }
import type { PreflightReport } from '../../../src/cli/preflight/checks/preflight.ts'
import { CHART, helmBinary } from '../../../tools/host/helm.ts'
import { must } from '../../../tools/host/processes.ts'
import { metallbWorkload } from '../../fakes/metallb-workloads.ts'
import { binaries } from '../../support/lab/software/binaries.ts'
import { writeMetallbChart } from '../../support/lab/metallb/chart.ts'
import { until } from '../../support/lab/timing/until.ts'
import { ApiServer } from './api-server.ts'
import { runPluginAs } from './plugin-users.ts'

const OF_FILE = {
  'objectset.rio.cattle.io/owner-gvk': 'k3s.cattle.io/v1, Kind=Addon',
  'objectset.rio.cattle.io/owner-name': 'my-lb',
  'objectset.rio.cattle.io/owner-namespace': 'kube-system',
}
const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
const HELM_CHART_CRD = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'helmcharts.helm.cattle.io' },
  spec: {
    group: 'helm.cattle.io',
    scope: 'Namespaced',
    names: { kind: 'HelmChart', plural: 'helmcharts' },
    versions: [{ name: 'v1', served: true, storage: true, schema }],
  },
}

/** The graceful shutdown of a node leaves such pods. They are never deleted, so the way back must not wait for them. */
const CREATE_ENDED_PODS = `kubectl -n lb create serviceaccount default
for phase in Succeeded Failed; do
  name=$(echo $phase | tr A-Z a-z)
  kubectl -n lb run $name --image=controller --labels=app=metallb,component=controller
  kubectl -n lb patch pod $name --subresource=status -p '{"status":{"phase":"'$phase'"}}'
done`

async function start(t: TestContext) {
  const cwd = mkdtempSync(join(tmpdir(), 'bellwether-k3s-'))
  t.after(() => rmSync(cwd, { recursive: true }))
  const api = await ApiServer.start()
  t.after(() => api.stop())
  for (const it of ['charts', 'examples', 'manifests'])
    cpSync(join(CHART, '../..', it), join(cwd, it), { recursive: true })
  const programs = [await helmBinary(3), (await binaries()).kubectl]
  const PATH = [...programs.map((it) => dirname(it)), process.env['PATH']].join(delimiter)
  const shell = (script: string) =>
    must(['sh', '-euc', script], { cwd, env: { PATH, KUBECONFIG: api.kubeconfig } })
  const preflight = async (...flags: string[]) =>
    (await runPluginAs(api.kubeconfig, 'preflight', ...flags)).out

  /** Runs the printed commands that need no pod, registry or Addon. `install` and `restore` are the work of the installer. */
  async function switchBy(install: string, restore: string): Promise<void> {
    const { steps, wayBack } = JSON.parse(await preflight('-o', 'json')) as PreflightReport
    await runSteps(steps, install)
    assert.match(await preflight(), /Bellwether has replaced it/)
    await runSteps(wayBack, restore)
    assert.match(await preflight(), /managed by k3s/)
  }

  async function runSteps(steps: PreflightReport['steps'], install: string): Promise<void> {
    const lines = steps.flatMap(({ commands }) => commands)
    const wait = lines.find((it) => it.includes(' wait --for=jsonpath')) ?? ''
    await shell(
      lines
        .slice(0, lines.indexOf(wait))
        .filter((it) => !/helm push|get addon/.test(it))
        .join('\n'),
    )
    await assert.rejects(shell(`${wait} --timeout=0`))
    await shell(`${install}\n${wait} --timeout=0`)
  }
  return { api, cwd, shell, preflight, switchBy }
}

test('preflight: the steps replace the file from which k3s applies MetalLB', async (t) => {
  const { api, cwd, shell, preflight, switchBy } = await start(t)
  await api.kubectl('create', 'namespace', 'lb')
  const items = ['controller', 'speaker'].map((it) =>
    metallbWorkload(it, { metadata: { annotations: OF_FILE } }),
  )
  writeFileSync(join(cwd, 'my-lb.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
  await shell('kubectl apply -f my-lb.json')
  await shell(CREATE_ENDED_PODS)
  const text = await preflight()
  assert.match(text, /managed by k3s[^]*warn +installer[^]*get addon my-lb/)
  assert.doesNotMatch(text, /kubectl apply/)
  await switchBy('kubectl apply -f switch/bellwether.yaml', 'kubectl apply -f my-lb.json')
})

test('preflight: the steps change the HelmChart of the release', async (t) => {
  const { api, cwd, shell, preflight, switchBy } = await start(t)
  writeMetallbChart(join(cwd, 'metallb'), {
    path: '/bin/true',
    vips: [],
    nodes: [],
    legacyKey: false,
  })
  await shell('helm -n metallb-system install metallb ./metallb --create-namespace')
  await api.apply(HELM_CHART_CRD)
  await api.kubectl('wait', '--for=condition=Established', 'crd', '--all')
  // The discovery of the API server follows a moment later.
  await until('the kind', () => api.kubectl('get', 'helmcharts'))
  const applyChart = (targetNamespace: string, annotations = {}) =>
    api.apply({
      apiVersion: 'helm.cattle.io/v1',
      kind: 'HelmChart',
      metadata: { name: 'metallb', namespace: 'kube-system', annotations },
      spec: { repo: 'https://metallb.github.io/metallb', chart: 'metallb', targetNamespace },
    })
  await applyChart('other')
  assert.match(await preflight(), /managed by Helm/)
  await applyChart('metallb-system')
  const text = await preflight()
  assert.match(text, /managed by k3s[^]*warn +installer .*HelmChart kube-system\/metallb/)
  assert.doesNotMatch(text, /helm -n \S+ upgrade|get addon/)
  await applyChart('metallb-system', OF_FILE)
  assert.match(await preflight(), /get addon my-lb/)

  const upgrade =
    'helm -n metallb-system upgrade metallb switch/metallb-*.tgz -f switch/values.yaml'
  await switchBy(upgrade, 'helm -n metallb-system upgrade metallb ./metallb --reset-values')

  const { wayBack } = JSON.parse(await preflight('-o', 'json')) as PreflightReport
  const repair = wayBack.find((it) => it.text.includes(' rollback ')) ?? assert.fail()
  // The API server refuses this Deployment, so the release fails halfway.
  await assert.rejects(shell(`${upgrade} --set controller.priorityClassName=NOT_A_NAME`))
  assert.match(await shell(repair.commands.join('\n')), /failed/)
  await shell(/run: (.*?)\. /.exec(repair.text)?.[1] ?? assert.fail())
  assert.match(await shell(repair.commands.join('\n')), /deployed/)
  assert.match(await preflight(), /managed by k3s/)

  const patched = await shell(
    'kubectl -n kube-system patch helmchart metallb --type=merge --patch-file switch/helm-chart.yaml -o jsonpath={.spec}',
  )
  assert.deepEqual(JSON.parse(patched), {
    chart: 'oci://registry.example.com/charts/metallb',
    version: manifest.version,
    failurePolicy: 'abort',
    targetNamespace: 'metallb-system',
  })
})
