import assert from 'node:assert/strict'
import { test } from 'node:test'
import { healthy, view } from '../../../test/fakes/snapshot.ts'
import { explain } from './explain.ts'

function explainWith(hasDeadline: boolean | null): string | undefined {
  const views = { w1: view('w1', { hasDeadline: true }), w2: view('w2', { hasDeadline }) }
  return explain(healthy({ views }), 'web').checks.find(({ name }) => name === 'moved connections')
    ?.text
}

test('report/explain: names a node whose moved connections have no deadline', () => {
  assert.match(explainWith(false) ?? '', /^no deadline on w2: they hang .*flowtable/)
  assert.equal(explainWith(true), undefined)
  assert.equal(explainWith(null), undefined)
})
