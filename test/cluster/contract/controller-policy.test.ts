/** A stolen token of the controller: the ValidatingAdmissionPolicy permits only what the controller itself writes. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { systemClock } from '../../../src/adapters/process/clock.ts'
import { GRANTED, findCondition } from '../../../src/core/config/conditions.ts'
import type { Cluster, KubeObject, NewObject, Resource } from '../../../src/ports/cluster.ts'
import {
  CUSTOM_RESOURCE_DEFINITIONS,
  SECRETS,
  SERVICES,
  VALIDATING_WEBHOOK_CONFIGURATIONS,
} from '../../../src/ports/resources.ts'
import { ingressOf, startReconciler } from '../../fakes/controller.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'
import { passes, until } from '../../support/lab/timing/until.ts'
import type { ApiServer } from './api-server.ts'
import { NAMESPACE, startInstalledApiServer } from './installed-manifest.ts'

const DENIED = /ValidatingAdmissionPolicy 'bellwether-controller'/
const SERVICE = { namespace: 'default', name: 'web' }
const WEBHOOKS = { name: 'metallb-webhook-configuration' }
const CRD = { name: 'bgppeers.metallb.io' }

let api: ApiServer
let admin: Cluster
/** The attacker. */
let controller: Cluster
let caBundle: string

before(async () => {
  api = await startInstalledApiServer()
  admin = api.connect(new MemoryLog())
  caBundle = readFileSync(api.certificate, 'base64')
  // Without `delete`, this API server refuses a change of owners before it asks the policy. Most clusters have only the policy.
  const kinds =
    '--resource=services,services/status,validatingwebhookconfigurations,customresourcedefinitions'
  const account = `--serviceaccount=${NAMESPACE}:controller`
  await api.kubectl('create', 'clusterrole', 'owners', '--verb=delete', kinds)
  await api.kubectl('create', 'clusterrolebinding', 'owners', '--clusterrole=owners', account)
  const token = await api.kubectl('create', 'token', 'controller', '-n', NAMESPACE)
  controller = api.connectAs(token.trim(), new MemoryLog())
  const spec = { type: 'LoadBalancer', ports: [{ port: 80 }] }
  await admin.create(SERVICES, {
    metadata: { ...SERVICE, labels: { a: 'b' }, annotations: { c: 'd' } },
    spec,
  })
  let attempts = 0
  // The policy has a second binding for Secrets, which the API server may load later.
  await passes('both bindings of the policy', async () => {
    const name = `attempt-${attempts++}`
    await assert.rejects(updateService(controller, { labels: { a: name } }), DENIED)
    await assert.rejects(controller.create(SECRETS, secret(name)), DENIED)
    await assert.rejects(updateService(controller, DANGLING_OWNER), DENIED)
  })
})
after(() => api.stop())

/** Changes metadata through the status, as the controller does. */
async function updateService(as: Cluster, metadata: object, ip = '192.0.2.1'): Promise<KubeObject> {
  const service = await admin.get(SERVICES, SERVICE)
  const status = { loadBalancer: { ingress: [{ ip }] } }
  return as.updateStatus(SERVICES, {
    ...service,
    metadata: { ...service.metadata, ...metadata },
    status,
  })
}

const DANGLING_OWNER = {
  ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'gone', uid: 'x' }],
}

for (const [what, metadata] of [
  ['an owner that does not exist', DANGLING_OWNER],
  ['a finalizer', { finalizers: ['example.com/x'] }],
  ['other labels', { labels: { a: 'x' } }],
  ['a changed annotation', { annotations: { c: 'x' } }],
  ['a new annotation', { annotations: { c: 'd', e: 'f' } }],
  ['one annotation less', { annotations: {} }],
] as const) {
  test(`controller-policy: a Service cannot get ${what} through its status`, async () => {
    await assert.rejects(updateService(controller, metadata), DENIED)
  })
}

test('controller-policy: a Service can only lose finalizers of OpenELB', async () => {
  const [openelb, other] = ['finalizer.lb.kubesphere.io/v1alpha1', 'example.com/x']
  await updateService(admin, { finalizers: [openelb, other] })
  await assert.rejects(updateService(controller, { finalizers: [] }), DENIED)
  await assert.rejects(updateService(controller, { finalizers: [openelb] }), DENIED)
  await updateService(controller, { finalizers: [other] })
  const kubeSphere = 'example.kubesphere.io/x'
  await updateService(admin, { finalizers: [openelb, kubeSphere] })
  await updateService(controller, { finalizers: [kubeSphere] })
  await updateService(admin, { finalizers: [] })
})

test('controller-policy: a Service gets addresses and the annotations of the controller', async () => {
  const annotations = {
    c: 'd',
    'metallb.io/ip-allocated-from-pool': 'pool',
    'bellwether.io/previous-addresses': 'x',
    'bellwether.io/home-node': 'w1',
  }
  const written = await updateService(controller, { annotations })
  assert.deepEqual(written.metadata.annotations, annotations)
  await updateService(controller, { annotations: { c: 'd' } })
})

test('controller-policy: a Service with a thousand annotations stays within the cost limit of CEL', async () => {
  const many = Array.from({ length: 1000 }, (_, i) => [`k${i}`, 'v'.repeat(200)])
  const { metadata } = await updateService(admin, {
    annotations: Object.fromEntries(many) as object,
  })
  const pool = { 'metallb.io/ip-allocated-from-pool': 'pool' }
  await updateService(controller, { annotations: { ...metadata.annotations, ...pool } })
  await updateService(admin, { annotations: { c: 'd' } })
})

test('controller-policy: only the controller writes grants, and it removes them after a change of the type', async (t) => {
  const loadBalancerClass = 'example.com/grants'
  const start = () =>
    startReconciler(
      { cluster: controller, clock: systemClock, log: new MemoryLog() },
      () => {},
      loadBalancerClass,
    )
  const ref = { namespace: 'default', name: 'shared' }
  const grantsOf = (object: KubeObject) => findCondition(object, GRANTED)?.message
  const read = async () => grantsOf(await admin.get(SERVICES, ref))
  const lastTransitionTime = '2026-01-01T00:00:00Z'
  const status = {
    conditions: [
      { type: GRANTED, status: 'True', reason: 'Forged', message: '[]', lastTransitionTime },
    ],
  }
  await api.apply({
    apiVersion: 'metallb.io/v1beta1',
    kind: 'IPAddressPool',
    metadata: { name: 'p', namespace: NAMESPACE },
    spec: { addresses: ['10.108.0.0/28'] },
  })
  const ports = Array.from({ length: 1000 }, (_, i) => ({ name: `p${i}`, port: i + 1 }))
  const created = await admin.create(SERVICES, {
    metadata: { ...ref, annotations: { 'metallb.io/allow-shared-ip': 'k' } },
    spec: { type: 'LoadBalancer', loadBalancerClass, ports, allocateLoadBalancerNodePorts: false },
    status,
  })
  assert.equal(grantsOf(created), undefined)

  let running = start()
  t.after(() => running.stop())
  const grants = await until('the grants', read)
  await running.stop()
  assert.match(grants, /"10\.108\.0\.0".*"TCP\/1-1000"/)
  assert.equal(grantsOf(await admin.patch(SERVICES, ref, { status })), grants)

  // The API server removes the addresses, but no condition.
  const changed = await admin.patch(SERVICES, ref, { spec: { type: 'ClusterIP' } })
  assert.deepEqual([ingressOf(changed), grantsOf(changed)], [[], grants])
  running = start()
  await until('no grants', async () => (await read()) === undefined)
})

const secret = (name: string, type?: string, annotations = {}): NewObject => ({
  metadata: { namespace: NAMESPACE, name, annotations },
  ...(type !== undefined && { type }),
})
const TOKEN_TYPE = 'kubernetes.io/service-account-token'
const OF_SPEAKER = { 'kubernetes.io/service-account.name': 'speaker' }

test('controller-policy: the controller creates its own Secrets, but none with a token', async () => {
  const cert = 'metallb-webhook-cert'
  await assert.rejects(controller.create(SECRETS, secret(cert, TOKEN_TYPE, OF_SPEAKER)), DENIED)
  await assert.rejects(controller.create(SECRETS, secret('other')), DENIED)
  await assert.rejects(
    controller.create(SECRETS, { metadata: { namespace: NAMESPACE, generateName: 'other-' } }),
    DENIED,
  )
  await controller.create(SECRETS, secret('memberlist'))
  const created = await controller.create(SECRETS, secret(cert))
  await controller.update(SECRETS, { ...created, data: { 'ca.crt': caBundle } })
  // Others are not concerned.
  await admin.create(SECRETS, secret('token', TOKEN_TYPE, OF_SPEAKER))
})

interface Webhook {
  readonly clientConfig: object
}

/** Changes the first webhook. */
const changed = (change: (webhook: Webhook) => object) => (object: KubeObject) => {
  const [first, ...others] = object['webhooks'] as Webhook[]
  assert.ok(first)
  return { webhooks: [{ ...first, ...change(first) }, ...others] }
}
const EVERYTHING = [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['*/*'] }]

for (const [what, change] of [
  ['another URL', changed(() => ({ clientConfig: { url: 'https://192.0.2.1/' } }))],
  ['rules for all objects', changed(() => ({ rules: EVERYTHING }))],
  ['another failure policy', changed(() => ({ failurePolicy: 'Fail' }))],
  ['fewer webhooks', ({ webhooks }: KubeObject) => ({ webhooks: (webhooks as []).slice(1) })],
  [
    'an owner that does not exist',
    ({ metadata }: KubeObject) => ({ metadata: { ...metadata, ...DANGLING_OWNER } }),
  ],
] as const) {
  test(`controller-policy: the webhook configuration cannot get ${what}`, async () => {
    await assert.rejects(
      updateAs(controller, VALIDATING_WEBHOOK_CONFIGURATIONS, WEBHOOKS, change),
      DENIED,
    )
  })
}

async function updateAs(
  as: Cluster,
  resource: Resource,
  ref: { readonly name: string },
  change: (object: KubeObject) => object,
): Promise<KubeObject> {
  const object = await admin.get(resource, ref)
  return as.update(resource, { ...object, ...change(object) })
}

test('controller-policy: the webhook configuration gets a CA certificate', async () => {
  const inject = changed(({ clientConfig }) => ({
    clientConfig: { ...clientConfig, caBundle },
  }))
  await updateAs(controller, VALIDATING_WEBHOOK_CONFIGURATIONS, WEBHOOKS, inject)
  await updateAs(controller, VALIDATING_WEBHOOK_CONFIGURATIONS, WEBHOOKS, inject)
})

const conversion = (webhook: object) => ({ spec: { conversion: { webhook } } })

for (const [what, patch] of [
  ['another conversion webhook', conversion({ clientConfig: { service: { name: 'other' } } })],
  ['no conversion', { spec: { conversion: { strategy: 'None', webhook: null } } }],
  ['other names', { spec: { names: { shortNames: ['x'] } } }],
  ['an owner that does not exist', { metadata: DANGLING_OWNER }],
] as const) {
  test(`controller-policy: the CRD cannot get ${what}`, async () => {
    await assert.rejects(controller.patch(CUSTOM_RESOURCE_DEFINITIONS, CRD, patch), DENIED)
  })
}

test('controller-policy: the CRD gets a CA certificate', async () => {
  const patch = conversion({ clientConfig: { caBundle } })
  await controller.patch(CUSTOM_RESOURCE_DEFINITIONS, CRD, patch)
})
