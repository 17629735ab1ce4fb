/**
 * Two BFD sessions on a simulated link with loss, delays and process pauses, by seeds. A session may go down only
 * after silence for the whole detection time, and must go down soon after it.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formerBfd, toBfdSettings } from '../../../src/core/bfd/bfd-settings.ts'
import { BfdLink } from './bfd-link.ts'
import type { BfdProfile } from './bfd-link.ts'
import { seeded } from './seeded.ts'

const FAST: BfdProfile = { transmitInterval: 50, receiveInterval: 50 }
const SLACK_MS = 10

test('sim/bfd: the loss of a peer concerns all BGP sessions established before the cut', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const link = new BfdLink(seed, [FAST, FAST])
    link.comeUp()
    link.run(1000 + seed)
    const cutAt = link.now
    link.isCut = true
    link.run(1000)
    for (const { downs } of link.hosts) assert.ok((downs[0]?.confirmedUntil ?? 0) >= cutAt)
  }
})

test('sim/bfd: slow until up, then at the negotiated interval with jitter', () => {
  const link = new BfdLink(1, [FAST, { transmitInterval: 100, receiveInterval: 200 }])
  link.comeUp()
  for (const { packet } of link.hosts.flatMap(({ sent }) => sent)) {
    if (packet.state !== 'up') assert.equal(packet.transmitMs, 1000)
  }
  link.run(1000)
  for (const [index, intervalMs] of [
    [0, 200],
    [1, 100],
  ] as const) {
    const from = link.hosts[index].sent.length
    link.run(20_000)
    const times = link.hosts[index].sent.slice(from).map(({ at }) => at)
    const gaps = times.slice(1).map((at, i) => at - (times[i] ?? 0))
    assert.ok(Math.max(...gaps) <= intervalMs + 1, `${Math.max(...gaps)}`)
    assert.ok(Math.min(...gaps) >= intervalMs * 0.75)
    assert.ok(Math.max(...gaps) - Math.min(...gaps) > intervalMs * 0.2, 'no jitter')
    const { packet } = link.hosts[index].sent.at(-1) ?? assert.fail()
    assert.equal(packet.isPoll, false, 'the poll never ends')
  }
})

for (const [name, faults, pauseMs] of [
  ['1 % loss', { loss: 0.01 }, 0],
  ['30 % loss, delays of up to 40 ms', { loss: 0.3, maxDelayMs: 40 }, 0],
  ['pauses', {}, 400],
] as const) {
  test(`sim/bfd: goes down only after silence for the detection time: ${name}`, () => {
    for (let seed = 1; seed <= 5; seed++) {
      const link = new BfdLink(seed, [FAST, FAST], faults)
      const random = seeded(seed)
      link.run(120_000, () => {
        for (const host of link.hosts) {
          if (pauseMs > 0 && random() < 1 / 5000) host.pausedUntil = link.now + random() * pauseMs
        }
      })
      const downs = link.hosts.flatMap((host) => host.downs)
      for (const { error, silenceMs } of downs) {
        if (!error.includes('no packet')) continue
        assert.ok(silenceMs >= 150, `seed ${seed}: a false alarm after ${silenceMs} ms`)
      }
      link.comeUp()
      if (name === '1 % loss') assert.equal(downs.length, 0, `seed ${seed}`)
      else assert.ok(downs.length > 0, 'the faults are too small for this test')
    }
  })
}

test('sim/bfd: both sides notice a cut link within the detection time', () => {
  for (let seed = 1; seed <= 50; seed++) {
    const link = new BfdLink(seed, [{}, FAST])
    link.comeUp()
    link.run(2000 + seed * 7)
    link.isCut = true
    link.run(900 + SLACK_MS)
    for (const { downs, session } of link.hosts) {
      assert.equal(session.status.isUp, false, `seed ${seed}`)
      assert.match(downs[0]?.error ?? '', /no packet from the peer for 900 ms/)
      assert.equal(downs[0]?.isFailure, true)
    }
    link.isCut = false
    link.comeUp()
  }
})

test('sim/bfd: new settings apply without an interruption', () => {
  const link = new BfdLink(3, [FAST, FAST], { loss: 0.05 })
  const [first] = link.hosts
  link.comeUp()
  for (const ms of [1000, 60, 400, 50]) {
    const settings = toBfdSettings({ transmitInterval: ms, receiveInterval: ms }, false)
    link.act(first, (session) => session.setSettings(settings, link.now))
    link.run(10_000)
    assert.equal(first.sent.at(-1)?.packet.transmitMs, ms)
  }
  assert.deepEqual(
    link.hosts.map(({ downs }) => downs),
    [[], []],
  )
})

test('sim/bfd: the next speaker continues the session of a replaced one', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const link = new BfdLink(seed, [FAST, {}])
    link.comeUp()
    link.run(1000)
    const [first, peer] = link.hosts
    link.act(first, (session) => session.prepareReplacement(link.now))
    link.run(10)
    assert.equal(first.session.isPolling, false)
    link.replaceFirst(toBfdSettings(FAST, false), 60_000)
    link.run(1000)
    assert.ok(link.areUp, `seed ${seed}`)
    assert.deepEqual(peer.downs, [], `seed ${seed}`)
    // The peer notices failures as fast as before.
    link.isCut = true
    link.run(900 + SLACK_MS)
    assert.equal(peer.downs.length, 1, `seed ${seed}`)
  }
})

test('sim/bfd: a session without a profile goes on until it is stopped, and never starts', () => {
  for (const isReplaced of [true, false]) {
    const link = new BfdLink(7, [FAST, FAST])
    link.comeUp()
    const [old, { downs }] = link.hosts
    if (isReplaced) {
      link.act(old, (session) => session.prepareReplacement(link.now))
      link.run(100)
      link.replaceFirst(formerBfd(false), 60_000)
    } else link.act(old, (session) => session.setSettings(formerBfd(false), link.now))
    link.run(300_000)
    const [first] = link.hosts
    assert.equal(first.session.hasEnded, false)
    assert.equal(downs.length, 0)
    link.act(first, (session) => session.stop(link.now))
    link.run(100)
    assert.deepEqual(
      downs.map(({ isFailure }) => isFailure),
      [false],
    )

    link.replaceFirst(formerBfd(false), 0)
    link.run(10_000)
    const [next] = link.hosts
    assert.equal(next.session.hasEnded, true)
    assert.deepEqual(next.sent, [])
  }
})

test('sim/bfd: a session that gets its profile back notices a link that was cut before', () => {
  const link = new BfdLink(8, [FAST, FAST])
  const [first] = link.hosts
  link.comeUp()
  link.run(1000)
  link.act(first, (session) => session.setSettings(formerBfd(false), link.now))
  link.run(5000)
  link.isCut = true
  link.run(5000)
  assert.equal(first.session.status.isUp, true)
  link.act(first, (session) => session.setSettings(toBfdSettings(FAST, false), link.now))
  link.run(5000)
  assert.equal(first.session.status.isUp, false)
})

test('sim/bfd: the speaker after a crash starts a new session', () => {
  const link = new BfdLink(5, [FAST, {}])
  link.comeUp()
  link.replaceFirst(toBfdSettings(FAST, false), 2000)
  assert.equal(link.hosts[1].downs.length, 1)
  link.comeUp()
})

test('sim/bfd: a planned stop is no failure; a passive session waits for the peer', () => {
  const link = new BfdLink(4, [FAST, { ...FAST, passiveMode: true }])
  const [first, second] = link.hosts
  assert.equal(second.sent.length, 0)
  link.comeUp()
  link.act(first, (session) => session.stop(link.now))
  link.run(100)
  assert.equal(second.downs[0]?.isFailure, false)
  assert.equal(first.session.nextDeadline, Infinity)
  const passive = new BfdLink(5, [{ passiveMode: true }, { passiveMode: true }])
  passive.run(20_000)
  assert.deepEqual(
    passive.hosts.map(({ sent }) => sent.length),
    [0, 0],
  )
})

test('sim/bfd: a planned stop is no failure either if the first packets are lost, and ends also without an answer', () => {
  for (const [lossMs, isFailure] of [
    [500, false],
    [2000, true],
  ] as const) {
    const link = new BfdLink(9, [{}, {}])
    const [first, second] = link.hosts
    link.comeUp()
    link.run(1000)
    link.isCut = true
    link.act(first, (session) => session.stop(link.now, true))
    assert.equal(first.session.hasEnded, false)
    link.run(lossMs)
    link.isCut = false
    link.run(500)
    assert.equal(second.downs[0]?.isFailure, isFailure)
    assert.equal(first.session.hasEnded, true)
    assert.equal(first.session.nextDeadline, Infinity)
  }
})

test('sim/bfd: says why the session does not come up', () => {
  const link = new BfdLink(6, [FAST, FAST])
  const [first] = link.hosts
  link.isCut = true
  link.act(first, (session) => session.expectPeer(link.now))
  assert.equal(first.session.status.problem, undefined)
  link.run(11_000)
  assert.match(first.session.status.problem ?? '', /is BFD configured there/)
  link.isCut = false
  link.comeUp()
  assert.deepEqual(first.session.status, { isUp: true })
})
