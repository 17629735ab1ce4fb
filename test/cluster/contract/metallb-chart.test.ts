/**
 * Upgrade of a release of MetalLB's chart to this one. Names and selectors are those of
 * charts/metallb/templates in metallb/metallb, so that no existing object must be replaced.
 */
import assert from 'node:assert/strict'
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { parseAllDocuments } from 'yaml'
import { CHART, helmBinary } from '../../../tools/host/helm.ts'
import { metallbWorkload } from '../../fakes/metallb-workloads.ts'
import { RELEASE, writeMetallbChart } from '../../support/lab/metallb/chart.ts'
import { must } from '../../../tools/host/processes.ts'
import { until } from '../../support/lab/timing/until.ts'
import { ApiServer } from './api-server.ts'

const NAMESPACE = 'metallb-system'
const VALUES = fileURLToPath(
  new URL('../../../examples/migration/metallb-chart-values.yaml', import.meta.url),
)

interface Labelled {
  readonly matchLabels: Readonly<Record<string, string>>
}
interface KubeObject {
  readonly kind: string
  readonly metadata: { readonly name: string; readonly uid: string }
  readonly spec: {
    readonly selector: Labelled
    readonly replicas?: number
    readonly updateStrategy?: { readonly type: string }
    readonly template: {
      readonly metadata: { readonly labels: Readonly<Record<string, string>> }
      readonly spec: {
        readonly serviceAccountName: string
        readonly containers: readonly {
          readonly env: readonly { readonly name: string; readonly value?: string }[]
        }[]
      }
    }
  }
  readonly roleRef?: { readonly name: string }
  readonly subjects?: readonly { readonly name: string }[]
  readonly data?: Readonly<Record<string, string>>
}

let api: ApiServer
let helm: string
let folder: string
before(async () => {
  folder = mkdtempSync(join(tmpdir(), 'bellwether-metallb-chart-'))
  helm = await helmBinary()
  api = await ApiServer.start()
})
after(async () => {
  await api.stop()
  rmSync(folder, { recursive: true })
})

const release = (...args: string[]) =>
  must([helm, ...args, '-n', NAMESPACE], { env: { KUBECONFIG: api.kubeconfig } })

const image = { repository: 'localhost/bellwether' }

async function template(name: string, values: object): Promise<KubeObject[]> {
  const file = join(folder, 'values.yaml')
  writeFileSync(file, JSON.stringify({ metallbNames: true, image, ...values }))
  const argv = ['template', name, CHART, '-n', NAMESPACE, '-f', file, '--kube-version=1.34']
  return parseAllDocuments(await must([helm, ...argv]), { version: '1.1' })
    .map((it) => it.toJS() as KubeObject | null)
    .filter((it) => it !== null)
}

const allObjects = {
  controller: { dashboard: { enabled: true } },
  networkpolicies: { enabled: true, defaultDeny: true },
  prometheus: {
    serviceAccount: 'prometheus',
    namespace: 'monitoring',
    podMonitor: { enabled: true },
    serviceMonitor: { enabled: true },
    prometheusRule: { enabled: true },
  },
}

for (const [name, values, full, label] of [
  ['metallb', {}, 'metallb', 'metallb'],
  ['lb', {}, 'lb-metallb', 'metallb'],
  ['my-metallb-2', {}, 'my-metallb-2', 'metallb'],
  ['metallb', { fullnameOverride: 'other' }, 'other', 'metallb'],
  ['controller', { nameOverride: 'lb' }, 'controller-lb', 'lb'],
] as const) {
  test(`metallb-chart: release ${name} with ${JSON.stringify(values)} uses MetalLB's names`, async () => {
    const objects = await template(name, { ...allObjects, ...values })
    const one = (kind: string, name: string) => {
      const found = objects.find((it) => it.kind === kind && it.metadata.name === name)
      assert.ok(found, `${kind} ${name} in ${objects.map((it) => it.metadata.name).join(' ')}`)
      return found
    }
    const kinds = { controller: 'Deployment', speaker: 'DaemonSet' }
    for (const [component, kind] of Object.entries(kinds)) {
      const { selector, template } = one(kind, `${full}-${component}`).spec
      assert.deepEqual(selector.matchLabels, {
        'app.kubernetes.io/name': label,
        'app.kubernetes.io/instance': name,
        'app.kubernetes.io/component': component,
      })
      assert.deepEqual(template.metadata.labels, selector.matchLabels)
      assert.equal(template.spec.serviceAccountName, `${full}-${component}`)
      one('ServiceAccount', `${full}-${component}`)
      one('ClusterRole', `${full}:${component}`)
      one('Service', `${full}-${component}-monitor-service`)
      for (const monitor of ['ServiceMonitor', 'PodMonitor'])
        one(monitor, `${full}-${component}-monitor`)
    }
    for (const [kind, name, role, account] of [
      ['ClusterRoleBinding', `${full}:controller`, `${full}:controller`, 'controller'],
      ['ClusterRoleBinding', `${full}:speaker`, `${full}:speaker`, 'speaker'],
      ['RoleBinding', `${full}-controller`, `${full}-controller`, 'controller'],
      ['RoleBinding', `${full}-pod-lister`, `${full}-pod-lister`, 'speaker'],
    ] as const) {
      const { roleRef, subjects } = one(kind, name)
      assert.deepEqual([roleRef?.name, subjects?.[0]?.name], [role, `${full}-${account}`])
    }
    const env = (kind: string, component: string) => {
      const [container] = one(kind, `${full}-${component}`).spec.template.spec.containers
      return Object.fromEntries(container?.env.map((it) => [it.name, it.value]) ?? [])
    }
    const { METALLB_DEPLOYMENT, METALLB_ML_SECRET_NAME } = env('Deployment', 'controller')
    assert.deepEqual(
      [METALLB_DEPLOYMENT, METALLB_ML_SECRET_NAME],
      [`${full}-controller`, `${full}-memberlist`],
    )
    assert.equal(
      env('DaemonSet', 'speaker')['METALLB_ML_LABELS'],
      `app.kubernetes.io/name=${label},app.kubernetes.io/component=speaker`,
    )
    for (const [kind, name] of [
      ['ConfigMap', 'metallb-excludel2'],
      ['Secret', 'metallb-webhook-cert'],
      ['Service', 'metallb-webhook-service'],
      ['ValidatingWebhookConfiguration', 'metallb-webhook-configuration'],
    ] as const) {
      one(kind, name)
    }
    // All roles exist, and no label of the manifests is left.
    for (const { kind, roleRef } of objects) {
      if (roleRef) one(kind.replace('Binding', ''), roleRef.name)
    }
    assert.doesNotMatch(JSON.stringify(objects), /"app":|"component":|app=/)
  })
}

test("metallb-chart: Prometheus finds and scrapes the pods as before, and MetalLB's default probes are ignored", async () => {
  const probe = {
    failureThreshold: 3,
    initialDelaySeconds: 10,
    periodSeconds: 10,
    successThreshold: 1,
    timeoutSeconds: 1,
  }
  const objects = await template('metallb', {
    prometheus: {
      ...allObjects.prometheus,
      serviceMonitor: { enabled: false },
      scrapeAnnotations: true,
    },
    speaker: {
      extraArgs: ['--metrics-secure=false'],
      resources: { limits: null },
      livenessProbe: probe,
      readinessProbe: { ...probe, timeoutSeconds: 2 },
    },
  })
  const one = (kind: string, name: string) =>
    objects.find((it) => it.kind === kind && it.metadata.name === `metallb-${name}`)
  assert.equal(one('RoleBinding', 'prometheus-k8s')?.subjects?.[0]?.name, 'prometheus')
  assert.partialDeepStrictEqual(one('PodMonitor', 'speaker-monitor')?.spec, {
    podMetricsEndpoints: [{ scheme: 'http' }],
  })
  assert.partialDeepStrictEqual(one('DaemonSet', 'speaker')?.spec.template, {
    metadata: { annotations: { 'prometheus.io/scheme': 'http' } },
    spec: {
      containers: [
        {
          resources: { requests: { cpu: '100m' } },
          livenessProbe: { timeoutSeconds: 30 },
          readinessProbe: { timeoutSeconds: 2 },
        },
      ],
    },
  })
})

test('metallb-chart: the chart under the name metallb needs no metallbNames', async () => {
  await must(['sh', join(VALUES, '../rename-chart.sh'), CHART, join(folder, 'renamed')])
  const flags = ['--set=image.repository=a/b', '--kube-version=1.34']
  const text = await release('template', RELEASE, join(folder, 'renamed/metallb'), ...flags)
  assert.match(
    text,
    /^# Source: metallb\/templates\/speaker.yaml\napiVersion: apps.*\n(.+\n)+?  name: metallb-speaker$/m,
  )
})

/** Tries upgrades of MetalLB's release with a mistake each. */
async function assertRefusals(): Promise<void> {
  const parent = join(folder, 'parent')
  cpSync(join(VALUES, '../parent-chart'), parent, { recursive: true })
  cpSync(CHART, join(parent, 'charts/bellwether'), { recursive: true })
  const valid = 'metallbNames=true,image.repository=a/b'
  // The API server lists it before metallb-speaker.
  const metadata = {
    name: 'edge-speaker',
    namespace: NAMESPACE,
    annotations: { 'meta.helm.sh/release-name': RELEASE },
  }
  await api.apply(metallbWorkload('speaker', { instance: 'edge', metadata }))
  await release('upgrade', RELEASE, parent, '--dry-run=server')
  await assert.rejects(
    release('upgrade', RELEASE, CHART, '--set', valid),
    /would delete the DaemonSet edge-speaker/,
  )
  await api.kubectl('-n', NAMESPACE, 'annotate', 'ds/edge-speaker', 'helm.sh/resource-policy=keep')
  await assert.rejects(
    release('upgrade', RELEASE, CHART, '--set', `${valid},speaker.image.tag=v0.15.3`),
    /got MetalLB's v0.15.3/,
  )
  await api.kubectl('-n', NAMESPACE, 'delete', 'ds/edge-speaker')
  writeFileSync(
    join(parent, 'Chart.yaml'),
    JSON.stringify({ apiVersion: 'v2', name: 'network', version: '1.0.0' }),
  )
  for (const [chart, values, message] of [
    [
      CHART,
      'image.repository=a/b',
      /would delete the DaemonSet metallb-speaker .* set metallbNames=true/,
    ],
    [parent, 'metallb.metallbNames=true', /alias: metallb/],
    [CHART, 'metallbNames=true', /has no image: set image.repository/],
    [CHART, `${valid},nameOverride=lb`, /set fullnameOverride=metallb and nameOverride=metallb/],
  ] as const) {
    await assert.rejects(release('upgrade', RELEASE, chart, '--set', values), message)
  }
  assert.match(await release('status', RELEASE), /^REVISION: 1$/m)
}

test('metallb-chart: an upgrade keeps existing objects and grants the permissions', async () => {
  const old = join(folder, 'metallb')
  writeMetallbChart(old, { path: '/bin/true', vips: [], nodes: [], legacyKey: false })
  await release('install', RELEASE, old, '--create-namespace')
  const get = async (...what: string[]) =>
    JSON.parse(await api.kubectl('-n', NAMESPACE, 'get', ...what, '-o', 'json')) as KubeObject
  const existing = [
    ['deployment', 'metallb-controller'],
    ['daemonset', 'metallb-speaker'],
    ['secret', 'metallb-webhook-cert'],
    ['serviceaccount', 'metallb-speaker'],
    ['clusterrolebinding', 'metallb:controller'],
    ['rolebinding', 'metallb-pod-lister'],
    ['crd', 'ipaddresspools.metallb.io'],
  ]
  const data = { 'ca.crt': Buffer.from('authority').toString('base64') }
  const filled = ['-p', JSON.stringify({ data })]
  await api.kubectl('-n', NAMESPACE, 'patch', 'secret', 'metallb-webhook-cert', ...filled)
  const uids = () => Promise.all(existing.map(async (it) => (await get(...it)).metadata.uid))
  const before = await uids()
  const selector = (await get('daemonset', 'metallb-speaker')).spec.selector

  await assertRefusals()
  await release('upgrade', RELEASE, CHART, '--reset-then-reuse-values', '-f', VALUES)

  assert.deepEqual(await uids(), before)
  assert.deepEqual((await get('secret', 'metallb-webhook-cert')).data, data)
  const { spec } = await get('daemonset', 'metallb-speaker')
  assert.deepEqual(spec.selector, selector)
  assert.equal(spec.updateStrategy?.type, 'OnDelete')
  assert.equal((await get('deployment', 'metallb-controller')).spec.replicas, 2)
  const checkPermission = (account: string, ...right: string[]) => {
    const as = `--as=system:serviceaccount:${NAMESPACE}:metallb-${account}`
    return api.kubectl('-n', NAMESPACE, 'auth', 'can-i', ...right, as)
  }
  await checkPermission('controller', 'update', 'leases.coordination.k8s.io/bellwether-controller')
  await checkPermission('controller', 'get', 'secrets/metallb-memberlist')
  await checkPermission('controller', 'get', 'deployments.apps/metallb-controller')
  await checkPermission('speaker', 'patch', 'servicel2statuses.metallb.io', '--subresource=status')

  // Last step of the migration.
  const rolling = ['--set', 'speaker.updateStrategy.type=RollingUpdate']
  const tags = '--set=image.tag=next,controller.image.tag=own'
  const notes = await release(
    'upgrade',
    RELEASE,
    CHART,
    '--reset-then-reuse-values',
    ...rolling,
    tags,
  )
  assert.match(notes, /image.tag: the controller keeps own/)
  assert.match(JSON.stringify((await get('daemonset', 'metallb-speaker')).spec), /bellwether:next"/)
  const { updateStrategy } = (await get('daemonset', 'metallb-speaker')).spec
  assert.equal(updateStrategy?.type, 'RollingUpdate')
  assert.deepEqual(await uids(), before)
})

test('metallb-chart: podMonitor omits only those roles of Prometheus that the user has applied', async () => {
  await api.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } })
  const apiVersion = 'rbac.authorization.k8s.io/v1'
  const metadata = { name: 'prometheus-k8s', namespace: NAMESPACE }
  await api.apply({ apiVersion, kind: 'Role', metadata })
  await api.apply({
    apiVersion,
    kind: 'RoleBinding',
    metadata: { ...metadata, annotations: { 'meta.helm.sh/release-name': RELEASE } },
    roleRef: { kind: 'Role', name: 'prometheus-k8s' },
  })
  // Helm 4 looks up the kind and the owner of each object, also for a template.
  const schema = { openAPIV3Schema: { type: 'object' } }
  await api.apply({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'podmonitors.monitoring.coreos.com' },
    spec: {
      group: 'monitoring.coreos.com',
      scope: 'Namespaced',
      names: { kind: 'PodMonitor', plural: 'podmonitors' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  })
  await until('the kind', () => api.kubectl('get', 'podmonitors', '-o', 'json'))
  const values =
    'image.repository=a/b,prometheus.podMonitor.enabled=true,prometheus.serviceAccount=a,prometheus.namespace=b'
  const flags = ['--dry-run=server', '--take-ownership', '-s', 'templates/monitors.yaml']
  const text = await release('template', RELEASE, CHART, '--set', values, ...flags)
  assert.deepEqual(
    text.match(/(?<=^kind: ).*Role.*(?=\n(?:.*\n){1,4}  name: \S*prometheus-k8s)/gm),
    ['ClusterRoleBinding', 'RoleBinding'],
  )
})
