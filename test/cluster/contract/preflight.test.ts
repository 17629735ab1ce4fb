/** Runs `preflight` and its steps for kubectl against a real API server, with MetalLB in another namespace. */
import assert from 'node:assert/strict'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { after, before, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import type { PreflightReport } from '../../../src/cli/preflight/checks/preflight.ts'
import { parseProgram } from '../../../src/cli/preflight/checks/program.ts'
import type { Step } from '../../../src/cli/preflight/checks/steps.ts'
import { must } from '../../../tools/host/processes.ts'
import { metallbWorkload } from '../../fakes/metallb-workloads.ts'
import { binaries } from '../../support/lab/software/binaries.ts'
import { until } from '../../support/lab/timing/until.ts'
import { ApiServer } from './api-server.ts'
import { createUser, runPluginAs } from './plugin-users.ts'

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))
const folder = mkdtempSync(join(tmpdir(), 'bellwether-preflight-'))
/** A shell must not expand it. */
const EXCLUDED = 'announcedInterfacesToExclude: ["^wg\\\\d$", "$HOME `id`"]\n'
/** The defaults that Kubernetes' reference suggests. */
const KUBERC = `apiVersion: kubectl.config.k8s.io/v1beta1
kind: Preference
defaults:
  - { command: apply, options: [{ name: server-side, default: 'true' }] }
  - { command: delete, options: [{ name: interactive, default: 'true' }] }
`
const PLACEMENT = {
  nodeSelector: { 'kubernetes.io/os': 'linux', role: 'infra' },
  tolerations: [{ key: 'infra', operator: 'Exists' }],
}

let api: ApiServer
let viewer: string
before(async () => {
  api = await ApiServer.start()
  await api.kubectl('create', 'namespace', 'lb')
  const pod = { ...PLACEMENT, volumes: [{ name: 'memberlist', secret: { secretName: 'key' } }] }
  const container = { resources: { limits: { memory: '100Mi' } } }
  const items = ['controller', 'speaker'].map((it) => metallbWorkload(it, { pod, container }))
  writeFileSync(
    join(folder, 'metallb.yaml'),
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  )
  await api.kubectl('create', '-f', join(folder, 'metallb.yaml'))
  await api.kubectl(
    '-n',
    'lb',
    'create',
    'configmap',
    'metallb-excludel2',
    `--from-literal=excludel2.yaml=${EXCLUDED}`,
  )
  const roles = readFileSync(join(ROOT, 'manifests/plugin-rbac.yaml'), 'utf8')
  await api.apply(roles.replaceAll('namespace: metallb-system', 'namespace: lb'))
  viewer = await createUser(api, 'viewer', [
    'metallb-system:viewer',
    'lb/viewer',
    'kube-system/metallb-system-viewer',
  ])
  mkdirSync(join(folder, '.kube'))
  writeFileSync(join(folder, '.kube/kuberc'), KUBERC)
  cpSync(join(ROOT, 'manifests'), join(folder, 'manifests'), { recursive: true })
})
after(async () => {
  await api.stop()
  rmSync(folder, { recursive: true })
})

/** Leaves out the commands that need pods, or the operator's kind MetalLB. */
async function runSteps(steps: readonly Step[]): Promise<void> {
  const lines = steps
    .flatMap(({ commands }) => commands)
    .filter(
      (it) => !/rollout status|--for=create|bellwether doctor|metallbs|kubectl create/.test(it),
    )
  const PATH = [dirname((await binaries()).kubectl), process.env['PATH']].join(delimiter)
  await must(['sh', '-euc', lines.join('\n')], {
    cwd: folder,
    env: { PATH, KUBECONFIG: api.kubeconfig, HOME: folder, KUBERC: undefined },
  })
}

const get = (...what: string[]) => api.kubectl('-n', 'lb', 'get', ...what)

test('preflight: other commands find the namespace, too, and the flag wins', async () => {
  assert.match((await runPluginAs(api.kubeconfig, 'convert', 'metallb')).err, /namespace lb/)
  const { exit, err } = await runPluginAs(viewer, 'preflight', '--metallb-namespace=default')
  assert.equal(exit, 2, err)
  assert.match(err, /in namespace default, got neither/)
})

test('preflight: beside MetalLB alone, doctor fails, and points to it', async () => {
  const { metadata, spec } = metallbWorkload('speaker').spec.template
  await api.apply({
    apiVersion: 'v1',
    kind: 'ServiceAccount',
    metadata: { name: 'default', namespace: 'lb' },
  })
  await api.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...metadata, name: 'speaker-a', namespace: 'lb' },
    spec: { ...spec, nodeName: 'w1' },
  })
  const { exit, out } = await runPluginAs(viewer, 'doctor')
  assert.match(out, /MetalLB runs in namespace lb.*\n +run kubectl bellwether preflight/)
  assert.equal(exit, 1, out)
})

test('preflight: the steps keep the settings, and the way back leaves nothing that only Bellwether has', async () => {
  const { exit, out, err } = await runPluginAs(viewer, 'preflight', '-o', 'json')
  assert.equal(exit, 0, err + out)
  assert.doesNotMatch(out, /no permission/)
  const { steps, wayBack } = JSON.parse(out) as PreflightReport
  const uids = () => get('deployment,daemonset', '-o', 'jsonpath={..uid}')
  const before = await uids()

  await runSteps(steps)
  assert.match(out, /Use the folder, not a single file/)
  assert.equal(
    await get('validatingadmissionpolicybinding', '-o', 'jsonpath={..matchLabels.*}'),
    'lb',
  )
  for (const [field, own] of Object.entries(PLACEMENT)) {
    const path = `jsonpath={.spec.template.spec.${field}}`
    assert.deepEqual(JSON.parse(await get('deployment/controller', '-o', path)), own)
  }
  const speaker = parseProgram('speaker', JSON.parse(await get('daemonset/speaker', '-o', 'json')))
  assert.ok(speaker?.isBellwether)
  assert.deepEqual(speaker.main.args, ['--log-level=info', '--port=7472', '--metrics-secure=false'])
  assert.deepEqual(speaker.main.resources.limits, {})
  assert.deepEqual(speaker.podAnnotations, {
    'prometheus.io/scrape': 'true',
    'prometheus.io/port': '7472',
  })
  assert.deepEqual(
    speaker.pod.containers.map(({ image }) => image.split('/')[0]),
    ['registry.example.com', 'registry.example.com'],
  )
  assert.deepEqual(
    speaker.pod.volumes.flatMap(({ secret }) => secret?.secretName ?? []),
    ['key'],
  )
  await api.kubectl(
    '-n',
    'lb',
    'auth',
    'can-i',
    'get',
    'secret/key',
    '--as=system:serviceaccount:lb:controller',
  )
  assert.equal(
    (await get('configmap/metallb-excludel2', '-o', 'jsonpath={.data.*}')).trim(),
    EXCLUDED.trim(),
  )
  assert.match(
    (await runPluginAs(viewer, 'preflight')).out,
    /Bellwether has replaced it in namespace lb/,
  )

  await api.apply(readFileSync(join(ROOT, 'manifests/dead-nodes/rbac.yaml'), 'utf8'))
  await runSteps(wayBack)
  assert.equal(await uids(), before)
  assert.equal(await get('deployment/controller', '-o', 'jsonpath={.spec.replicas}'), '1')
  const kinds =
    'validatingadmissionpolicy,validatingadmissionpolicybinding,clusterrolebinding,rolebinding,service'
  assert.equal(
    await get(kinds, '-A', '-l', 'app=metallb', '-o', 'jsonpath={.items[*].metadata.name}'),
    'metallb-system:controller metallb-system:speaker controller pod-lister metallb-webhook-service',
  )
})

test('preflight: in the example for kustomize, all policies follow the namespace', async () => {
  const text = await api.kubectl('kustomize', join(ROOT, 'examples/migration/kustomize'))
  assert.deepEqual(text.match(/^.*: metallb-system$/gm), null)
  assert.equal(text.match(/metadata\.name: load-balancer$/gm)?.length, 2)
})

test('preflight: the way back to the operator restores both workloads', async () => {
  await api.kubectl('replace', '-f', join(folder, 'metallb.yaml'))
  const owner = { apiVersion: 'metallb.io/v1beta1', kind: 'MetalLB', name: 'metallb', uid: '1' }
  const patch = JSON.stringify({ metadata: { ownerReferences: [owner] } })
  await api.kubectl('-n', 'lb', 'patch', 'daemonset/speaker', '-p', patch)
  const items = ['controller-manager', 'webhook-server'].map((it) =>
    metallbWorkload(`metallb-operator-${it}`),
  )
  const manifest = JSON.stringify({ apiVersion: 'v1', kind: 'List', items })
  writeFileSync(join(folder, 'metallb-operator.yaml'), manifest)
  await api.apply(manifest)
  const specs = () =>
    get('deployment/controller', 'daemonset/speaker', '-o', 'jsonpath={.items[*].spec}')
  const before = await specs()
  const { out } = await runPluginAs(viewer, 'preflight', '-o', 'json')
  const { steps, wayBack } = JSON.parse(out) as PreflightReport
  await runSteps(steps)
  assert.notEqual(await specs(), before)
  await runSteps(wayBack)
  assert.equal(await specs(), before)
})

test('preflight: with dead-nodes in another namespace, the controller has its permissions, and doctor misses them otherwise', async () => {
  await api.kubectl('apply', '-k', join(ROOT, 'examples/migration/kustomize'))
  const namespace = 'load-balancer'
  const path = '-o=jsonpath={.spec.template}'
  const template = await api.kubectl('-n', namespace, 'get', 'deployment/controller', path)
  const { metadata, spec } = JSON.parse(template) as { metadata: object; spec: object }
  await api.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...metadata, name: 'controller-a', namespace },
    spec: { ...spec, nodeName: 'w1' },
  })
  const untilDoctorSays = (text: string) =>
    until(text, async () =>
      (
        await runPluginAs(api.kubeconfig, 'doctor', `--metallb-namespace=${namespace}`)
      ).out.includes(text),
    )
  await untilDoctorSays('controller and speakers have theirs')
  await api.kubectl('delete', 'clusterrolebinding', 'metallb-system:controller-dead-nodes')
  await untilDoctorSays('controller: list leases in kube-node-lease')
})
