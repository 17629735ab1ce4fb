/** Failover when the owner fails or is replaced: the client reaches the VIP again, on exactly one node. */
import assert from 'node:assert/strict'
import { beforeEach, test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import {
  allStable,
  countLogged,
  debugView,
  ready,
  speakerOn,
} from '../../support/lab/bellwether.ts'
import { lateness } from '../../support/lab/lateness.ts'
import { countUnexpected } from '../../support/lab/outage.ts'
import type { Outage } from '../../support/lab/outage.ts'
import { storedHome } from '../../support/lab/services.ts'
import { Takeovers } from '../../support/lab/takeovers.ts'
import type { TakeoverStatus } from '../../support/lab/takeovers.ts'
import { until } from '../../support/lab/until.ts'
import { arpResponders, owner, probe, waitForResponders } from '../../support/lab/vip.ts'
import { fixture, lab } from './harness.ts'

const vips = fixture('failover', ['172.18.1.10-172.18.1.20'])

// Otherwise a speaker of the test before would take its addresses back during the next test.
beforeEach(() => allStable(lab))

/**
 * Longest outage. The aim is 1 s (make bench-failover), which a busy machine misses. Without a gratuitous ARP it would
 * last until the client's ARP entry expires, 30 s or more.
 */
const MAX_OUTAGE_MS = 10_000

/** Checks the reported outage and the one that the client saw. `lateMs`: how long the machine was paused. */
function assertShort(
  { since, takeover: { outageMs = 0 } }: TakeoverStatus,
  outage: Outage,
  lateMs: number,
): void {
  const text = `reported ${outageMs} ms, seen ${JSON.stringify(outage)}, late by ${lateMs} ms`
  assert.ok(outageMs > 0 && outageMs < MAX_OUTAGE_MS + lateMs, text)
  assert.ok(outage.silentMs - outage.lateMs < MAX_OUTAGE_MS + lateMs, text)
  assert.ok(Math.abs(Date.now() - Date.parse(since)) < 60_000 + lateMs, since)
}

test('e2e/failover: a cut cable moves the VIP; after the repair it stays there', async () => {
  const ip = await vips.expose('cable')
  const before = await owner(lab, ip)
  const takeovers = await Takeovers.of(lab, vips.key('cable'))
  const probing = await probe(lab, ip)
  const late = lateness()
  let after = ''
  await lab.cut(before)
  try {
    after = await owner(lab, ip, before)
    await probing.answered()
    const outage = await probing.stop()
    const status = await takeovers.from(before)
    // Plain SWIM would report `dead`: the fast failure detector found it.
    assert.deepEqual([status.node, status.takeover.cause], [after, 'nodeGone'])
    assertShort(status, outage, late())
    await storedHome(lab, vips.key('cable'), after)
  } finally {
    await lab.heal(before)
  }
  await allStable(lab)
  assert.deepEqual(await waitForResponders(lab, ip, 5), [after])
})

test('e2e/failover: a node that was cut off does not report its missing interfaces', async () => {
  const ip = await vips.expose('elsewhere')
  const key = vips.key('elsewhere')
  const current = await owner(lab, ip)
  const node = lab.nodes.find((name) => name !== current) ?? ''
  const countReports = () => countLogged(lab, node, 'speaker', 'announceFailed')
  const before = countReports()
  await lab.cut(node)
  try {
    await until(`${node} to elect itself`, async () => {
      const { owners } = await debugView(lab, node)
      return owners.some(({ service, owner }) => service === key && owner === node)
    })
    // Longer than a speaker waits before it reports.
    await delay(2000)
  } finally {
    await lab.heal(node)
  }
  await allStable(lab)
  assert.equal(countReports(), before)
})

test('e2e/failover: a killed speaker is replaced by another node or by its restart', async () => {
  const ip = await vips.expose('killed')
  const before = await owner(lab, ip)
  const { pod } = await speakerOn(lab, before)
  const takeovers = await Takeovers.of(lab, vips.key('killed'))
  const probing = await probe(lab, ip)
  const late = lateness()
  await lab.killContainer(before, pod, 'speaker')
  const status = await takeovers.from(before)
  // On a busy machine, the kernel closes the port late. netns/failure-cause tests the exact cause.
  assert.match(status.takeover.cause, /^speaker(Gone|Silent)$/)
  await ready(lab)
  await probing.answered()
  assertShort(status, await probing.stop(), late())
  await until('one node to answer', async () => (await arpResponders(lab, ip, 5)).length === 1)
})

test('e2e/failover: a deleted speaker pod hands over; no new connection fails', async () => {
  const ip = await vips.expose('rolled')
  const before = await owner(lab, ip)
  const takeovers = await Takeovers.of(lab, vips.key('rolled'))
  const { pod } = await speakerOn(lab, before)
  const probing = await probe(lab, ip)
  await lab.kubectl('-n', 'metallb-system', 'delete', 'pod', pod, '--wait=false')
  const { takeover } = await takeovers.from(before)
  assert.match(takeover.cause, /^(left|handover)$/)
  assert.equal(takeover.outageMs, 0)
  await ready(lab)
  await until('one node to answer', async () => (await arpResponders(lab, ip, 5)).length === 1)
  await probing.answered()
  const outage = await probing.stop()
  // The address may have returned.
  assert.equal(countUnexpected(outage, 2), 0, JSON.stringify(outage))
})

test('e2e/failover: another node answers while the kube-proxy of the owner hangs', async () => {
  const ip = await vips.expose('hanging')
  const before = await owner(lab, ip)
  const probing = await probe(lab, ip)
  lab.pause(`proxy-${before}`)
  try {
    await owner(lab, ip, before)
    await probing.answered()
  } finally {
    lab.resume(`proxy-${before}`)
  }
  const outage = await probing.stop()
  assert.equal(countUnexpected(outage, 1), 0, JSON.stringify(outage))
  await allStable(lab)
})
