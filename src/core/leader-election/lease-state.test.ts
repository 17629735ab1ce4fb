import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { LeaseState, LONG_LEASE, SHORT_LEASE } from './lease-state.ts'
import type { LeaseSpec } from './lease-state.ts'

const { durationMs, renewDeadlineMs, retryPeriodMs, renewIntervalMs } = SHORT_LEASE
const PAST = '1970-01-01T00:00:00.000000Z'
const FUTURE = '2970-01-01T00:00:00.000000Z'
const held = (by: string, renewTime = PAST): LeaseSpec => ({
  holderIdentity: by,
  leaseDurationSeconds: durationMs / 1000,
  renewTime,
})

for (const [what, spec, waitedMs, expected] of [
  ['a missing Lease', undefined, 0, true],
  ['a released Lease', held(''), 0, true],
  ['its own Lease, after a lost response', held('a'), 0, true],
  ['a new Lease of another holder whose renewTime is in the past', held('b'), 0, false],
  ['a Lease of another holder before its duration has passed', held('b'), durationMs - 1, false],
  [
    'an expired Lease of another holder whose renewTime is in the future',
    held('b', FUTURE),
    durationMs,
    true,
  ],
  [
    'a Lease of another holder with a longer duration',
    { ...held('b'), leaseDurationSeconds: 15 },
    14_999,
    false,
  ],
] as const) {
  test(`lease-state: ${expected ? 'can' : 'cannot'} acquire ${what}`, () => {
    const state = new LeaseState('a')
    state.observe(spec, 100)
    assert.equal(state.canAcquire(100 + waitedMs), expected)
  })
}

test('lease-state: a Lease expires after its duration without a change, whatever its times are', () => {
  const state = new LeaseState('a')
  state.observe(held('b'), 0)
  state.observe(held('b'), 3000)
  assert.equal(state.canAcquire(durationMs), true)
  state.observe(held('b', FUTURE), 3900)
  assert.equal(state.canAcquire(durationMs), false)
  assert.equal(state.canAcquire(3900 + durationMs), true)
})

test('lease-state: a deleted Lease expires like an unchanged one', () => {
  const state = new LeaseState('a')
  state.observe(held('b'), 0)
  state.observe(undefined, 1000)
  assert.equal(state.canAcquire(durationMs - 1), false)
  assert.equal(state.canAcquire(durationMs), true)
})

test('lease-state: holds the Lease until the deadline, counted from the start of the renewal', () => {
  const state = new LeaseState('a')
  assert.equal(state.isHeld(0), false)
  state.acquired(1000, 1010)
  assert.equal(state.waitMs(1100), renewIntervalMs - 100)
  assert.equal(state.isHeld(1000 + renewDeadlineMs - 1), true)
  assert.equal(state.isHeld(1000 + renewDeadlineMs), false)
  state.acquired(2000, 2010)
  state.lost(2001)
  assert.equal(state.isHeld(2001), false)
})

test('lease-state: leaseTransitions counts new holders, not renewals or releases', () => {
  const state = new LeaseState('a')
  state.observe({ ...held('b'), leaseTransitions: 3, acquireTime: PAST }, 0)
  const spec = state.acquireSpec(5, 't1')
  assert.deepEqual(spec, {
    holderIdentity: 'a',
    leaseDurationSeconds: durationMs / 1000,
    acquireTime: 't1',
    renewTime: 't1',
    leaseTransitions: 4,
  })
  state.observe(spec, 10)
  assert.deepEqual(state.acquireSpec(20, 't2'), { ...spec, renewTime: 't2' })
  const { holderIdentity, leaseTransitions } = state.releaseSpec('t3')
  assert.deepEqual([holderIdentity, leaseTransitions], ['', 4])
})

test('lease-state: reads the Lease again when it expires', () => {
  const state = new LeaseState('a')
  state.observe(held('b'), 0)
  assert.equal(state.waitMs(10), retryPeriodMs)
  assert.equal(state.waitMs(durationMs - 10), 10)
})

/** Acquires or renews at `at` with a response after `tookMs`. Returns the written duration in seconds. */
function renew(state: LeaseState, at: number, tookMs = 10): number | null | undefined {
  const spec = state.acquireSpec(at, `${at}`)
  state.observe(spec, at + tookMs)
  state.acquired(at, at + tookMs)
  return spec.leaseDurationSeconds
}
const [short, long] = [SHORT_LEASE.durationMs / 1000, LONG_LEASE.durationMs / 1000]

test('lease-state: a late renewal makes the next ones write a longer duration, until renewals are in time', () => {
  const state = new LeaseState('a')
  // The third write is 1.6 s late, the fourth 0.7 s: too little to start the long Lease, enough to keep it.
  const times = [0, 1000, 3600, 5300]
  for (let at = 7300; at < 65_310; at += LONG_LEASE.renewIntervalMs) times.push(at)
  const durations = times.map((at) => renew(state, at))
  assert.deepEqual(durations.slice(0, 4), [short, short, short, long])
  assert.deepEqual(durations.slice(4, -1), durations.slice(4, -1).fill(long))
  assert.equal(durations.at(-1), long)
  assert.equal(renew(state, 67_300), short)
})

test('lease-state: a late response is a late renewal, also of the first write', () => {
  const state = new LeaseState('a')
  renew(state, 0, 1600)
  assert.equal(renew(state, 1700), long)
  assert.equal(state.waitMs(1700), LONG_LEASE.renewIntervalMs)
  assert.equal(state.remainingMs(1700), LONG_LEASE.renewDeadlineMs)
})

test('lease-state: uses the long Lease after a missed deadline, not after a release', () => {
  const [late, stopped] = [new LeaseState('a'), new LeaseState('b')]
  for (const it of [late, stopped]) renew(it, 0)
  late.lost(renewDeadlineMs)
  stopped.lost(renewDeadlineMs - 1)
  assert.deepEqual(
    [late, stopped].map((it) => renew(it, 10_000)),
    [long, short],
  )
})

test('lease-state: uses the long Lease after a holder that used it', () => {
  const state = new LeaseState('a')
  state.observe({ ...held('b'), leaseDurationSeconds: long }, 0)
  assert.equal(renew(state, LONG_LEASE.durationMs), long)
})

test('lease-state: a shorter duration applies from the write on, even without a response', () => {
  const state = new LeaseState('a')
  state.observe({ ...held('b'), leaseDurationSeconds: long }, 0)
  const began = LONG_LEASE.durationMs
  for (let at: number = began; at < began + 60_000; at += LONG_LEASE.renewIntervalMs)
    renew(state, at)
  assert.equal(
    state.remainingMs(began + 60_000),
    LONG_LEASE.renewDeadlineMs - LONG_LEASE.renewIntervalMs,
  )
  state.acquireSpec(began + 60_000, 'response lost')
  assert.equal(state.remainingMs(began + 60_000), renewDeadlineMs)
})

/**
 * Simulates two replicas with different clocks and an API server with optimistic concurrency. Requests and
 * responses are slow or get lost.
 */
test('lease-state: two replicas never hold the Lease at the same time', async () => {
  // Mostly small delays: the long Lease ends only after a minute without a late renewal.
  const ms = (max: number, usualMax: number) =>
    fc.oneof({ weight: 20, arbitrary: fc.nat(usualMax) }, { weight: 1, arbitrary: fc.nat(max) })
  const step = fc.record({
    who: fc.nat(1),
    after: ms(15_000, 1500),
    result: fc.constantFrom('ok', 'ok', 'ok', 'lost-before', 'lost-after'),
    takes: ms(14_000, 500),
  })
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 200 }), fc.nat(1e6), (steps, skew) => {
      const members = [new LeaseState('a'), new LeaseState('b')] as const
      const server = { spec: {} as LeaseSpec, version: 0 }
      let now = 0
      // Each request reads at its start, and writes after half of its time.
      const events: { at: number; run: () => void }[] = []
      const busy = [false, false]
      const local = (who: number) => now + (who === 0 ? 0 : skew)
      const check = () => {
        const leaders = members.filter((it, who) => it.isHeld(local(who)))
        assert.ok(leaders.length < 2, `two leaders at ${now}`)
      }
      const advance = (ms: number) => {
        const end = now + ms
        for (;;) {
          const [next] = events.sort((x, y) => x.at - y.at)
          if (!next || next.at > end) break
          events.shift()
          now = Math.max(now, next.at)
          next.run()
          check()
        }
        now = end
        check()
      }
      for (const { who, after, result, takes } of steps) {
        advance(after)
        const member = members[who as 0 | 1]
        if (busy[who]) continue
        const startedAt = local(who)
        const { spec, version } = server
        member.observe(spec, startedAt)
        if (!member.canAcquire(startedAt)) {
          member.lost(startedAt)
          continue
        }
        const newSpec = member.acquireSpec(startedAt, `${now}`)
        busy[who] = true
        let written = false
        const write = () => {
          if (result === 'lost-before' || server.version !== version) return
          Object.assign(server, { spec: newSpec, version: version + 1 })
          written = true
        }
        const respond = () => {
          busy[who] = false
          if (written && result === 'ok') member.acquired(startedAt, local(who))
        }
        events.push({ at: now + takes / 2, run: write }, { at: now + takes, run: respond })
      }
      advance(60_000)
    }),
    { numRuns: 300 },
  )
})
