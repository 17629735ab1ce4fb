/**
 * An address moves while both nodes are alive: planned, after a process pause, after a partition. The client
 * measures it with ARP requests every 2 ms and TCP connections every 20 ms.
 */
import assert from 'node:assert/strict'
import { after, beforeEach, test } from 'node:test'
import type { TestContext } from 'node:test'
import { EXCLUDE_LABEL } from '../../../src/core/election/candidates/eligibility.ts'
import { SegmentWatch } from '../../bench/segment-watch.ts'
import {
  NAMESPACE,
  allStable,
  ready,
  speakerOn,
  speakersReady,
} from '../../support/lab/bellwether.ts'
import { lateness } from '../../support/lab/lateness.ts'
import { countUnexpected } from '../../support/lab/outage.ts'
import { timeLimit } from '../../support/lab/time-limit.ts'
import { events, l2Status, requestHome, storedHome } from '../../support/lab/services.ts'
import { stopped } from '../../support/lab/stopped.ts'
import { until } from '../../support/lab/until.ts'
import { forwarded } from '../../support/lab/vip.ts'
import { PREEMPT_DELAY_S, debugView, fixture, lab } from './harness.ts'

const vips = fixture('handover', ['172.18.4.10-172.18.4.20'])

// Otherwise a speaker of the test before would take its address back during the next test.
beforeEach(() => allStable(lab))

const PREEMPT_DELAY_MS = PREEMPT_DELAY_S * 1000
/** The watched address is at rest when only one host has answered for so long. */
const REST_MS = 1500
/**
 * Longest time in which two nodes answer during a handover. The aim is 5 ms (make bench-failover), which a busy
 * machine misses; without a handover it would be a gossip interval, 200 ms.
 */
const MAX_DOUBLE_MS = 100
/** The same after a partition, when the returning node must first learn that it is not the owner. */
const MAX_DOUBLE_AFTER_PARTITION_MS = 3000

let ip = ''
let watch: SegmentWatch
after(() => watch.stop())

test('e2e/handover: a new address has one owner', async () => {
  // Each node has a backend for its own traffic, so a failed connection is a fault of the address.
  ip = await vips.expose('vip', { spec: { externalTrafficPolicy: 'Local' } })
  await speakersReady(lab)
  await forwarded(lab, ip)
  watch = new SegmentWatch(lab, ip, REST_MS)
  await watch.rest()
})

/** Returns a check that no new connection has failed from now on, and that two nodes did not both answer for long. */
function watchHandover(t: TestContext, mac: string, moves: number): () => void {
  const fromMs = Date.now()
  const checkTime = timeLimit(t, 'two nodes answered', MAX_DOUBLE_MS)
  return () => {
    const { tcp, arp } = watch.figures(mac, { fromMs, toMs: Infinity })
    assert.equal(countUnexpected(tcp, moves), 0, JSON.stringify(tcp))
    checkTime(arp.doubleMs)
  }
}

test('e2e/handover: a node excluded by its label releases the address, and gets it back on request; no new connection fails', async (t) => {
  const owner = await lab.nodeByMac(await watch.rest())
  // After a failure, the node would stay excluded for all later tests on this lab.
  t.after(() => lab.kubectl('label', 'node', owner, `${EXCLUDE_LABEL}-`))
  for (const label of [`${EXCLUDE_LABEL}=`, `${EXCLUDE_LABEL}-`]) {
    const mac = await watch.rest()
    const assertHandedOver = watchHandover(t, mac, 1)
    await lab.kubectl('label', 'node', owner, label)
    if (label.endsWith('-')) await requestHome(lab, vips.key('vip'), owner)
    const next = await lab.nodeByMac(await watch.rest(mac))
    assertHandedOver()
    const previous = await lab.nodeByMac(mac)
    await until('an event with the reason', async () => {
      const lines = await events(lab, 'Service', vips.key('vip'))
      const reason = `handed over by ${previous}`
      return lines.some((line) => line.includes(`from node "${next}"`) && line.endsWith(reason))
    })
    const status = await until('the status to name both nodes', async () => {
      const status = await l2Status(lab, vips.key('vip'))
      return status?.node === next && status.takeover?.from === previous && status
    })
    assert.deepEqual(status.takeover, { cause: 'handover', from: previous, outageMs: 0 })
    await storedHome(lab, vips.key('vip'), next)
  }
})

test('e2e/handover: another program removes the home node: the address stays on any node', async () => {
  const [namespace, name] = vips.key('vip').split('/') as [string, string]
  let mac = await watch.rest()
  const first = await lab.nodeByMac(mac)
  for (const node of ['w1', 'w2', 'w3'].filter((it) => it !== first)) {
    await requestHome(lab, vips.key('vip'), node)
    mac = await watch.rest(mac)
    await until(`the status to name ${node}`, async () => {
      return (await l2Status(lab, vips.key('vip')))?.node === node
    })
    const fromMs = Date.now()
    for (let i = 0; i < 3; i++) {
      await lab.kubectl('-n', namespace, 'annotate', 'service', name, 'bellwether.io/home-node-')
      await storedHome(lab, vips.key('vip'), node)
    }
    assert.equal(await watch.rest(), mac)
    const macs = [...watch.answers({ fromMs, toMs: Infinity }).keys()]
    assert.deepEqual(macs, [mac], (await events(lab, 'Service', vips.key('vip'))).join('\n'))
  }
})

test('e2e/handover: repeated crashes of another speaker do not move the address', async () => {
  const mac = await watch.rest()
  const owner = await lab.nodeByMac(mac)
  const node = lab.nodes.find((node) => node !== owner) ?? ''
  const fromMs = Date.now()
  for (let i = 0; i < 3; i++) {
    const { pid } = await speakerOn(lab, node)
    process.kill(pid, 'SIGKILL')
    await until('its restart', async () => (await speakerOn(lab, node)).pid !== pid, {
      // The kubelet restarts it after 10 s, 20 s and so on, if it does not know the lab's feature gate.
      timeoutMs: 180_000,
    })
  }
  await speakersReady(lab)
  const { tcp, arp } = watch.figures(mac, { fromMs, toMs: Infinity })
  assert.equal(arp.takeoverMs, null, 'another node answered')
  assert.equal(tcp.failed, 0, JSON.stringify({ ip, owner, node, tcp, arp }))
})

test('e2e/handover: a rolling update of all speakers fails no new connection', async (t) => {
  // Each speaker can give the address away, and take it back.
  const assertHandedOver = watchHandover(t, await watch.rest(), 2 * lab.nodes.length)
  await lab.kubectl('-n', NAMESPACE, 'rollout', 'restart', 'daemonset/speaker')
  await ready(lab)
  await speakersReady(lab)
  await watch.rest()
  assertHandedOver()
})

test('e2e/handover: a paused owner that was replaced answers no request when it resumes', async () => {
  const mac = await watch.rest()
  const speaker = await speakerOn(lab, await lab.nodeByMac(mac))
  lab.pause(speaker.pid)
  let [pausedMs, resumedMs] = [0, 0]
  try {
    await stopped(speaker.pid)
    // Date.now() rounds down. A reply to an earlier request may have been half written.
    pausedMs = Date.now() + 1
    await watch.rest(mac)
  } finally {
    resumedMs = Date.now()
    lab.resume(speaker.pid)
  }
  await until('it to be a member again', async () => {
    const { gossip } = await debugView(speaker.node)
    return gossip?.members.every(({ state }) => state === 'alive') && gossip.ownershipLeaseValid
  })
  const rejoinedMs = Date.now()
  await until('an answer to a later request', () => {
    return watch.answers({ fromMs: rejoinedMs, toMs: Infinity }).size > 0
  })
  // Later it may take the address back, if the controller on a busy machine has not stored the new home node.
  const window = { fromMs: pausedMs, toMs: resumedMs + PREEMPT_DELAY_MS }
  const answers = watch.answers(window).get(mac) ?? 0
  assert.equal(answers, 0, `${answers} answers by the replaced node`)
})

test('e2e/handover: after a partition the returning node is silent, and the address stays', async () => {
  const mac = await watch.rest()
  const node = await lab.nodeByMac(mac)
  await lab.cut(node)
  const otherMac = await watch.rest(mac)
  const other = await lab.nodeByMac(otherMac)
  await until(`the status to name ${other}`, async () => {
    return (await l2Status(lab, vips.key('vip')))?.node === other
  })
  await storedHome(lab, vips.key('vip'), other)
  const [fromMs, late] = [Date.now(), lateness()]
  await lab.heal(node)
  await allStable(lab)
  assert.equal(await watch.rest(), otherMac)
  const { arp } = watch.figures(otherMac, { fromMs, toMs: Infinity })
  const maxMs = MAX_DOUBLE_AFTER_PARTITION_MS + late()
  assert.ok(arp.doubleMs <= maxMs, `two nodes answered for ${arp.doubleMs} ms`)
})
