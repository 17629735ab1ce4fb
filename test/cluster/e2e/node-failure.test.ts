/**
 * `--dead-nodes=protect`: the endpoints of a failed node are removed before Kubernetes does it. Faults of speakers and of
 * the network between them remove none, or only for seconds.
 */
import assert from 'node:assert/strict'
import { after, beforeEach, test } from 'node:test'
import {
  NAMESPACE,
  allStable,
  manifest,
  speakerOn,
  speakersReady,
} from '../../support/lab/bellwether.ts'
import { RemovedPods, installWithDeadNodes } from '../../support/lab/dead-nodes.ts'
import { isNodeReady, nodesStable, readyEndpoints } from '../../support/lab/endpoints.ts'
import { Takeovers } from '../../support/lab/takeovers.ts'
import { passes, until } from '../../support/lab/until.ts'
import { owner } from '../../support/lab/vip.ts'
import { PREEMPT_DELAY_S, fixture, lab, plugin } from './harness.ts'

/** Fails in the tests. The control plane reaches the Services through the first node. */
const VICTIM = lab.nodes.at(-1) ?? ''
/** A Service whose only endpoint is on that node, and its pod. */
const SINGLE = 'single'

const vips = fixture('node-failure', ['172.18.16.10-172.18.16.20'], 3, async () => {
  const account = ['-n', vips.namespace, 'get', 'serviceaccount', 'default']
  await until('the service account', () => lab.kubectl(...account))
  await lab.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: vips.namespace, name: SINGLE, labels: { app: SINGLE } },
    spec: { nodeName: VICTIM, containers: [{ name: 'nginx', image: 'nginx:1.27' }] },
  })
  await vips.createService(SINGLE, { spec: { selector: { app: SINGLE } } })
  await installWithDeadNodes(lab, PREEMPT_DELAY_S)
})
after(async () => {
  // The next file waits for the rollout.
  await lab.apply(manifest(PREEMPT_DELAY_S))
  await lab.kubectl('delete', '-f', 'manifests/dead-nodes/rbac.yaml', '--ignore-not-found')
})
beforeEach(async () => {
  await nodesStable(lab)
  await speakersReady(lab)
  await allStable(lab)
})

const isReady = async (service: string): Promise<boolean> =>
  (await readyEndpoints(lab, vips.key(service))).includes(VICTIM)

test('e2e/node-failure: a killed speaker removes no endpoint', async () => {
  const ip = await vips.expose('killed')
  const node = await owner(lab, ip)
  const removed = await RemovedPods.of(lab)
  const takeovers = await Takeovers.of(lab, vips.key('killed'))
  await lab.killContainer(node, (await speakerOn(lab, node)).pod, 'speaker')
  assert.match((await takeovers.from(node)).takeover.cause, /^speaker(Gone|Silent)$/)
  // Includes the hold-down of the node: a wrong removal would be over before.
  await allStable(lab)
  assert.deepEqual(removed.all, [])
  await removed.stop()
})

test('e2e/node-failure: endpoints of a failed node are removed at once, but never the last of a Service', async () => {
  await vips.expose('failed')
  await until('the endpoint', () => isReady('failed'))
  await lab.cut(VICTIM)
  try {
    await until('the endpoint to be removed', async () => !(await isReady('failed')))
    assert.ok(await isNodeReady(lab, VICTIM), 'Kubernetes has not noticed the failure yet')
    assert.ok(await isReady(SINGLE), 'the last endpoint stays')
    // The event comes after the last removal.
    await passes('the report', async () => {
      const { out } = await plugin('status')
      assert.match(out, new RegExp(`^${VICTIM} .*removed: .*${vips.key(SINGLE)}`, 'm'))
    })
  } finally {
    await lab.heal(VICTIM)
  }
  await until('the endpoint to be ready again', () => isReady('failed'))
})

test('e2e/node-failure: a partition between the speakers removes endpoints once, until the kubelet restores them', async () => {
  // The return after the test before counts as a false alarm.
  await lab.kubectl('-n', NAMESPACE, 'delete', 'pod', '-l', 'component=controller')
  await lab.kubectl('-n', NAMESPACE, 'rollout', 'status', 'deployment/controller')
  await vips.expose('parted')
  await until('the endpoint', () => isReady('parted'))
  const removed = await RemovedPods.of(lab)
  const others = lab.nodes.filter((node) => node !== VICTIM)
  await lab.partition(VICTIM, others)
  try {
    // The kubelet may restore it at once.
    await until('the endpoint to be removed', () => removed.all.length > 0)
    await until('the endpoint to be restored', () => isReady('parted'))
    await until('the report of the false alarm', async () =>
      (await plugin('status')).out.includes('false alarm'),
    )
  } finally {
    await lab.partition(VICTIM, [])
  }
  await allStable(lab)
  // The standby acts a moment after the leader. The kubelet may have restored a pod in between.
  for (const [pod, { length }] of Map.groupBy(removed.all, ({ pod }) => pod)) {
    assert.ok(length <= 2, `each controller removes ${pod} only once, not ${length} times in all`)
  }
  await removed.stop()
})
