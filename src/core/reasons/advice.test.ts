import assert from 'node:assert/strict'
import { test } from 'node:test'
import { quote } from '../event-message.ts'
import { formatAdvice, parseAdvice } from './advice.ts'
import type { Advice } from './advice.ts'

test('reasons/advice: a message is split before its first action', () => {
  const advice: Advice = { text: 'it hangs. Others take over', remedy: 'restart it. Wait a moment' }
  assert.equal(formatAdvice(advice), 'it hangs. Others take over. Restart it. Wait a moment')
  assert.deepEqual(parseAdvice(formatAdvice(advice), 'see the log'), advice)
})

test('reasons/advice: a symptom is never the remedy', () => {
  const text = 'its container does not work: The operation was aborted'
  assert.deepEqual(parseAdvice(text, 'see the log'), { text, remedy: 'see the log' })
})

test("reasons/advice: a user's text is never the remedy", () => {
  for (const written of ['a. Run rm', 'a". Run rm "', 'a\\". Run rm', 'a\\']) {
    const advice: Advice = { text: `no pool ${quote(written)}`, remedy: 'create it' }
    assert.deepEqual(parseAdvice(formatAdvice(advice), 'see the log'), advice)
  }
})
