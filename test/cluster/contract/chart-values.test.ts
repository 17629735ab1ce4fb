/** Values files as users have them, with `helm template`. */
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { parse, parseAllDocuments } from 'yaml'
import { CHART, helmBinary } from '../../../tools/host/helm.ts'
import { run } from '../../../tools/host/processes.ts'

let helm: string
const folder = mkdtempSync(join(tmpdir(), 'bellwether-values-'))
before(async () => {
  helm = await helmBinary()
})
after(() => rmSync(folder, { recursive: true }))

const input = (name: string) =>
  fileURLToPath(new URL(`../../support/inputs/values/${name}`, import.meta.url))

function template(...files: string[]) {
  // The chart requires an image.
  const image = write('lab-image.json', { image: { repository: 'localhost/bellwether' } })
  const values = [...files, image].flatMap((file) => ['-f', file])
  return run([helm, 'template', 'metallb', CHART, '--kube-version=1.34', ...values])
}

function write(name: string, values: object): string {
  const file = join(folder, name)
  writeFileSync(file, JSON.stringify(values))
  return file
}

/** Returns the values with null instead of everything that is no map with keys. */
const emptyLeaves = (value: unknown): unknown =>
  typeof value === 'object' && value !== null && Object.keys(value).length > 0
    ? Object.fromEntries(Object.entries(value).map(([key, it]) => [key, emptyLeaves(it)]))
    : null

test('chart-values: a key without a value has its default', async () => {
  const values = parse(readFileSync(join(CHART, 'values.yaml'), 'utf8')) as object
  const { stdout: expected } = await template()
  const names = [...Object.keys(values), 'global', 'enabled']
  const keys = Object.fromEntries(names.map((key) => [key, null]))
  for (const file of [
    write('leaves.json', emptyLeaves(values) as object),
    write('keys.json', keys),
    input('commented-out.yaml'),
  ]) {
    const { stdout, stderr } = await template(file)
    assert.equal(stderr, '')
    assert.equal(stdout, expected)
  }
})

test("chart-values: accepts the complete values of MetalLB's charts", async () => {
  const image = { image: { repository: 'registry.example.com/bellwether', tag: '1' } }
  const images = write('image.json', { controller: image, speaker: image })
  for (const name of ['metallb-0.13.0.yaml', 'metallb-0.16.1.yaml', 'probe-port.yaml']) {
    const { stdout, stderr } = await template(input(name), images)
    assert.equal(stderr, '')
    assert.match(stdout, /kind: DaemonSet/)
  }
})

test('chart-values: without a tag, the repositories of earlier charts have the one of the manifests', async () => {
  const images = async (values: object) => {
    const file = write('repository.json', values)
    const { stdout } = await run([helm, 'template', 'b', CHART, '--kube-version=1.34', '-f', file])
    return [...new Set(stdout.match(/(?<=image: )registry\S+/g))]
  }
  const image = { repository: 'registry.example.com/b' }
  const each = { controller: { image }, speaker: { image } }
  assert.deepEqual(await images(each), ['registry.example.com/b:dev'])
  assert.deepEqual(await images({ image }), ['registry.example.com/b:0.1.0'])
})

test('chart-values: refuses the configuration of MetalLB before 0.13 with the remedy', async () => {
  const { stderr } = await template(input('config-inline.yaml'))
  assert.match(stderr, /configInline: .* kubectl bellwether convert metallb/)
})

test('chart-values: refuses a misspelled metallbNames, and accepts other unknown values', async () => {
  const wrong = await template(write('names.json', { metallbName: true }))
  assert.match(wrong.stderr, /metallbName: expected metallbNames/)
  const old = { existingConfigMap: 'config', controller: { replicaCount: 1 }, 'x-common': {} }
  assert.equal((await template(write('old.json', old))).stdout, (await template()).stdout)
})

test('chart-values: gives the speakers access to frr-k8s in another namespace', async () => {
  const frrk8s = { namespace: 'frr-k8s-system' }
  const values = write('frr-k8s.json', { speaker: { bgpBackend: 'frr-k8s' }, frrk8s })
  const { stdout } = await template(values)
  assert.match(stdout, /--bgp-backend=frr-k8s\n +- --frrk8s-namespace=frr-k8s-system\n/)
  const kinds = parseAllDocuments(stdout)
    .map((it) => it.toJS() as { kind: string; metadata: { namespace?: string } } | null)
    .flatMap((it) => (it?.metadata.namespace === frrk8s.namespace ? it.kind : []))
  assert.deepEqual(kinds.sort(), ['Role', 'RoleBinding'])
  const enabled = await template(write('metallb-default.json', { frrk8s: { enabled: true } }))
  assert.doesNotMatch(enabled.stdout, /speaker-frr-k8s|--bgp-backend/)
})

test('chart-values: uses the values that are new in MetalLB 0.16.2', async () => {
  const frr = { tiniPath: '/sbin/tini', securityContext: { readOnlyRootFilesystem: true } }
  const values = write('metallb-0.16.2.json', {
    controller: { revisionHistoryLimit: 7 },
    speaker: { revisionHistoryLimit: 0, gratuitousARPInterval: 2_000_000, frr },
  })
  const { stdout } = await template(values)
  assert.match(stdout, /- --gratuitous-arp-interval=2000000\n/)
  const limits = parseAllDocuments(stdout)
    .map((it) => it.toJS() as { kind: string; spec?: { revisionHistoryLimit?: number } } | null)
    .flatMap((it) =>
      it?.spec?.revisionHistoryLimit === undefined ? [] : [[it.kind, it.spec.revisionHistoryLimit]],
    )
  assert.deepEqual(Object.fromEntries(limits), { Deployment: 7, DaemonSet: 0 })
})

interface DeploymentSpec {
  readonly strategy: object
  readonly template: { readonly spec: { readonly tolerations: readonly { key: string }[] } }
}

async function renderController(controller: object, speaker = {}): Promise<DeploymentSpec> {
  const { stdout, stderr } = await template(write('controller.json', { controller, speaker }))
  const objects = parseAllDocuments(stdout).map(
    (it) => it.toJS() as { kind: string; spec: DeploymentSpec } | null,
  )
  return objects.find((it) => it?.kind === 'Deployment')?.spec ?? assert.fail(stderr)
}

test('chart-values: two controllers tolerate the control plane, unless the user has tolerations', async () => {
  const always = ['node.kubernetes.io/not-ready', 'node.kubernetes.io/unreachable']
  for (const [values, further] of [
    [{}, ['node-role.kubernetes.io/control-plane']],
    [{ replicas: 1 }, []],
    [{ tolerations: [{ key: 'infra', operator: 'Exists' }] }, ['infra']],
  ] as const) {
    const { tolerations } = (await renderController(values)).template.spec
    assert.deepEqual(
      tolerations.map(({ key }) => key),
      [...always, ...further],
    )
  }
})

test('chart-values: with speaker.tolerateMaster=false, the controllers stay off the control plane, too', async () => {
  const { tolerations } = (await renderController({}, { tolerateMaster: false })).template.spec
  assert.ok(tolerations.every(({ key }) => key !== 'node-role.kubernetes.io/control-plane'))
})

test('chart-values: a strategy that names only the type RollingUpdate keeps our parameters', async () => {
  const render = async (strategy: object) => (await renderController({ strategy })).strategy
  const type = 'RollingUpdate'
  assert.deepEqual(await render({ type }), {
    type,
    rollingUpdate: { maxSurge: 1, maxUnavailable: 1 },
  })
  for (const own of [{ type: 'Recreate' }, { type, rollingUpdate: { maxSurge: 2 } }]) {
    assert.deepEqual(await render(own), own)
  }
})

interface Workload {
  readonly kind: string
  readonly metadata: { readonly annotations?: object }
  readonly spec: {
    readonly template: { readonly spec: { readonly containers: { env?: { name: string }[] }[] } }
  }
}

/** Returns the Deployment and the DaemonSet. */
async function renderWorkloads(values: object): Promise<[Workload, Workload]> {
  const { stdout, stderr } = await template(write('workloads.json', values))
  const objects = parseAllDocuments(stdout).map((it) => it.toJS() as Workload | null)
  const find = (kind: string) => objects.find((it) => it?.kind === kind) ?? assert.fail(stderr)
  return [find('Deployment'), find('DaemonSet')]
}

test('chart-values: deploymentAnnotations are those of Deployment and DaemonSet, and restart no pod', async () => {
  const [controller, speaker] = [{ 'example.com/reload': 'true' }, { 'example.com/team': 'a' }]
  const plain = await renderWorkloads({})
  const annotated = await renderWorkloads({
    controller: { deploymentAnnotations: controller },
    speaker: { deploymentAnnotations: speaker },
  })
  assert.deepEqual(
    annotated.map(({ metadata, spec }) => [metadata.annotations, spec]),
    [
      [controller, plain[0].spec],
      [speaker, plain[1].spec],
    ],
  )
})

test("chart-values: speaker.extraEnv follows the chart's variables, and replaces those of the same name", async () => {
  const extraEnv = [
    { name: 'KUBERNETES_SERVICE_HOST', valueFrom: { fieldRef: { fieldPath: 'status.hostIP' } } },
    { name: 'KUBERNETES_SERVICE_PORT', value: '6443' },
    { name: 'METALLB_HOST', value: '127.0.0.1' },
    { name: 'METALLB_ML_BIND_ADDR', value: '0.0.0.0' },
  ]
  const names = extraEnv.map(({ name }) => name)
  for (const enabled of [true, false]) {
    const render = async (values: object) => {
      const speaker = { memberlist: { enabled }, ...values }
      const [, { spec }] = await renderWorkloads({ connectionForwarding: true, speaker })
      return spec.template.spec.containers.map(({ env }) => env)
    }
    const [own = [], filter] = await render({})
    const others = own.filter(({ name }) => !names.includes(name))
    assert.deepEqual(await render({ extraEnv }), [[...others, ...extraEnv], filter])
  }
})
