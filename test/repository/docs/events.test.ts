/** docs/reference/events.md explains all events that the programs record. */
import assert from 'node:assert/strict'
import { globSync } from 'node:fs'
import { test } from 'node:test'
import { ROOT, readPage } from './pages.ts'

const EVENT =
  /type: '(?:Normal|Warning)',\s+reason: '(\w+)'|'(?:Normal|Warning)',\s+'(\w+)'|(?:this|draft)\.fail\('([A-Z]\w+)'/g

test('docs/events: the reference explains each event (if not, add it to src/core/reasons/event-remedies.ts)', () => {
  const files = globSync('src/**/*.ts', { cwd: ROOT }).filter((file) => !file.endsWith('.test.ts'))
  const reasons = files
    .flatMap((file) => [...readPage(file).matchAll(EVENT)])
    .map(([, a, b, c]) => a ?? b ?? c ?? '')
  assert.ok(reasons.includes('AllocationFailed') && reasons.includes('notAnnounced'))
  const reference = readPage('docs/reference/events.md')
  assert.deepEqual(
    reasons.filter((reason) => !reference.includes(`| \`${reason}\` |`)),
    [],
  )
})
