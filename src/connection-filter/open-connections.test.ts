/** With a script in place of `conntrack`. test/kernel/netns/connection-forwarding.test.ts counts real connections. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { ip } from '../../test/fakes/services.ts'
import { countOpenConnections } from './open-connections.ts'

const LINE = 'tcp 6 431999 ESTABLISHED src=10.0.0.9 dst=10.0.0.1 sport=1 dport=80'

test('connection-filter/open-connections: a failure of conntrack is no count', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'conntrack-'))
  t.after(() => rmSync(directory, { recursive: true }))
  const count = (end: string) => {
    const script = `#!/bin/sh\necho '${LINE}'\n${end}\n`
    writeFileSync(join(directory, 'conntrack'), script, { mode: 0o755 })
    const path = process.env['PATH']
    process.env['PATH'] = directory
    const result = countOpenConnections([ip('10.0.0.1')])
    process.env['PATH'] = path
    return result
  }
  assert.equal(await count('exit 0'), 1)
  await assert.rejects(count('exit 1'), /ended with 1/)
  await assert.rejects(count('kill -KILL $$'), /ended with SIGKILL/)
})
