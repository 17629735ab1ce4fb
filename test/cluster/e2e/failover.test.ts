/** Failover with the plain manifest, which has no failback: the client reaches the VIP again, on exactly one node. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { allStable, debugView, findLogged } from '../../support/lab/product/bellwether.ts'
import { countUnexpected } from '../../support/lab/clients/outage.ts'
import { storedHome } from '../../support/lab/product/services.ts'
import { Takeovers } from '../../support/lab/product/takeovers.ts'
import { until } from '../../support/lab/timing/until.ts'
import { owner, probe } from '../../support/lab/clients/vip.ts'
import { fixture, installSteady, lab, stage } from './harness.ts'
import { watchOutage } from './outage-watch.ts'

const vips = fixture('failover', ['172.18.1.10-172.18.1.20'], 3, installSteady)

test('e2e/failover: a cut cable moves the VIP; after the repair it stays there', (t) =>
  stage(t, async () => {
    const ip = await vips.expose('cable')
    const assertShort = await watchOutage(ip)
    const before = await vips.home('cable', ip)
    const takeovers = await Takeovers.of(lab, vips.key('cable'))
    let after = ''
    await lab.cut(before)
    try {
      after = await owner(lab, ip, before)
      const status = await takeovers.from(before)
      // Plain SWIM would report `dead`: the fast failure detector found it.
      assert.deepEqual([status.node, status.takeover.cause], [after, 'nodeGone'])
      await assertShort(status)
      await storedHome(lab, vips.key('cable'), after)
    } finally {
      await lab.heal(before)
    }
    await allStable(lab)
    assert.equal(await owner(lab, ip), after)
  }))

test('e2e/failover: a node that was cut off does not report its missing interfaces', (t) =>
  stage(t, async () => {
    const ip = await vips.expose('elsewhere')
    const key = vips.key('elsewhere')
    const current = await vips.home('elsewhere', ip)
    const node = lab.nodes.find((name) => name !== current) ?? ''
    const fromMs = Date.now()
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
    const reports = findLogged(lab, node, 'speaker', 'announceFailed')
    assert.deepEqual(
      reports.filter(({ time }) => !(Date.parse(String(time)) < fromMs)),
      [],
    )
  }))

test('e2e/failover: another node answers while the kube-proxy of the owner hangs', (t) =>
  stage(t, async () => {
    const ip = await vips.expose('hanging')
    const probing = await probe(lab, ip)
    const before = await vips.home('hanging', ip)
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
  }))
