/** Changes of owners, with the permissions of the manifest. The API server requires the verb `delete` for them, as on OpenShift. */
import assert from 'node:assert/strict'
import { before, test } from 'node:test'
import {
  ConfigurationStateWriter,
  controllerState,
} from '../../../src/adapters/kubernetes/configuration-state.ts'
import { systemClock } from '../../../src/adapters/process/clock.ts'
import { addDaemonSetOwner } from '../../../src/controller/memberlist-secret-owner.ts'
import type { Cluster, KubeObject } from '../../../src/ports/cluster.ts'
import { CONFIGURATION_STATES, PODS, SECRETS } from '../../../src/ports/resources.ts'
import { MemoryLog } from '../../fakes/memory-log.ts'
import { passes } from '../../support/lab/timing/until.ts'
import { NAMESPACE as namespace } from './installed-manifest.ts'
import { takeSharedApiServer } from './shared-api-server.ts'
import { connectAs } from './webhook-replica.ts'

let admin: Cluster
let controller: Cluster
before(async () => {
  const api = await takeSharedApiServer()
  admin = api.connect(new MemoryLog())
  controller = await connectAs(api, 'controller')
})

const ownedBy = (kind: string, name: string) => [{ apiVersion: 'apps/v1', kind, name, uid: name }]

const ownersOf = ({ metadata }: KubeObject): string[] =>
  (metadata.ownerReferences as { name: string }[]).map(({ name }) => name)

const createPod = (component: string, name: string, metadata: object = {}) =>
  admin.create(PODS, {
    metadata: { namespace, name, labels: { app: 'metallb', component }, ...metadata },
    spec: { serviceAccountName: component, containers: [{ name: component, image: 'none' }] },
  })

test('owners: a new leader takes the ConfigurationState while the pod of the former one exists', async () => {
  const problem = { object: 'IPAddressPool/a', path: 'spec', message: 'wrong', transient: false }
  for (const [pod, problems, result] of [
    ['former', [], 'Valid'],
    ['new', [problem], 'Invalid'],
  ] as const) {
    await createPod('controller', pod)
    const stop = new AbortController()
    const state = controllerState(namespace, pod)
    const deps = { cluster: controller, clock: systemClock, log: new MemoryLog() }
    new ConfigurationStateWriter({ ...deps, signal: stop.signal }, state).set(problems)
    await passes(`the state of ${pod}`, async () => {
      const object = await admin.get(CONFIGURATION_STATES, { namespace, name: state.name })
      assert.deepEqual(ownersOf(object), [pod])
      assert.partialDeepStrictEqual(object['status'], { result })
    }).finally(() => stop.abort())
  }
})

test('owners: the DaemonSet becomes the second owner of the gossip Secret', async () => {
  await createPod('speaker', 'speaker-w1', { ownerReferences: ownedBy('DaemonSet', 'speaker') })
  const ref = { namespace, name: 'memberlist' }
  const metadata = { ...ref, ownerReferences: ownedBy('Deployment', 'controller') }
  await addDaemonSetOwner(controller, await controller.create(SECRETS, { metadata }))
  assert.deepEqual(ownersOf(await admin.get(SECRETS, ref)), ['controller', 'speaker'])
})
