import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OTHER_MAC, eth0 } from '../../../test/fakes/segment.ts'
import { IDENTIFY_MS } from './address-conflicts.ts'
import { AnnouncementSchedule } from './announcement-schedule.ts'
import { ANNOUNCE_INTERVAL_MS, PROBE_DURATION_MS, PROBE_INTERVAL_MS } from './announcement-steps.ts'
import { FrameBudget } from './frame-budget.ts'
import { VipTable } from './vip-table.ts'

const one = new VipTable([{ ip: '10.0.0.9', interfaces: 'all' }])
const two = new VipTable([
  { ip: '10.0.0.9', interfaces: 'all' },
  { ip: '10.0.0.8', interfaces: 'all' },
])
const none = new VipTable()
const unlimited = new FrameBudget(Infinity, () => 0)
const needsProbe = () => true

/** Takes all VIPs of a test: those that are not in `vips` are gone. */
function update(
  schedule: AnnouncementSchedule,
  now: number,
  vips: VipTable,
  ...others: RemoveFirstTwo<Parameters<AnnouncementSchedule['update']>>
): void {
  const all = ['10.0.0.9', '10.0.0.8', 'fd00::9', 'fd00::8']
  schedule.update(
    now,
    all.map((ip) => [ip, vips.getByText(ip)] as const),
    ...others,
  )
}
type RemoveFirstTwo<T> = T extends [unknown, unknown, ...infer Others] ? Others : never

function doubt(schedule: AnnouncementSchedule, now: number, othersMayAnswer = false): void {
  for (const vip of one) schedule.doubt(now, vip, othersMayAnswer)
}

const take = (schedule: AnnouncementSchedule, now: number, limit: number) => [
  ...schedule.takeDue(now, limit),
]

const ips = (taken: readonly { vip: { text: string } }[]) => taken.map(({ vip }) => vip.text)

/** Lists all transmissions until `untilMs`, as text. */
function takeAll(schedule: AnnouncementSchedule, untilMs: number): string[] {
  const all: string[] = []
  for (let at = schedule.nextDeadline; at <= untilMs; at = schedule.nextDeadline) {
    assert.equal(take(schedule, at - 1, 10).length, 0)
    const taken = take(schedule, at, 10)
    assert.equal(taken.length, 1)
    all.push(...taken.map(({ kind, first }) => `${at} ${kind}${first ? ' first' : ''}`))
  }
  return all
}

test('layer2/announcement-schedule: five announcements, 1.1 s apart, and a probe after the first', () => {
  const schedule = new AnnouncementSchedule(unlimited)
  update(schedule, 1000, one, [eth0])
  assert.deepEqual(takeAll(schedule, 1e9), [
    '1000 announcement first',
    '1500 probe',
    // The first VIP leads the first repetition.
    '2090 announcement',
    '3190 announcement',
    '4290 announcement',
    '5390 announcement',
  ])
})

test('layer2/announcement-schedule: refreshes follow, each with a probe', () => {
  const schedule = new AnnouncementSchedule(unlimited, 60_000)
  update(schedule, 0, one, [eth0])
  assert.deepEqual(takeAll(schedule, 190_000).slice(6), [
    '64390 announcement',
    '64890 probe',
    '124390 announcement',
    '124890 probe',
    '184390 announcement',
    '184890 probe',
  ])
})

test('layer2/announcement-schedule: a new VIP is probed twice before it is announced', () => {
  const schedule = new AnnouncementSchedule(unlimited)
  update(schedule, 0, one, [eth0], { needsProbe })
  assert.deepEqual(takeAll(schedule, PROBE_DURATION_MS + 1), [
    '0 probe',
    `${PROBE_INTERVAL_MS} probe`,
    `${PROBE_DURATION_MS} announcement first`,
  ])
})

test('layer2/announcement-schedule: a held VIP is announced when it is released, not before its probes', () => {
  for (const [releasedMs, announcedMs] of [
    [PROBE_INTERVAL_MS, PROBE_DURATION_MS],
    [1000, 1000],
  ] as const) {
    const schedule = new AnnouncementSchedule(unlimited)
    let isReleased = false
    update(schedule, 0, one, [eth0], { needsProbe, isHeld: () => !isReleased })
    const [requested] = one
    assert.ok(requested)
    for (let at = schedule.nextDeadline; at < releasedMs; at = schedule.nextDeadline) {
      assert.ok(take(schedule, at, 10).every(({ kind }) => kind === 'probe'))
      assert.deepEqual([...schedule.expedite(at, requested)], [])
    }
    isReleased = true
    schedule.releaseHeld(releasedMs)
    const next = takeAll(schedule, announcedMs).at(-1)
    assert.equal(next, `${announcedMs} announcement first`)
  }
})

test('layer2/announcement-schedule: a VIP that moves from another node is announced at once, unless it is held', () => {
  const schedule = new AnnouncementSchedule(unlimited)
  update(schedule, 0, one, [eth0])
  assert.deepEqual(takeAll(schedule, 0), ['0 announcement first'])
  const held = new AnnouncementSchedule(unlimited)
  update(held, 0, one, [eth0], { isHeld: () => true })
  assert.equal(held.nextDeadline, Infinity)
})

test('layer2/announcement-schedule: a node without other members probes for a second longer', () => {
  const schedule = new AnnouncementSchedule(unlimited)
  update(schedule, 0, one, [eth0], { othersMayAnswer: true })
  assert.deepEqual(takeAll(schedule, 1000 + PROBE_DURATION_MS + 1), [
    '0 probe',
    '1000 probe',
    `${1000 + PROBE_INTERVAL_MS} probe`,
    `${1000 + PROBE_DURATION_MS} announcement first`,
  ])
})

test('layer2/announcement-schedule: replies to both probes are identified before the announcement, within 200 ms', () => {
  assert.ok(PROBE_INTERVAL_MS + IDENTIFY_MS < PROBE_DURATION_MS)
  assert.ok(PROBE_DURATION_MS < 200)
})

test('layer2/announcement-schedule: a newer VIP does not delay one whose probing has begun', () => {
  const schedule = new AnnouncementSchedule(unlimited)
  update(schedule, 0, one, [eth0], { needsProbe })
  take(schedule, 0, 10)
  update(schedule, PROBE_INTERVAL_MS, two, [eth0], { needsProbe })
  assert.deepEqual(ips(take(schedule, PROBE_INTERVAL_MS, 1)), ['10.0.0.9'])
  // The first probe of the other VIP is still due.
  const [next] = take(schedule, PROBE_DURATION_MS, 1)
  assert.deepEqual([next?.vip.text, next?.kind], ['10.0.0.9', 'announcement'])
})

test('layer2/announcement-schedule: takeovers come before VIPs that are announced again', () => {
  const schedule = new AnnouncementSchedule(unlimited)
  update(schedule, 0, one, [eth0])
  takeAll(schedule, 9000)
  doubt(schedule, 9010)
  update(schedule, 9020, two, [eth0])
  assert.deepEqual(ips(take(schedule, 9020, 10)), ['10.0.0.8', '10.0.0.9'])
})

test('layer2/announcement-schedule: a doubt does not skip the probes', () => {
  const schedule = new AnnouncementSchedule(unlimited)
  update(schedule, 0, one, [eth0], { needsProbe })
  take(schedule, 0, 10)
  doubt(schedule, 10)
  assert.equal(schedule.nextDeadline, PROBE_INTERVAL_MS)
})

test('layer2/announcement-schedule: a requested VIP is announced ahead of its turn, once', () => {
  const schedule = new AnnouncementSchedule(unlimited)
  update(schedule, 0, two, [eth0])
  const requested = one.getByText('10.0.0.9')
  assert.ok(requested)
  const [early] = schedule.expedite(5, requested)
  assert.equal(early?.first, true)
  assert.deepEqual([...schedule.expedite(5, requested)], [])
  assert.deepEqual(ips(take(schedule, 5, 10)), ['10.0.0.8'])
})

test('layer2/announcement-schedule: a VIP that is still being probed is not expedited', () => {
  const schedule = new AnnouncementSchedule(unlimited)
  update(schedule, 0, one, [eth0], { needsProbe })
  const [requested] = one
  assert.ok(requested)
  assert.deepEqual([...schedule.expedite(5, requested)], [])
})

test('layer2/announcement-schedule: a removed VIP is not announced any more', () => {
  const schedule = new AnnouncementSchedule(unlimited)
  update(schedule, 0, one, [eth0])
  take(schedule, 0, 10)
  update(schedule, 1, none, [eth0])
  assert.equal(schedule.nextDeadline, Infinity)
})

test('layer2/announcement-schedule: an update starts only new VIPs', () => {
  const schedule = new AnnouncementSchedule(unlimited)
  update(schedule, 0, one, [eth0])
  take(schedule, 0, 10)
  update(schedule, 400, two, [eth0])
  assert.deepEqual(ips(take(schedule, 400, 10)), ['10.0.0.8'])
})

for (const [when, at, othersMayAnswer, expected] of [
  ['at rest', 9000, false, ['9000 announcement first', '9500 probe', '10100 announcement']],
  ['during the repetitions', 3000, false, ['3290 announcement first', '4390 announcement']],
  [
    'before the last repetition',
    4000,
    false,
    ['4390 announcement first', '4890 probe', '5490 announcement'],
  ],
  ['without other members', 3000, true, ['3000 probe', '3040 probe', '3150 announcement first']],
] as const) {
  test(`layer2/announcement-schedule: an announcement follows a doubt ${when}`, () => {
    const schedule = new AnnouncementSchedule(unlimited, 150_000)
    update(schedule, 0, one, [eth0])
    takeAll(schedule, at)
    doubt(schedule, at, othersMayAnswer)
    assert.deepEqual(
      takeAll(schedule, othersMayAnswer ? at + PROBE_DURATION_MS : 100_000),
      expected,
    )
  })
}

test('layer2/announcement-schedule: the second announcement can come early, and no other one', () => {
  const schedule = new AnnouncementSchedule(unlimited)
  update(schedule, 0, one, [eth0])
  const advanceAt = (now: number) => {
    for (const vip of one) schedule.advanceSecond(now, vip)
    return takeAll(schedule, now)
  }
  assert.deepEqual(advanceAt(0), ['0 announcement first'])
  assert.deepEqual(advanceAt(10), ['10 announcement first'])
  assert.deepEqual(advanceAt(20), [])
  assert.deepEqual(takeAll(schedule, 1e9), [
    '510 probe',
    '1110 announcement',
    '2210 announcement',
    '3310 announcement',
  ])
})

test('layer2/announcement-schedule: a stream of doubts causes one announcement every 1.1 s', () => {
  const schedule = new AnnouncementSchedule(unlimited)
  update(schedule, 0, one, [eth0])
  let count = 0
  for (let now = 0; now < 19.5 * ANNOUNCE_INTERVAL_MS; now += 10) {
    doubt(schedule, now)
    count += take(schedule, now, 10).filter(({ kind }) => kind === 'announcement').length
  }
  assert.equal(count, 20)
})

for (const [what, changes] of [
  ['a new interface', { index: 3, name: 'eth1' }],
  ['an interface with another MAC', { mac: OTHER_MAC }],
] as const) {
  test(`layer2/announcement-schedule: ${what} starts all VIPs`, () => {
    const schedule = new AnnouncementSchedule(unlimited)
    update(schedule, 0, one, [eth0])
    take(schedule, 0, 10)
    update(schedule, 500, one, [{ ...eth0, ...changes }])
    assert.deepEqual(ips(take(schedule, 500, 10)), ['10.0.0.9'])
  })
}

test('layer2/announcement-schedule: first announcements come before repeated ones, up to `limit`', () => {
  const schedule = new AnnouncementSchedule(unlimited)
  update(schedule, 0, one, [eth0])
  take(schedule, 0, 10)
  take(schedule, 500, 10)
  update(schedule, ANNOUNCE_INTERVAL_MS, two, [eth0])
  assert.deepEqual(ips(take(schedule, ANNOUNCE_INTERVAL_MS, 1)), ['10.0.0.8'])
  assert.deepEqual(ips(take(schedule, ANNOUNCE_INTERVAL_MS, 1)), ['10.0.0.9'])
})

test('layer2/announcement-schedule: VIPs are announced only on allowed interfaces that speak their family', () => {
  const vips = new VipTable([
    { ip: '10.0.0.9', interfaces: 'all' },
    { ip: 'fd00::9', interfaces: 'all' },
    { ip: '10.0.0.8', interfaces: ['eth1'] },
    { ip: 'fd00::8', interfaces: ['eth1'] },
  ])
  const schedule = new AnnouncementSchedule(unlimited)
  update(schedule, 0, vips, [{ ...eth0, linkLocal: undefined }])
  assert.deepEqual(ips(take(schedule, 0, 10)), ['10.0.0.9'])
})

test('layer2/announcement-schedule: a new VIP is announced on no interface before it is probed on all', () => {
  const budget = new FrameBudget(5000, () => 1)
  const eth1 = { ...eth0, index: 3, name: 'eth1' }
  for (let i = 0; i < 12; i++) budget.record(0, eth1.index)
  const schedule = new AnnouncementSchedule(budget)
  update(schedule, 0, one, [eth0, eth1], { needsProbe })
  const sent: string[] = []
  for (let at = 0; at < 1500; at = schedule.nextDeadline)
    sent.push(...take(schedule, at, 10).map(({ kind }) => kind))
  assert.deepEqual(sent, ['probe', 'probe', 'probe', 'probe', 'announcement', 'announcement'])
})
