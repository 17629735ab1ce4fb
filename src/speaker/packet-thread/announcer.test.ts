/** When VIPs are announced, at the rates that users configure. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setAllCandidates } from '../../../test/fakes/address-candidates.ts'
import { fakeProxyRuleTests } from '../../../test/fakes/proxy-rule-tests.ts'
import { eth0 } from '../../../test/fakes/segment.ts'
import { VipOwners } from '../../core/election/vip-owners.ts'
import { PROBE_DURATION_MS } from '../../core/layer2/announcement-schedule.ts'
import { VipStates } from '../../core/layer2/vip-states.ts'
import type { AnnouncedVip } from '../../core/layer2/vip-table.ts'
import { Announcer } from './announcer.ts'
import { PacketStats } from './packet-stats.ts'

const listVips = (length: number) =>
  Array.from({ length }, (_, i) => ({
    ip: `10.0.${i >> 8}.${i & 255}`,
    interfaces: 'all' as const,
  }))

function start(now: number, vips: readonly AnnouncedVip[], packetsPerSecond = Infinity) {
  const states = new VipStates()
  for (const vip of vips) states.set(vip)
  const announcer = new Announcer(
    { refreshMs: undefined, packetsPerSecond, conflict: 'report' },
    {
      states,
      send: () => true,
      stats: new PacketStats(),
      proxyRuleTests: fakeProxyRuleTests(false),
      isSilent: () => false,
    },
  )
  announcer.setInterfaces(now, [eth0])
  return announcer
}

/** Lists the time of each first announcement. The thread wakes up at whole milliseconds. */
function listFirstAnnouncements(packetsPerSecond: number, untilMs: number): number[] {
  const announcedAt: number[] = []
  const vips = listVips(1000).map((vip) => ({ ...vip, probeFirst: true }))
  const announcer = start(0, vips, packetsPerSecond)
  for (let now = 0; now < untilMs; now = Math.max(now, Math.ceil(announcer.deadline))) {
    announcedAt.push(...announcer.sendDue(now).map(() => now))
  }
  return announcedAt
}

test('packet-thread/announcer: without a rate limit a thousand new VIPs are probed in parallel', () => {
  assert.deepEqual(
    listFirstAnnouncements(Infinity, 300),
    Array.from({ length: 1000 }, () => PROBE_DURATION_MS),
  )
})

test('packet-thread/announcer: at 5000 packets per second the first of a thousand VIPs is not delayed by the others', () => {
  const announcedAt = listFirstAnnouncements(5000, 2000)
  assert.equal(announcedAt.length, 1000)
  assert.equal(announcedAt[0], PROBE_DURATION_MS)
  // Two probes and two announcement packets each take 0.8 s if the rate is fully used.
  const lastMs = announcedAt.at(-1) ?? NaN
  assert.ok(lastMs > 800 && lastMs < 950, `${lastMs} ms`)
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
  return start(now, vips.changed).sendDue(now)
}

test('packet-thread/announcer: a new address is checked, too, if its first owner fails before it can announce it', () => {
  assert.deepEqual(takeOver(1000), [])
  assert.deepEqual(takeOver(30_000), [VIP], 'the first owner has announced it')
})
