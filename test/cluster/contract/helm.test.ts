/** Helm chart and kustomizations: same objects as the manifests, accepted by a real API server. */
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { after, before, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { parseAllDocuments } from 'yaml'
import { CHART, helmBinary } from '../../../tools/host/helm.ts'
import { must } from '../../../tools/host/processes.ts'
import { until } from '../../support/lab/timing/until.ts'
import { operatorCrds } from '../monitoring/operator.ts'
import { ApiServer } from './api-server.ts'
import { VALUE_SETS, monitors } from './helm-values.ts'

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))
const read = (path: string) => readFileSync(join(ROOT, path), 'utf8')

interface KubeObject {
  readonly kind: string
  readonly metadata: {
    readonly name: string
    readonly namespace?: string
    annotations?: Record<string, string>
  }
}

let api: ApiServer
let helm: string
let folder: string
before(async () => {
  folder = mkdtempSync(join(tmpdir(), 'bellwether-helm-'))
  helm = await helmBinary()
  api = await ApiServer.start()
  await api.kubectl('create', 'namespace', 'metallb-system')
  await api.kubectl('create', 'namespace', 'elsewhere')
  for (const file of await operatorCrds()) await api.kubectl('create', '-f', file)
  await api.apply(read('charts/bellwether/objects/crds.yaml'))
  await until('the kinds', () => api.kubectl('get', 'ipaddresspools,podmonitors', '-A'))
})
after(async () => {
  await api.stop()
  rmSync(folder, { recursive: true })
})

/** Kubernetes reads YAML 1.1, in which 0400 is octal. */
const objectsOf = (text: string): Map<string, KubeObject> =>
  new Map(
    parseAllDocuments(text, { version: '1.1' })
      .map((it) => it.toJS() as KubeObject | null)
      .filter((it) => it !== null)
      .map((it) => [`${it.kind} ${it.metadata.namespace ?? ''}/${it.metadata.name}`, it]),
  )

const IMAGE = '--set=image.repository=localhost/bellwether'

function template(values: object, namespace = 'metallb-system'): Promise<string> {
  const file = join(folder, 'values.yaml')
  writeFileSync(file, JSON.stringify(values))
  const argv = ['template', 'bellwether', CHART, '-n', namespace, IMAGE, '-f', file]
  return must([helm, ...argv, '--kube-version=1.34'])
}

test('helm: with the image of the manifests, default values render their objects', async () => {
  const rendered = objectsOf(await template({}))
  for (const it of rendered.values()) {
    if (it.kind !== 'CustomResourceDefinition') continue
    assert.equal(it.metadata.annotations?.['helm.sh/resource-policy'], 'keep')
    delete it.metadata.annotations
  }
  const plain = objectsOf(read('manifests/bellwether.yaml'))
  // Helm creates the namespace (--create-namespace).
  assert.ok(plain.delete('Namespace /metallb-system'))
  assert.deepEqual([...rendered.keys()].sort(), [...plain.keys()].sort())
  for (const [key, it] of plain) assert.deepEqual(rendered.get(key), it, key)
})

for (const [what, controller] of [
  ['without webhooks', { webhookMode: 'disabled' }],
  ['with certificates of another program', { extraArgs: ['--disable-cert-rotation'] }],
] as const) {
  test(`helm: ${what}, the controller has no permission to change the webhooks`, async () => {
    const rolesOf = async (values: object) => {
      const objects = [...objectsOf(await template(values)).values()]
      return JSON.stringify(objects.filter(({ kind }) => /^(Cluster)?Role$/.test(kind)))
    }
    const [before, after] = [await rolesOf({}), await rolesOf({ controller })]
    for (const name of ['metallb-webhook-configuration', 'bgppeers.metallb.io', 'webhook-cert']) {
      assert.ok(before.includes(name) && !after.includes(name), name)
    }
  })
}

test('helm: fails without an image, and uses one for all pods', async () => {
  const template = [helm, 'template', 'x', CHART, '--kube-version=1.34']
  const render = (...values: (string | undefined)[]) =>
    must([...template, ...values.map((it) => `--set=${it}`)])
  await assert.rejects(render(), / has no image: set image\.repository to /)
  const repository = 'registry.example.com/bellwether'
  await assert.rejects(render(`controller.image.repository=${repository}`), /the speaker has no /)
  const version = /^appVersion: (.*)$/m.exec(read('charts/bellwether/Chart.yaml'))?.[1]
  const [shared, ...own] = ['', 'controller.', 'speaker.'].map(
    (it) => `${it}image.repository=${repository}`,
  )
  for (const values of [[shared], [shared, own[0]], own]) {
    const images = (await render(...values)).matchAll(/image: (.*)/g)
    const image = `${repository}:${values === own ? 'dev' : version}`
    assert.deepEqual(
      Array.from(images, (it) => it[1]),
      [image, image],
    )
  }
})

test('helm: lint finds no problem', async () => {
  await must([helm, 'lint', '--strict', CHART])
})

for (const [name, values] of Object.entries(VALUE_SETS)) {
  test(`helm: the API server accepts ${name}, in another namespace`, async () => {
    const text = await template(values, 'elsewhere')
    assert.ok(!text.includes('metallb-system'))
    await api.kubectlWith(text, 'apply', '--dry-run=server', '--validate=strict', '-f', '-')
  })
}

const podOf = (objects: ReadonlyMap<string, KubeObject>, key: string) => {
  const it = objects.get(key) as unknown as {
    spec: {
      template: { spec: { containers: Record<string, unknown>[]; serviceAccountName: string } }
    }
  }
  return it.spec.template.spec
}

test('helm: renders the values of the workloads', async () => {
  const objects = objectsOf(await template(VALUE_SETS['all values of the workloads'] ?? {}))
  const pod = podOf(objects, 'Deployment metallb-system/controller')
  assert.equal(pod.serviceAccountName, 'other')
  const [controller, beside] = pod.containers
  assert.equal(controller?.['image'], 'images.example.com:5000/bellwether:1')
  assert.equal(controller['imagePullPolicy'], 'Always')
  assert.equal(controller['livenessProbe'], undefined)
  assert.equal((controller['readinessProbe'] as { timeoutSeconds: number }).timeoutSeconds, 7)
  assert.deepEqual(controller['resources'], { limits: { memory: '256Mi' } })
  assert.deepEqual(controller['args'], [
    '--log-level=info',
    '--port=9999',
    '--lb-class=example.com/lb',
    '--dead-nodes=protect',
    '--tls-min-version=VersionTLS12',
    '--metrics-cert-dir=/etc/metrics',
    '--dashboard-port=8081',
    '--openelb',
    '--leader-elect=false',
  ])
  assert.equal(beside?.['name'], 'beside')
  for (const role of ['RoleBinding metallb-system/', 'ClusterRoleBinding /metallb-system:']) {
    const { subjects } = objects.get(`${role}controller-dashboard`) as unknown as {
      subjects: { name: string }[]
    }
    assert.equal(subjects[0]?.name, 'other')
  }
  // Policies find the service account in a ClusterRoleBinding.
  const policies = [...objects.values()].filter(
    (it) => /PolicyBinding$/.test(it.kind) && JSON.stringify(it).includes('paramRef'),
  )
  assert.equal(policies.length, 4)
  for (const { spec } of policies as unknown as { spec: { paramRef: { name: string } } }[]) {
    const binding = objects.get(`ClusterRoleBinding /${spec.paramRef.name}`)
    assert.match(JSON.stringify(binding), /"kind":"ServiceAccount","name":"other"/)
  }
  const [speaker, filter] = podOf(objects, 'DaemonSet metallb-system/speaker').containers
  assert.deepEqual([filter?.['name'], filter?.['image']], ['connection-filter', speaker?.['image']])
  const env = Object.fromEntries(
    (speaker?.['env'] as { name: string; value?: string }[]).map((it) => [it.name, it.value]),
  )
  assert.equal(env['METALLB_ML_LABELS'], 'app=bell,component=speaker')
  assert.equal(env['METALLB_ML_BIND_ADDR'], '0.0.0.0')
  assert.equal(env['METALLB_ML_BIND_PORT'], '7947')
  assert.equal(env['METALLB_ML_SECRET_KEY_PATH'], '/etc/key')
  assert.ok((speaker?.['args'] as string[]).includes('--ignore-exclude-lb'))
})

test('helm: connection forwarding needs no other value', async () => {
  const text = await template({ connectionForwarding: true })
  const [speaker, filter] = podOf(objectsOf(text), 'DaemonSet metallb-system/speaker').containers
  assert.equal(filter?.['name'], 'connection-filter')
  assert.ok((speaker?.['args'] as string[]).includes('--connection-forwarding'))
  assert.doesNotMatch(text, /dead-nodes/)
})

test('helm: renders the alerts according to the values', async () => {
  const rule = objectsOf(await template(monitors)).get('PrometheusRule metallb-system/bellwether')
  const { groups } = (
    rule as unknown as {
      spec: { groups: { name: string; rules: { alert: string; expr: string; labels: object }[] }[] }
    }
  ).spec
  const [metallb, bellwether, extra] = groups
  assert.deepEqual(
    metallb?.rules.map(({ alert }) => alert),
    [
      'MetalLBConfigNotLoaded',
      'MetalLBAddressPoolExhausted',
      'MetalLBAddressPoolUsage60Percent',
      'MetalLBBGPSessionDown',
    ],
  )
  const [, exhausted, usage] = metallb.rules
  assert.match(
    exhausted?.expr ?? '',
    /_in_use_total\{pool!~"lab\.\*"\}\) >= .*_total\{pool!~"lab\.\*"\}\)$/,
  )
  assert.deepEqual(exhausted?.labels, { severity: 'critical', team: 'net' })
  assert.match(usage?.expr ?? '', /> 60 < 100$/)
  assert.deepEqual(usage?.labels, { severity: 'info' })
  assert.equal(bellwether?.name, 'bellwether.rules')
  assert.equal(extra?.rules[0]?.alert, 'Mine')
})

test('helm: without the alert for a full pool, those of its usage go on at 100%', async () => {
  const prometheusRule = { enabled: true, addressPoolExhausted: { enabled: false } }
  assert.match(await template({ prometheus: { prometheusRule } }), /\* 100 > 95\n/)
})

test('helm: only an installation with speakers pages for their absence', async () => {
  const prometheus = { prometheusRule: { enabled: true } }
  assert.match(await template({ prometheus }), /BellwetherNoSpeaker/)
  const without = await template({ prometheus, speaker: { enabled: false } })
  assert.doesNotMatch(without, /BellwetherNoSpeaker/)
})

test('helm: the relabelings of a user come after that of the node', async () => {
  const monitor = objectsOf(await template(monitors)).get(
    'PodMonitor metallb-system/speaker-monitor',
  )
  assert.match(JSON.stringify(monitor), /"targetLabel":"node"\},\{"action":"labeldrop"/)
})

for (const [what, values, message] of [
  ['an unknown log level', { speaker: { logLevel: 'loud' } }, /must be one of/],
  [
    'an image of MetalLB',
    { speaker: { image: { repository: 'quay.io/metallb/speaker' } } },
    /expected an image of Bellwether/,
  ],
  [
    'selected nodes without gossip',
    { speaker: { memberlist: { enabled: false }, nodeSelector: { a: 'b' } } },
    /speaker.nodeSelector: expected none/,
  ],
  [
    'a ServiceMonitor without a service account',
    { prometheus: { serviceMonitor: { enabled: true } } },
    /prometheus.serviceAccount: expected/,
  ],
] as const) {
  test(`helm: rejects ${what}`, async () => {
    await assert.rejects(template(values), message)
  })
}

test("helm: accepts MetalLB's values that have no effect, and lists them", async () => {
  const file = join(folder, 'metallb.yaml')
  const values = {
    frrk8s: { enabled: true },
    speaker: {
      frr: { enabled: true },
      reloader: { resources: {} },
      logLevle: 'debug',
      hostNetwork: false,
    },
    controller: { replicaCount: 1, nodeSelector: { disk: 'ssd' } },
    existingConfigMap: 'config',
    'x-resources': {},
  }
  writeFileSync(file, JSON.stringify(values))
  const argv = ['install', 'x', CHART, '-n', 'metallb-system', IMAGE, '-f', file]
  const notes = await installed(...argv, '--dry-run=client', '--take-ownership')
  assert.match(
    notes,
    /no effect:\n {2}- speaker.frr: Bellwether does not use FRR\n {2}- speaker.reloader: .*\n {2}- speaker.hostNetwork: the speakers always .*\n {2}- frrk8s: /,
  )
  const unknown = [
    'controller.replicaCount: unknown, did you mean controller.replicas?',
    'existingConfigMap: unknown',
    'speaker.logLevle: unknown, did you mean speaker.logLevel?',
    'x-resources: unknown',
  ]
  assert.deepEqual(notes.match(/(?<=^ {2}- ).*: unknown.*/gm), unknown)
  assert.match(notes, /failover within a second comes with connection forwarding/)
})

test('kustomize: manifests/ builds the manifests', async () => {
  const built = objectsOf(await api.kubectl('kustomize', join(ROOT, 'manifests')))
  const plain = objectsOf(read('manifests/bellwether.yaml'))
  assert.deepEqual(built, plain)
})

test('kustomize: the API server accepts the example with its image and components', async () => {
  const example = join(ROOT, 'examples/kustomize')
  const text = await api.kubectl('kustomize', example)
  const objects = objectsOf(text)
  for (const key of [
    'NetworkPolicy metallb-system/controller',
    'PrometheusRule metallb-system/bellwether',
    'Role metallb-system/controller-dashboard',
  ]) {
    assert.ok(objects.has(key), key)
  }
  assert.match(text, /- --log-level=info\n +- --dashboard-port=8080\n/)
  assert.deepEqual(
    [...text.matchAll(/image: (.*)/g)].map((it) => it[1]),
    Array<string>(2).fill('images.example.com/bellwether:0.1.0'),
  )
  await api.kubectl('apply', '--dry-run=server', '--validate=strict', '-k', example)
})

test('kustomize: another namespace applies to all objects', async () => {
  const resources = [relative(folder, join(ROOT, 'manifests'))]
  const kustomization = { resources, namespace: 'elsewhere' }
  writeFileSync(join(folder, 'kustomization.yaml'), JSON.stringify(kustomization))
  const built = objectsOf(await api.kubectl('kustomize', folder))
  // Only the names of cluster-scoped objects stay.
  const text = JSON.stringify([...built.values()]).replaceAll(
    /metallb-system:(controller|speaker|metrics-reader)/g,
    '',
  )
  assert.ok(!text.includes('metallb-system'))
  await api.kubectl('apply', '--dry-run=server', '--validate=strict', '-k', folder)
})

const installed = (...args: string[]) =>
  must([helm, ...args], { env: { KUBECONFIG: api.kubeconfig } })

/** Returns the generation of the DaemonSet, which increases with each change of its spec. */
const generation = () =>
  api.kubectl('-n', 'metallb-system', 'get', 'ds/speaker', '-o', 'jsonpath={.metadata.generation}')

async function adopt(): Promise<void> {
  await api.apply(read('manifests/bellwether.yaml'))
  const install = ['install', 'bellwether', CHART, '-n', 'metallb-system', IMAGE]
  await assert.rejects(installed(...install), /invalid ownership metadata/)
  const before = await generation()
  const flags = ['--take-ownership', '--server-side=false']
  assert.match(await installed(...install, ...flags), /create an IPAddressPool/)
  // No pod is restarted.
  assert.equal(await generation(), before)
}

let adoption: Promise<void> | undefined
/** The next tests share one release. */
const ensureRelease = () => (adoption ??= adopt())

test('helm: adopts an installation by kubectl only with --take-ownership', ensureRelease)

test('helm: refuses a second installation in another namespace', async () => {
  await ensureRelease()
  const second = ['install', 'second', CHART, '-n', 'elsewhere', IMAGE]
  for (const argv of [second, [...second, '--take-ownership']]) {
    await assert.rejects(installed(...argv), /already runs in namespace metallb-system/)
  }
})

async function assertUpgradeKeepsAuthority(): Promise<void> {
  const authority = readFileSync(api.certificate).toString('base64')
  const patch = JSON.stringify([
    { op: 'add', path: '/webhooks/0/clientConfig/caBundle', value: authority },
  ])
  const webhooks = ['validatingwebhookconfiguration', 'metallb-webhook-configuration']
  await api.kubectl('patch', ...webhooks, '--type=json', '-p', patch)
  const crd = ['crd', 'bgppeers.metallb.io']
  const ca = '/spec/conversion/webhook/clientConfig/caBundle'
  const crdPatch = JSON.stringify([{ op: 'add', path: ca, value: authority }])
  await api.kubectl('patch', ...crd, '--type=json', '-p', crdPatch)
  const values = [IMAGE, '--set=crds.validationFailurePolicy=Fail,controller.logLevel=debug']
  const notes = await installed('upgrade', 'bellwether', CHART, '-n', 'metallb-system', ...values)
  assert.doesNotMatch(notes, /create an IPAddressPool/)
  const path = 'jsonpath={.webhooks[0].clientConfig.caBundle} {.webhooks[0].failurePolicy}'
  assert.equal(await api.kubectl('get', ...webhooks, '-o', path), `${authority} Fail`)
  // A webhook that only warns must not block Services.
  const ofServices =
    'jsonpath={.webhooks[?(@.name=="servicewarnings.bellwether.io")].failurePolicy}'
  assert.equal(await api.kubectl('get', ...webhooks, '-o', ofServices), 'Ignore')
  const crdPath = 'jsonpath={.spec.conversion.webhook.clientConfig.caBundle}'
  assert.equal(await api.kubectl('get', ...crd, '-o', crdPath), authority)
}

test('helm: an upgrade keeps the injected certificate authority', async () => {
  await ensureRelease()
  await assertUpgradeKeepsAuthority()
})

test('helm: an uninstall keeps only the CRDs and their objects', async () => {
  await ensureRelease()
  // Revision 1 ignores unreachable webhooks: no controller runs here.
  await installed('rollback', 'bellwether', '1', '-n', 'metallb-system')
  await api.apply(read('examples/tutorial/ip-pool.yaml'))
  await installed('uninstall', 'bellwether', '-n', 'metallb-system')
  await api.kubectl('-n', 'metallb-system', 'get', 'ipaddresspool', 'ip-pool')
  const kinds =
    'deploy,ds,svc,sa,cm,role,rolebinding,clusterrole,clusterrolebinding,validatingwebhookconfiguration'
  assert.equal(await api.kubectl('get', kinds, '-A', '-l', 'app=metallb', '-o', 'name'), '')
})

test('helm: with server-side apply, upgrades keep the authority, and change strategies and variables', async () => {
  const release = ['bellwether', CHART, '-n', 'metallb-system', IMAGE]
  await installed('install', ...release, '--take-ownership', '--server-side=true')
  await assertUpgradeKeepsAuthority()
  const get = (name: string, path: string) =>
    api.kubectl('-n', 'metallb-system', 'get', name, '-o', `jsonpath={${path}}`)
  const state = () =>
    Promise.all([
      get('deploy/controller', '.spec.strategy.type'),
      get('ds/speaker', '..env[?(@.name=="METALLB_HOST")].value'),
    ])
  const variable = '--set=speaker.extraEnv[0].name=METALLB_HOST,speaker.extraEnv[0].value=127.0.0.1'
  await installed('upgrade', ...release, '--values=examples/single-node-values.yaml', variable)
  assert.deepEqual(await state(), ['Recreate', '127.0.0.1'])
  await installed('rollback', 'bellwether', '1', '-n', 'metallb-system')
  assert.deepEqual(await state(), ['RollingUpdate', ''])
})
