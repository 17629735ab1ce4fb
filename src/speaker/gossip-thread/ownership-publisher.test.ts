import assert from 'node:assert/strict'
import { test } from 'node:test'
import { addressCandidates, setAllCandidates } from '../../../test/fakes/address-candidates.ts'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { BusyClock, FakeClock, flushPromises } from '../../../test/fakes/clock.ts'
import { MAX_PREPARED, VipOwners } from '../../core/election/vip-owners.ts'
import type { AnnounceMessage, GossipToMain } from '../messages/messages.ts'
import { OwnershipPublisher } from './ownership-publisher.ts'

const IPS = Array.from({ length: 100 }, (_, i) => `10.0.0.${i}`)
const MANY_IPS = Array.from({ length: 1200 }, (_, i) => `10.0.${1 + (i >> 8)}.${i & 255}`)
const ALONE = { usable: new Set(['a']), stable: new Set(['a']) }

/** Advances by 1 ms with each reading, so that all work takes time. */
class SlowClock extends FakeClock {
  #readings = 0

  override now(): number {
    return super.now() + this.#readings++
  }
}

function setUp(clock: FakeClock) {
  const vips = new VipOwners({ self: 'a', seq: 0, member: () => undefined })
  const toMain: GossipToMain[] = []
  const toPacket: AnnounceMessage[] = []
  const publisher = new OwnershipPublisher(vips, {
    clock,
    log: new MemoryLog(),
    unixMs: () => 0,
    toMain: (message) => void toMain.push(message),
    toPacket: (message) => void (message.kind === 'announce' && toPacket.push(message)),
    sendHandover: () => undefined,
    onIdle: () => undefined,
  })
  const publishAddresses = (count: number, all = IPS) => {
    const ips = all.slice(0, count)
    setAllCandidates(
      vips,
      ips.map((ip) => ({ service: `default/${ip}`, ip, nodes: ['a'], interfaces: 'all' })),
    )
    vips.update(ALONE, clock.now())
    publisher.publish()
  }
  const ownerReports = () => toMain.flatMap((message) => (message.kind === 'owners' ? message : []))
  return { vips, publisher, publishAddresses, toMain, toPacket, ownerReports }
}

test('speaker/ownership-publisher: the packet thread gets each change, the main thread few reports', async () => {
  const clock = new SlowClock()
  const { publisher, publishAddresses, toPacket, ownerReports } = setUp(clock)
  for (const i of IPS.keys()) {
    publishAddresses(i + 1)
    publisher.ownersApplied()
    await clock.advance(1)
  }
  assert.equal(toPacket.length, IPS.length)
  await clock.advance(1000)
  const count = ownerReports().length
  assert.ok(count > 1 && count < IPS.length / 2, `${count} reports`)
  const reported = ownerReports().flatMap(({ changes }) => changes.map(({ ip }) => ip))
  assert.deepEqual(reported, IPS)
})

test('speaker/ownership-publisher: the next report waits until the last one was applied', async () => {
  const clock = new FakeClock()
  const { publisher, publishAddresses, ownerReports } = setUp(clock)
  publishAddresses(1)
  await clock.advance(0)
  publishAddresses(2)
  await clock.advance(10_000)
  assert.equal(ownerReports().length, 1)
  publisher.ownersApplied()
  await flushPromises()
  await clock.advance(30_000)
  assert.deepEqual(
    ownerReports().map(({ changes }) => changes.map(({ ip }) => ip)),
    [[IPS[0]], [IPS[1]]],
  )
})

test('speaker/ownership-publisher: one report has the owners of many addresses, also if they change meanwhile', async () => {
  const clock = new FakeClock()
  const { vips, publisher, publishAddresses, ownerReports } = setUp(clock)
  publishAddresses(MANY_IPS.length, MANY_IPS)
  const takeOwnerChanges = vips.reports.takeOwnerChanges.bind(vips.reports)
  let turns = 0
  vips.reports.takeOwnerChanges = (limit) => {
    const changes = takeOwnerChanges(limit)
    if (++turns === 1) publishAddresses(MANY_IPS.length - 1, MANY_IPS)
    return changes
  }
  for (let i = 0; i < 5; i++) await clock.advance(1)
  assert.equal(turns, 3)
  const [first] = ownerReports()
  assert.equal(first?.changes.length, MANY_IPS.length - 1)
  publisher.ownersApplied()
  await flushPromises()
  await clock.advance(30_000)
  assert.equal(ownerReports().length, 1)
})

test('speaker/ownership-publisher: scheduled publishes are merged', async () => {
  const clock = new SlowClock()
  const { vips, publisher, publishAddresses } = setUp(clock)
  publishAddresses(IPS.length)
  let publishes = 0
  const takeEffects = vips.takeEffects.bind(vips)
  vips.takeEffects = () => (publishes++, takeEffects())
  for (const ip of IPS) {
    vips.onAnnounced([ip], clock.now())
    publisher.schedule()
  }
  await clock.advance(1000)
  assert.ok(publishes > 0 && publishes < 5, `${publishes} times`)
})

test('speaker/ownership-publisher: reports that an address does not exist any more', async () => {
  const clock = new FakeClock()
  const { publisher, publishAddresses, ownerReports } = setUp(clock)
  publishAddresses(2)
  await clock.advance(0)
  publisher.ownersApplied()
  await flushPromises()
  publishAddresses(1)
  await clock.advance(30_000)
  assert.deepEqual(ownerReports().at(-1)?.changes, [{ ip: IPS[1], owners: [] }])
})

test('speaker/ownership-publisher: only a long first election is published in the next turn, unless the speaker has left', async () => {
  const clock = new FakeClock()
  const published: string[] = []
  const publish = (publisher: OwnershipPublisher, name: string, ms: number) =>
    publisher.publishElection(clock.now() - ms, () => published.push(name))
  const [small, large, leaving] = [setUp(clock), setUp(clock), setUp(clock)]
  publish(small.publisher, 'short', 0)
  publish(small.publisher, 'failover', 100)
  publish(large.publisher, 'long', 100)
  publish(leaving.publisher, 'late', 100)
  leaving.publisher.close()
  assert.deepEqual(published, ['short', 'failover'])
  await clock.advance(1000)
  assert.deepEqual(published, ['short', 'failover', 'long'])
})

test('speaker/ownership-publisher: describes all owners in slices, without an address that goes meanwhile', async () => {
  const clock = new BusyClock()
  const { publisher, publishAddresses, toMain } = setUp(clock)
  const answers = () =>
    toMain.flatMap((it) => (it.kind === 'currentOwners' ? it.owners.length : []))
  publishAddresses(5)
  for (let i = 0; i < 3; i++) publisher.describeAll()
  assert.deepEqual(answers(), [])
  publishAddresses(4)
  await clock.advance(1000)
  assert.deepEqual(answers(), [4, 4])
})

test('speaker/ownership-publisher: reports no owner between the parts of the first election', async () => {
  const clock = new FakeClock()
  const { vips, publisher, ownerReports } = setUp(clock)
  const ips = Array.from({ length: 4 * MAX_PREPARED }, (_, i) => `10.1.${i >> 8}.${i & 255}`)
  // The first address is gone for one part, which marks it for a report.
  for (const present of [ips, ips.slice(1), ips]) {
    setAllCandidates(vips, addressCandidates(present, ['a']))
    assert.ok(vips.prepare(ALONE, 0))
  }
  publisher.publish()
  await clock.advance(1000)
  assert.deepEqual(ownerReports(), [])
  vips.update(ALONE, 0)
  publisher.publish()
  await clock.advance(1000)
  assert.deepEqual(
    ownerReports().map(({ changes }) => changes.length),
    [ips.length],
  )
})
