/** When VIPs are announced, at the rates that users configure. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setAllCandidates } from '../../../test/fakes/address-candidates.ts'
import { findPeak } from '../../../test/fakes/frame-rate.ts'
import { fakeProxyRuleTests } from '../../../test/fakes/proxy-rule-tests.ts'
import { eth0 } from '../../../test/fakes/segment.ts'
import { VipOwners } from '../../core/election/vip-owners.ts'
import { PROBE_DURATION_MS } from '../../core/layer2/announcement-steps.ts'
import { BUDGET_WINDOW_MS, FrameBudget } from '../../core/layer2/frame-budget.ts'
import { VipStates } from '../../core/layer2/vip-states.ts'
import type { AnnouncedVip } from '../../core/layer2/vip-table.ts'
import { Announcer } from './announcer.ts'
import { PacketStats } from './packet-stats.ts'

const listVips = (length: number) =>
  Array.from({ length }, (_, i) => ({
    ip: `10.0.${i >> 8}.${i & 255}`,
    interfaces: 'all' as const,
  }))

function start(now: number, vips: readonly AnnouncedVip[], rate = Infinity, refreshMs?: number) {
  const states = new VipStates()
  const budget = new FrameBudget(rate, () => states.vips.size)
  const sentAt: number[] = []
  const announcer = new Announcer(refreshMs, {
    states,
    budget,
    send: (_, ifindex) => {
      budget.record(now, ifindex)
      sentAt.push(now)
      return true
    },
    stats: new PacketStats(),
    proxyRuleTests: fakeProxyRuleTests(false),
    unconfirmed: { isLeftToOther: () => false, wasUsedByOther: () => false },
  })
  const own = (more: readonly AnnouncedVip[]) => {
    for (const vip of more) states.set(vip)
    announcer.setInterfaces(now, [eth0])
  }
  /** Lists the time of each first announcement. The thread wakes up at whole milliseconds. */
  const run = (untilMs: number): number[] => {
    const announcedAt: number[] = []
    for (; now < untilMs; now = Math.max(now, Math.ceil(announcer.nextDeadline)))
      announcedAt.push(...announcer.sendDue(now).map(() => now))
    now = untilMs
    return announcedAt
  }
  own(vips)
  return { announcer, sentAt, own, run }
}

function listFirstAnnouncements(rate: number, untilMs: number): number[] {
  const vips = listVips(1000).map((vip) => ({ ...vip, probeFirst: true }))
  return start(0, vips, rate).run(untilMs)
}

test('packet-thread/announcer: without a rate limit a thousand new VIPs are probed in parallel', () => {
  assert.deepEqual(
    listFirstAnnouncements(Infinity, 300),
    Array.from({ length: 1000 }, () => PROBE_DURATION_MS),
  )
})

test('packet-thread/announcer: at 5000 packets per second the first of a thousand VIPs is not delayed by the others', () => {
  const announcedAt = listFirstAnnouncements(5000, 5000)
  assert.equal(announcedAt.length, 1000)
  assert.equal(announcedAt[0], PROBE_DURATION_MS)
  // The first ones get two probes, so the last ones wait for the next window.
  const lastMs = announcedAt.at(-1) ?? NaN
  assert.ok(lastMs < BUDGET_WINDOW_MS + 400, `${lastMs} ms`)
})

test('packet-thread/announcer: the budget delays none of up to 60 new VIPs', () => {
  for (const count of [1, 3, 5, 6, 7, 60]) {
    const vips = listVips(count).map((vip) => ({ ...vip, probeFirst: true }))
    assert.equal(start(0, vips, 5000).run(PROBE_DURATION_MS + 1).length, count)
  }
})

test('packet-thread/announcer: a thousand VIPs fail over in 0.2 s, with two frames for each in a second', () => {
  const { run, sentAt } = start(0, listVips(1000), 5000)
  assert.equal(run(200).length, 1000)
  run(10_000)
  assert.ok(findPeak(sentAt) <= 2000)
})

test('packet-thread/announcer: the repetitions of other VIPs never delay a takeover', () => {
  for (const before of [1, 2, 3, 4, 5, 6, 20]) {
    for (const more of [1, 3, 5, 30]) {
      for (let at = 1; at < 6000; at += 300) {
        const { run, own } = start(0, listVips(before), 5000)
        run(at)
        own(listVips(before + more))
        assert.equal(run(at + 5).length, more, `${more} beside ${before} at ${at} ms`)
      }
    }
  }
})

test('packet-thread/announcer: the refreshes of VIPs that have moved together spread over their interval', () => {
  const { run, sentAt } = start(0, listVips(100), 5000, 150_000)
  run(160_000)
  const refreshes = sentAt.filter((at) => at >= 10_000)
  assert.equal(refreshes.length, 300)
  assert.ok(findPeak(refreshes) <= 6, `${findPeak(refreshes)} frames in a second`)
})

const VIP = '172.18.0.10'
const CREATED = 100_000

/** Two nodes. The owner of a new address fails after `ageMs`. Returns what the other one announces at once. */
function takeOver(ageMs: number): readonly string[] {
  const owners = new VipOwners({ self: 'b', seq: 0, member: () => undefined })
  const elect = (now: number, ...members: string[]) =>
    owners.update({ usable: new Set(members), stable: new Set(members) }, now)
  setAllCandidates(owners, [])
  elect(0, 'a', 'b')
  const address = { service: 'default/web', ip: VIP, nodes: ['a', 'b'], interfaces: 'all' } as const
  setAllCandidates(owners, [{ ...address, checkPort: 80 }])
  elect(CREATED, 'a', 'b')
  const now = CREATED + ageMs
  elect(now, 'b')
  const { vips } = owners.takeEffects()
  assert.ok(vips)
  return start(now, vips.changed).announcer.sendDue(now)
}

test('packet-thread/announcer: a new address is checked, too, if its first owner fails before it can announce it', () => {
  assert.deepEqual(takeOver(1000), [])
  assert.deepEqual(takeOver(30_000), [VIP], 'the first owner has announced it')
})
