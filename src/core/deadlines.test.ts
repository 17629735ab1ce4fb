import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { Deadlines } from './deadlines.ts'

test('deadlines: the due keys and the next deadline are those of a plain map', async () => {
  const key = fc.constantFrom('a', 'b', 'c', 'd')
  const time = fc.integer({ min: 0, max: 20 })
  const steps = fc.array(
    fc.oneof(
      fc.record({ key, at: fc.option(time, { nil: Infinity }) }),
      time.map((now) => ({ now })),
    ),
  )
  await fc.assert(
    fc.property(steps, (steps) => {
      const deadlines = new Deadlines()
      const expected = new Map<string, number>()
      for (const step of steps) {
        if ('now' in step) {
          const due = [...expected].filter(([, at]) => at <= step.now).map(([it]) => it)
          for (const it of due) expected.delete(it)
          assert.deepEqual([...deadlines.takeDue(step.now)].sort(), due.sort())
        } else {
          deadlines.set(step.key, step.at)
          if (step.at === Infinity) expected.delete(step.key)
          else expected.set(step.key, step.at)
        }
        assert.equal(deadlines.nextDeadline, Math.min(...expected.values()))
        for (const it of ['a', 'b']) assert.equal(deadlines.has(it), expected.has(it))
      }
    }),
  )
})
