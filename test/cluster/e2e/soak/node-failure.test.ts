/**
 * `--dead-nodes=protect` with faults that last for minutes, part of `make soak`. Short ones: test/cluster/e2e/node-failure.test.ts.
 */
import assert from 'node:assert/strict'
import { beforeEach, test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { LIVE_FAULTS } from '../../../bench/node-failure-faults.ts'
import {
  NAMESPACE,
  allStable,
  leader,
  ready,
  speakerOn,
  speakersReady,
} from '../../../support/lab/product/bellwether.ts'
import { RemovedPods, installWithDeadNodes } from '../../../support/lab/product/dead-nodes.ts'
import { isNodeReady, nodesStable, readyEndpoints } from '../../../support/lab/product/endpoints.ts'
import { until } from '../../../support/lab/timing/until.ts'
import { owner } from '../../../support/lab/clients/vip.ts'
import { PREEMPT_DELAY_S, fixture, lab } from '../harness.ts'

const vips = fixture('node-failures', ['172.18.17.10-172.18.17.20'], 3, () =>
  installWithDeadNodes(lab, PREEMPT_DELAY_S),
)
const SERVICE = vips.key('vip')
/** The control plane reaches the Services through the first node. */
const VICTIM = lab.nodes.at(-1) ?? ''
const OTHERS = lab.nodes.filter((node) => node !== VICTIM)

let ip = ''
let removed: RemovedPods

const endpointsOn = (nodes: readonly string[]) =>
  until(
    `ready endpoints on ${nodes.join()}`,
    async () => (await readyEndpoints(lab, SERVICE)).join() === nodes.join(),
    { timeoutMs: 120_000 },
  )

beforeEach(async () => {
  // New controllers do not remember the false alarms of the test before.
  await lab.kubectl('-n', NAMESPACE, 'delete', 'pod', '-l', 'component=controller')
  await ready(lab)
  ip = await vips.expose('vip')
  await speakersReady(lab)
  await allStable(lab)
  await endpointsOn(lab.nodes)
  await nodesStable(lab)
  removed = await RemovedPods.of(lab)
})

/** Runs `work` while the nodes are cut off. */
async function whileCut(nodes: readonly string[], work: () => Promise<unknown>): Promise<void> {
  await Promise.all(nodes.map((node) => lab.cut(node)))
  try {
    await work()
  } finally {
    await Promise.all(nodes.map((node) => lab.heal(node)))
  }
}

for (const seconds of [2, 30, 120]) {
  test(`soak/node-failure: all endpoints return with a node that failed for ${seconds} s`, async () => {
    await whileCut([VICTIM], () => delay(seconds * 1000))
    await endpointsOn(lab.nodes)
  })
}

test('soak/node-failure: a paused kubelet is no failure of the node', async () => {
  lab.pause(`kubelet-${VICTIM}`)
  try {
    await until('Kubernetes to notice', async () => !(await isNodeReady(lab, VICTIM)), {
      timeoutMs: 120_000,
    })
    assert.deepEqual(removed.all, [])
  } finally {
    lab.resume(`kubelet-${VICTIM}`)
  }
})

for (const { title, bar, inject } of LIVE_FAULTS) {
  test(`soak/node-failure: ${title}: ${bar}`, async () => {
    await inject(lab)
    const pods = removed.all.map(({ pod }) => pod)
    assert.deepEqual(pods, bar === 'none' ? [] : [...new Set(pods)])
  })
}

test('soak/node-failure: a node that fails while the API server is away loses its endpoints afterwards', async () => {
  const node = await owner(lab, ip)
  await lab.stopApiServer()
  try {
    await whileCut([node], async () => {
      await owner(lab, ip, node)
      await lab.startApiServer()
      await endpointsOn(lab.nodes.filter((name) => name !== node))
      assert.ok(await isNodeReady(lab, node), 'Kubernetes noticed the failure first')
    })
  } finally {
    if (!lab.processes().includes('apiserver')) await lab.startApiServer()
  }
})

test('soak/node-failure: a node that is back before the API server keeps its endpoints', async () => {
  const node = await owner(lab, ip)
  await lab.stopApiServer()
  try {
    await whileCut([node], () => owner(lab, ip, node))
    await allStable(lab)
  } finally {
    await lab.startApiServer()
  }
  await ready(lab)
  assert.deepEqual(await readyEndpoints(lab, SERVICE), lab.nodes)
})

test('soak/node-failure: without a controller manager, the EndpointSlices change, too', async () => {
  lab.pause('kcm')
  try {
    await whileCut([VICTIM], () => endpointsOn(OTHERS))
  } finally {
    lab.resume('kcm')
  }
})

test('soak/node-failure: the other controller acts if the leader failed with the node', async () => {
  const { node } = await leader(lab)
  await whileCut([node], async () => {
    await endpointsOn(lab.nodes.filter((name) => name !== node))
    assert.ok(await isNodeReady(lab, node), 'Kubernetes noticed the failure first')
  })
})

test('soak/node-failure: two nodes at once are left to Kubernetes', async () => {
  await whileCut(lab.nodes.slice(1), async () => {
    await until('Kubernetes to notice', async () => !(await isNodeReady(lab, VICTIM)), {
      timeoutMs: 120_000,
    })
    assert.deepEqual(removed.all, [])
  })
})

test('soak/node-failure: a reboot without a drain is a failure, although the speaker leaves first', async () => {
  process.kill((await speakerOn(lab, VICTIM)).pid, 'SIGTERM')
  await delay(1000)
  await whileCut([VICTIM], async () => {
    await endpointsOn(OTHERS)
    assert.ok(await isNodeReady(lab, VICTIM), 'Kubernetes noticed the failure first')
  })
})

test('soak/node-failure: a closed gossip port is no failure of the node', async () => {
  const rule = 'udp dport 7946 drop; tcp dport 7946 drop'
  const chain = `chain input { type filter hook input priority 0; ${rule}; }`
  await lab.exec(VICTIM, ['nft', `add table inet test; table inet test { ${chain} }`])
  try {
    await until('a failover or the loss of the member', async () => {
      const { stdout } = await lab.exec(OTHERS[0] ?? '', 'curl -s 127.0.0.1:17472/debug/view')
      return !stdout.includes(`"name":"${VICTIM}","address"`) || stdout.includes('"state":"dead"')
    })
    await delay(10_000)
    assert.deepEqual(removed.all, [])
  } finally {
    await lab.exec(VICTIM, ['nft', 'delete', 'table', 'inet', 'test'])
  }
})
