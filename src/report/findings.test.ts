import assert from 'node:assert/strict'
import { test } from 'node:test'
import { error, keepFailed, listFindings, ok, unknown, warning } from './findings.ts'

test('findings: keepFailed keeps errors and warnings in their order, also those of a list', () => {
  const checks = {
    first: ok('fine'),
    second: [ok('fine'), warning('slow', 'wait a moment')],
    third: undefined,
    fourth: unknown('not read'),
    fifth: error('broken', 'wait a moment'),
  }
  assert.deepEqual(
    listFindings(keepFailed(checks)).map(({ name, text }) => `${name}: ${text}`),
    ['second: slow', 'fifth: broken'],
  )
})
