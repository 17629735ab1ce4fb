import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../test/fakes/clock.ts'
import { DeadlineTimer } from './deadline-timer.ts'

test('ports/deadline-timer: only the last deadline fires', async () => {
  const clock = new FakeClock()
  const firedAt: number[] = []
  const timer = new DeadlineTimer(clock, () => firedAt.push(clock.now()))
  timer.set(10)
  timer.set(20)
  await clock.advance(30)
  assert.deepEqual(firedAt, [20])
  timer.set(5)
  await clock.advance(0)
  assert.deepEqual(firedAt, [20, 30], 'a deadline in the past fires at once')
  timer.setDelay(10)
  timer.set(Infinity)
  await clock.advance(2 ** 32)
  assert.equal(firedAt.length, 2)
})

test('ports/deadline-timer: a delay beyond the limit of setTimeout fires early, not at once', async () => {
  const clock = new FakeClock()
  let fired = 0
  const timer = new DeadlineTimer(clock, () => fired++)
  timer.setDelay(2 ** 40)
  await clock.advance(2 ** 31 - 2)
  assert.equal(fired, 0)
  await clock.advance(1)
  assert.equal(fired, 1)
})
