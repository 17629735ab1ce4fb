/** `--dead-nodes=protect` in a false alarm. events.test.ts has a failed node, and a killed speaker. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RemovedPods, forgetFailures } from '../../support/lab/product/dead-nodes.ts'
import { nodesStable, readyEndpoints } from '../../support/lab/product/endpoints.ts'
import { until } from '../../support/lab/timing/until.ts'
import { fixture, lab, plugin, settled, stage } from './harness.ts'

/** The control plane reaches the Services through the first node. */
const VICTIM = lab.nodes.at(-1) ?? ''

const vips = fixture('node-failure', ['172.18.17.50-172.18.17.60'])

const isReady = async (service: string): Promise<boolean> =>
  (await readyEndpoints(lab, vips.key(service))).includes(VICTIM)

test('e2e/node-failure: a partition between the speakers removes endpoints once, until the kubelet restores them', (t) =>
  stage(t, async () => {
    await Promise.all([forgetFailures(lab), nodesStable(lab)])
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
    await settled()
    // The standby acts a moment after the leader. The kubelet may have restored a pod in between.
    for (const [pod, { length }] of Map.groupBy(removed.all, ({ pod }) => pod)) {
      assert.ok(
        length <= 2,
        `each controller removes ${pod} only once, not ${length} times in all: ${JSON.stringify(removed.all)}`,
      )
    }
    await removed.stop()
  }))
