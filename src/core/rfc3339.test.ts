import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { formatTime, parseTime } from './rfc3339.ts'

test('core/rfc3339: whole seconds survive formatting and parsing', async () => {
  const seconds = fc.integer({ min: 0, max: 7_258_118_400 })
  await fc.assert(
    fc.property(seconds, (second) => {
      assert.equal(parseTime(formatTime(second * 1000 + 999)), second * 1000)
    }),
  )
  assert.equal(formatTime(1_767_323_045_000), '2026-01-02T03:04:05Z')
})

test('core/rfc3339: microseconds of events are truncated; other texts are not times', () => {
  assert.equal(parseTime('1970-01-01T00:00:01.234567Z'), 1234)
  for (const text of ['', 'never', '2026-01-02', undefined])
    assert.equal(parseTime(text), undefined)
})
