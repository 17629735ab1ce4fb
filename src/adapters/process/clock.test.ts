import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from './clock.ts'

test('process/clock: a timer that is overdue fires, and Node.js prints no warning', async (t) => {
  const emitWarning = t.mock.method(process, 'emitWarning', () => undefined)
  await new Promise<void>((resolve) => systemClock.after(-5000, resolve))
  assert.equal(emitWarning.mock.callCount(), 0)
})
