import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'node:test'

test(
  'log: the program can end while no process reads its output',
  { timeout: 30_000 },
  async (t) => {
    const script = `import { createLog } from '${import.meta.resolve('./log.ts')}'
    const log = createLog('info', 'speaker')
    for (let i = 0; i < 20_000; i++) log.info('started', { i })
    process.exit(3)`
    const child = spawn(process.execPath, ['--input-type=module', '-e', script])
    t.after(() => child.kill('SIGKILL'))
    assert.deepEqual(await once(child, 'exit'), [3, null])
  },
)
