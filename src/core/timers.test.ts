import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { Deadline, Timers } from './timers.ts'

test('timers: fire by deadline, then in the order they were set, including those set in the past', () => {
  const timers = new Timers()
  const fired: string[] = []
  const record = (name: string) => (now: number) => fired.push(`${name}@${now}`)
  timers.set(5, record('b'))
  timers.set(5, record('c'))
  timers.set(3, (now) => {
    record('a')(now)
    timers.set(1, record('late'))
  })
  timers.set(9, record('d'))
  assert.equal(timers.nextDeadline, 3)
  timers.run(7)
  assert.deepEqual(fired, ['a@7', 'late@7', 'b@7', 'c@7'])
  assert.deepEqual([timers.nextDeadline, timers.size], [9, 1])
})

test('timers: clear removes all; cancelling a removed timer does nothing', () => {
  const timers = new Timers()
  const cancel = timers.set(1, () => assert.fail('was cleared'))
  timers.clear()
  timers.set(2, () => undefined)
  cancel()
  cancel()
  assert.deepEqual([timers.nextDeadline, timers.size], [2, 1])
})

test('timers: a deadline fires once, at the time set last', () => {
  const timers = new Timers()
  const fired: number[] = []
  const deadline = new Deadline(timers, (now) => fired.push(now))
  deadline.set(1)
  deadline.set(3)
  timers.run(2)
  assert.deepEqual([fired, deadline.isSet, timers.size], [[], true, 1])
  timers.run(3)
  assert.deepEqual([fired, deadline.isSet, timers.size], [[3], false, 0])
  deadline.set(4)
  deadline.cancel()
  assert.deepEqual([deadline.isSet, timers.size], [false, 0])
})

/** Reference implementation: a sorted list. */
class Model {
  #pending: { at: number; id: number }[] = []
  set(at: number, id: number) {
    this.#pending.push({ at, id })
    this.#pending.sort((a, b) => a.at - b.at || a.id - b.id)
  }
  cancel(id: number) {
    this.#pending = this.#pending.filter((timer) => timer.id !== id)
  }
  run(now: number): number[] {
    const due = this.#pending.filter(({ at }) => at <= now)
    this.#pending = this.#pending.filter(({ at }) => at > now)
    return due.map(({ id }) => id)
  }
  next = (): number => this.#pending[0]?.at ?? Infinity
  size = (): number => this.#pending.length
}

test('timers: behave like a sorted list for any sequence of set, cancel and run', async () => {
  const step = fc.oneof(
    { weight: 4, arbitrary: fc.record({ set: fc.integer({ min: 0, max: 50 }) }) },
    { weight: 3, arbitrary: fc.record({ cancel: fc.nat(100) }) },
    { weight: 1, arbitrary: fc.record({ run: fc.integer({ min: 0, max: 50 }) }) },
  )
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
      const timers = new Timers()
      const model = new Model()
      const cancels: (() => void)[] = []
      let fired: number[] = []
      for (const step of steps) {
        if ('set' in step) {
          const id = cancels.length
          cancels.push(timers.set(step.set, () => fired.push(id)))
          model.set(step.set, id)
        } else if ('cancel' in step) {
          cancels[step.cancel]?.()
          model.cancel(step.cancel)
        } else {
          fired = []
          timers.run(step.run)
          assert.deepEqual(fired, model.run(step.run))
        }
        assert.deepEqual([timers.nextDeadline, timers.size], [model.next(), model.size()])
      }
    }),
  )
})
