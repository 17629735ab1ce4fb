import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock, flushPromises } from '../../test/fakes/clock.ts'
import { Throttle } from './throttle.ts'

test('speaker/throttle: runs at once, then merges the triggers during the pause into one run', async () => {
  const clock = new FakeClock()
  const runs: number[] = []
  let done = Promise.withResolvers<void>()
  const throttle = new Throttle(clock, 3, () => {
    runs.push(clock.now())
    return done.promise
  })
  throttle.trigger()
  assert.deepEqual(runs, [0])
  throttle.trigger()
  await clock.advance(10)
  assert.deepEqual(runs, [0], 'the work is not done')
  const first = done
  done = Promise.withResolvers()
  first.resolve()
  await flushPromises()
  for (let i = 0; i < 29; i++) {
    throttle.trigger()
    await clock.advance(1)
  }
  assert.deepEqual(runs, [0], 'the pause is three times the duration of 10 ms')
  await clock.advance(100)
  assert.deepEqual(runs, [0, 40])
})

test('speaker/throttle: no pause after work that takes no time, no run after close', async () => {
  const clock = new FakeClock()
  let runs = 0
  const quick = new Throttle(clock, 3, () => void runs++)
  for (let i = 0; i < 5; i++) quick.trigger()
  assert.equal(runs, 5)

  const done = Promise.withResolvers<void>()
  const slow = new Throttle(clock, 3, () => (runs++, done.promise))
  slow.trigger()
  slow.trigger()
  await clock.advance(10)
  done.resolve()
  await flushPromises()
  slow.close()
  await clock.advance(1000)
  assert.equal(runs, 6)
})
