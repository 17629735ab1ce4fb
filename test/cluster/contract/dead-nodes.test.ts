/** Permissions and policies of manifests/dead-nodes/: the controller may change readiness, and nothing else. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { before, test } from 'node:test'
import { EndpointWriter } from '../../../src/controller/node-failure/endpoint-writer.ts'
import { systemClock } from '../../../src/adapters/process/clock.ts'
import { KubeletLeases } from '../../../src/controller/node-failure/kubelet-leases.ts'
import { ApiError } from '../../../src/ports/cluster.ts'
import type { Cluster, KubeObject } from '../../../src/ports/cluster.ts'
import { CONFIGURATION_STATES, ENDPOINT_SLICES, NODES, PODS } from '../../../src/ports/resources.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'
import { passes } from '../../support/lab/timing/until.ts'
import type { ApiServer } from './api-server.ts'
import { takeSharedApiServer } from './shared-api-server.ts'

const RBAC = new URL('../../../manifests/dead-nodes/rbac.yaml', import.meta.url)
const NAMESPACE = 'default'
const EXCLUDED = { 'bellwether.io/dead-nodes': 'ignore' }
const CONDITIONS = [
  { type: 'Initialized', status: 'True' },
  { type: 'Ready', status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z' },
]
const IP = '10.0.0.9'
const GATE = 'example.com/gate'

let api: ApiServer
let admin: Cluster
/** The controller. */
let controller: Cluster
let writer: EndpointWriter
/** Each attempt changes something else. */
let attempts = 0

before(async () => {
  api = await takeSharedApiServer()
  await api.apply(readFileSync(RBAC, 'utf8'))
  admin = api.connect(new MemoryLog())
  const token = await api.kubectl('create', 'token', 'controller', '-n', 'metallb-system')
  controller = api.connectAs(token.trim(), new MemoryLog())
  writer = new EndpointWriter(controller)
  await createServiceAccount(NAMESPACE)
  // The API server applies a new policy after some time. Each attempt changes something: the policies allow the rest.
  const pod = await createPod('probe')
  const slice = await admin.create(ENDPOINT_SLICES, {
    metadata: { namespace: NAMESPACE, name: 'probe' },
    addressType: 'IPv4',
    endpoints: [],
  })
  await passes('the policies', async () => {
    const text = `${attempts++}`
    const metadata = { ...slice.metadata, resourceVersion: '', labels: { text } }
    // By their messages: the API server also refuses as long as it does not know the new role.
    await assert.rejects(patchStatus(pod, { message: text }), /may only change the condition Ready/)
    await assert.rejects(
      controller.update(ENDPOINT_SLICES, { ...slice, metadata }),
      /may only change the conditions/,
    )
  })
})

/** There is no controller that creates it, and pods need it. */
const createServiceAccount = (namespace: string) =>
  api.kubectl('-n', namespace, 'create', 'serviceaccount', 'default')

async function createPod(
  name: string,
  annotations: Readonly<Record<string, string>> = {},
  namespace = NAMESPACE,
  more: object = {},
): Promise<KubeObject> {
  const metadata = { namespace, name, annotations }
  const spec = { containers: [{ name: 'c', image: 'i' }], automountServiceAccountToken: false }
  await admin.create(PODS, { metadata, spec: { ...spec, ...more } })
  const status = { phase: 'Running', podIP: IP, podIPs: [{ ip: IP }], conditions: CONDITIONS }
  return admin.patch(PODS, metadata, { status }, { subresource: 'status' })
}

const patchStatus = ({ metadata: { namespace = '', name } }: KubeObject, status: object) =>
  controller.patch(PODS, { namespace, name }, { status }, { subresource: 'status' })

const refOf = ({ metadata: { namespace = '', name, uid = '' } }: KubeObject) => {
  return { namespace, name, uid }
}

/** Returns undefined if the request succeeds. */
async function refusalOf(request: Promise<unknown>): Promise<string | undefined> {
  try {
    await request
    return undefined
  } catch (error) {
    assert.ok(error instanceof ApiError && error.status === 403, String(error))
    return error.message
  }
}

async function readyOf(pod: KubeObject): Promise<string> {
  const { status } = await admin.get(PODS, refOf(pod))
  const { conditions } = status as { conditions: { type: string; status: string }[] }
  return conditions.map(({ type, status }) => `${type}=${status}`).join()
}

test('dead nodes: the controller sets pods to not ready, and restores them', async () => {
  const pods = [await createPod('a'), await createPod('b')]
  const { removed, excluded, errors } = await writer.removePods(pods.map(refOf))
  assert.deepEqual([removed.length, excluded, errors], [2, 0, []])
  const [a, b] = removed
  assert.ok(a && b && pods[0] && pods[1])
  assert.equal(await readyOf(pods[0]), 'Initialized=True,Ready=False')
  await writer.restorePod(a)
  assert.equal(await readyOf(pods[0]), 'Initialized=True,Ready=True')
  // Another program has written the status of the second one.
  await admin.patch(PODS, refOf(pods[1]), { status: { message: 'm' } }, { subresource: 'status' })
  await writer.restorePod(b)
  assert.equal(await readyOf(pods[1]), 'Initialized=True,Ready=False')
})

for (const [type, isTrue, expected] of [
  ['ContainersReady', true, 'True'],
  ['ContainersReady', false, 'False'],
  [GATE, true, 'True'],
  [GATE, false, 'False'],
] as const) {
  test(`dead nodes: a pod that had ${type} ${isTrue} before the removal gets Ready=${expected}`, async () => {
    const readinessGates = type === GATE ? [{ conditionType: GATE }] : []
    const pod = await createPod(`before-${attempts++}`, {}, NAMESPACE, { readinessGates })
    // The EndpointSlice may still list the pod as ready.
    const conditions = ['Ready', type].map((type) => ({ type, status: isTrue ? 'True' : 'False' }))
    await admin.patch(PODS, refOf(pod), { status: { conditions } }, { subresource: 'status' })
    const { removed } = await writer.removePods([refOf(pod)])
    await writer.restorePod(removed[0] ?? assert.fail('not removed'))
    assert.match(await readyOf(pod), new RegExp(`\\bReady=${expected}`))
  })
}

test('dead nodes: pods that were deleted or replaced are skipped', async () => {
  const pod = refOf(await createPod('replaced'))
  const missing = { ...pod, name: 'missing' }
  const result = await writer.removePods([{ ...pod, uid: 'other' }, missing])
  assert.deepEqual(result, { removed: [], excluded: 0, errors: [] })
})

test('dead nodes: users can exclude a pod or a namespace', async () => {
  const metadata = { name: 'excluded', annotations: EXCLUDED }
  await api.apply({ apiVersion: 'v1', kind: 'Namespace', metadata })
  await createServiceAccount('excluded')
  const pods = [await createPod('excluded', EXCLUDED), await createPod('c', {}, 'excluded')]
  const result = await writer.removePods(pods.map(refOf))
  assert.deepEqual(result, { removed: [], excluded: 2, errors: [] })
})

test('dead nodes: a wrong value excludes a pod, too', async () => {
  const pod = await createPod('wrong', { 'bellwether.io/dead-nodes': 'skip' })
  assert.deepEqual(await writer.removePods([refOf(pod)]), { removed: [], excluded: 1, errors: [] })
})

for (const [what, patch] of [
  ['addresses', { status: { podIP: '10.0.0.10', podIPs: [{ ip: '10.0.0.10' }] } }],
  ['the phase', { status: { phase: 'Failed' } }],
  ['a field that was absent', { status: { message: 'm' } }],
  ['another condition', { status: { conditions: [{ type: 'Ready', status: 'False' }] } }],
  ['labels', { metadata: { labels: { app: 'other' } } }],
  ['annotations', { metadata: { annotations: { a: 'b' } } }],
] as const) {
  test(`dead nodes: the controller cannot change ${what} of a pod`, async () => {
    const ref = refOf(await createPod(`forbidden-${what.replaceAll(' ', '-')}`))
    const request = controller.patch(PODS, ref, patch, { subresource: 'status' })
    assert.match((await refusalOf(request)) ?? '', /may only change the condition Ready/)
  })
}

test('dead nodes: the controller changes the readiness of endpoints, and nothing else', async () => {
  const endpoint = { addresses: [IP], nodeName: 'w3', conditions: { ready: true, serving: true } }
  const slice = await admin.create(ENDPOINT_SLICES, {
    metadata: { namespace: NAMESPACE, name: 's', labels: { 'kubernetes.io/service-name': 's' } },
    addressType: 'IPv4',
    endpoints: [{ ...endpoint, targetRef: { kind: 'Pod', name: 'a', uid: 'u' } }],
    ports: [{ port: 80 }],
  })
  await writer.setInSlice(`${NAMESPACE}/s`, new Set(['u']), false)
  const changed = await controller.get(ENDPOINT_SLICES, slice.metadata)
  assert.match(JSON.stringify(changed['endpoints']), /"ready":false,"serving":false/)
  for (const change of [
    { endpoints: [{ ...endpoint, addresses: ['10.0.0.10'] }] },
    { endpoints: [{ ...endpoint, hostname: 'db-0' }] },
    { endpoints: [{ ...endpoint, hints: { forZones: [{ name: 'a' }] } }] },
    { ports: [{ port: 81 }] },
    { metadata: { ...changed.metadata, labels: { 'kubernetes.io/service-name': 't' } } },
  ]) {
    const request = controller.update(ENDPOINT_SLICES, { ...changed, ...change })
    assert.match((await refusalOf(request)) ?? '', /may only change the conditions/)
  }
  await writer.setInSlice(`${NAMESPACE}/s`, new Set(['u']), true)
  const restored = await controller.get(ENDPOINT_SLICES, slice.metadata)
  assert.deepEqual(restored['endpoints'], slice['endpoints'])
})

test('dead nodes: the controller cannot read pods, and reads the Leases of the kubelets', async () => {
  const pod = refOf(await createPod('secret'))
  assert.match((await refusalOf(controller.get(PODS, pod))) ?? '', /cannot get/)
  assert.deepEqual(await new KubeletLeases(systemClock).check(controller, 'w3'), {
    renewTime: undefined,
    kubeletsAlive: false,
  })
})

test('dead nodes: the controller has the permission that OpenShift requires for the addresses of pods', async () => {
  const user = '--as=system:serviceaccount:metallb-system:controller'
  const action = ['create', 'endpointslices.discovery.k8s.io', '--subresource=restricted']
  assert.equal(await api.kubectl('auth', 'can-i', ...action, '-n', NAMESPACE, user), 'yes\n')
})

test('dead nodes: a speaker changes only its own ConfigurationState', async () => {
  const namespace = 'metallb-system'
  await admin.create(NODES, { metadata: { name: 'w1' } })
  const { metadata } = await admin.create(PODS, {
    metadata: { namespace, name: 'speaker-w1' },
    spec: {
      nodeName: 'w1',
      serviceAccountName: 'speaker',
      containers: [{ name: 'c', image: 'i' }],
    },
  })
  const pod = ['--bound-object-kind=Pod', `--bound-object-name=${metadata.name}`]
  const token = await api.kubectl('create', 'token', 'speaker', '-n', namespace, ...pod)
  const speaker = api.connectAs(token.trim(), new MemoryLog())
  const kind = { apiVersion: 'metallb.io/v1beta1', kind: 'ConfigurationState' }
  const create = (name: string) =>
    speaker.create(CONFIGURATION_STATES, { ...kind, metadata: { namespace, name }, spec: {} })
  await passes('the policy', () =>
    assert.rejects(create(`speaker-${attempts++}`), /only the speaker of this node/),
  )
  assert.equal(await refusalOf(create('speaker-w1')), undefined)
  assert.match((await refusalOf(create('speaker-w2'))) ?? '', /only the speaker of this node/)
})
