import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { parseFlags } from './flags.ts'
import { explainInvalidOptions, leaveTerminationMessage } from './termination-message.ts'

const folder = mkdtempSync(join(tmpdir(), 'termination-'))
after(() => rmSync(folder, { recursive: true }))

/** Runs a program that fails, and returns its termination message. */
function crash(code: string): string {
  const file = join(folder, 'message')
  writeFileSync(file, '')
  const program = `
    import { explainCrashes } from '${import.meta.resolve('./termination-message.ts')}'
    explainCrashes(${JSON.stringify(file)})
    ${code}`
  assert.equal(spawnSync(process.execPath, ['--input-type=module', '-e', program]).status, 1)
  return readFileSync(file, 'utf8')
}

test('termination message: names a port that a thread cannot open', () => {
  const listenTwice = `import('node:net').then(({ createServer }) => {
    const first = createServer().listen(0, '127.0.0.1', () => createServer().listen(first.address().port, '127.0.0.1'))
  })`
  const message = crash(`
    import { once } from 'node:events'
    import { Worker } from 'node:worker_threads'
    await once(new Worker(${JSON.stringify(listenTwice)}, { eval: true }), 'exit')`)
  assert.match(message, /^port \d+ on 127\.0\.0\.1 is in use\. Stop /)
})

test('termination message: an unknown error, which may quote a secret, stays in the log', () => {
  assert.equal(crash(`throw new Error('hunter2')`), '')
})

test('termination message: names invalid flags without their values', () => {
  const flags = { port: { kind: 'number', description: '' } } as const
  const parsed = parseFlags(flags, ['--key=hunter2', 'hunter2', '--port=a"\nhunter2'], {})
  assert.ok(!parsed.ok)
  const json = `config.json: expected JSON: Unexpected token 'h', "{"key":hunter2}" is not valid`
  assert.equal(
    explainInvalidOptions([...parsed.problems, json]).text,
    'unknown argument --key; unknown argument; --port: expected a number; config.json: expected JSON: Unexpected token',
  )
})

test('termination message: creates no file outside a pod', () => {
  const file = join(folder, 'absent')
  leaveTerminationMessage({ text: 'it fails', remedy: 'repair it' }, file)
  assert.equal(existsSync(file), false)
})
