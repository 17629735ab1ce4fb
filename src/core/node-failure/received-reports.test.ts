import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ReceivedReports } from './received-reports.ts'

test('received-reports: a lower sequence is late at first, and then from a speaker with another date', () => {
  const reports = new ReceivedReports()
  const counts = (sequence: number, now: number) => {
    const nodes = [{ node: 'w3', cause: 'nodeGone' as const, silentMs: 600 }]
    reports.apiAnswered(now)
    reports.set('w2', { sequence, aliveSpeakers: 2, allSpeakers: 3, nodes }, now)
    return reports.of('w3', now).length > 0
  }
  assert.equal(counts(1000, 0), true)
  assert.equal(counts(999, 10_000), false)
  // Each list has that report again.
  assert.equal(counts(999, 600_000), false)
  assert.equal(counts(5, 700_000), true)
  assert.equal(counts(5, 1_400_000), false)
})
