import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { startTool } from './run-tool.ts'

test('connection-filter/run-tool: ends a tool that hangs', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const child = await startTool('cat', [])
  t.after(() => child.kill())
  t.mock.timers.tick(59_000)
  assert.equal(child.killed, false)
  t.mock.timers.tick(1000)
  assert.equal(child.killed, true)
  assert.deepEqual(await once(child, 'close'), [null, 'SIGKILL'])
})
