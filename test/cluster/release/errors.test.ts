/** Wrong arguments of `make release`: one sentence, before anything is built. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { cosignBinary } from '../../../tools/host/cosign.ts'
import { must, run } from '../../../tools/host/processes.ts'
import { MAKE, cloneRepository } from './published.ts'

const repository = mkdtempSync(join(tmpdir(), 'bellwether-clone-'))
cloneRepository(repository)
after(() => rmSync(repository, { recursive: true }))

test('release/errors: one sentence says what is missing', async () => {
  const fails = async (
    variables: readonly string[],
    expected: RegExp,
    COSIGN_PASSWORD?: string,
  ) => {
    const argv = [...MAKE, 'release', ...variables]
    const { code, stdout, stderr } = await run(argv, { cwd: repository, env: { COSIGN_PASSWORD } })
    assert.notEqual(code, 0, `${argv.join(' ')}\n${stdout}${stderr}`)
    assert.match(stderr, expected)
    // Make adds its own line.
    assert.ok(stderr.trim().split('\n').length <= 2, stderr)
  }
  const registry = 'REGISTRY=127.0.0.1:1/team'
  await fails([registry], /VERSION: expected a version such as 1\.2\.3, got ""/)
  await fails([registry, 'VERSION=v1.2.3'], /got "v1\.2\.3"/)
  await fails(['VERSION=1.2.3'], /REGISTRY: expected host and path/)
  await fails(['VERSION=1.2.3', registry, 'KEY=missing.key'], /KEY: expected/)
  const silent = createServer((socket) => socket.destroy())
    .listen(0, '127.0.0.1')
    .unref()
  await once(silent, 'listening')
  const { port } = silent.address() as AddressInfo
  const target = ['VERSION=1.2.3', `REGISTRY=127.0.0.1:${port}/team`]
  await fails(target, /does not respond/)
  // The key is in the work tree, and is read before the first request to the registry.
  const env = { COSIGN_PASSWORD: 'right' }
  await must([await cosignBinary(), 'generate-key-pair'], { cwd: repository, env })
  const signed = [...target, 'KEY=cosign.key']
  await fails(signed, /KEY: expected .* password in COSIGN_PASSWORD.*decryption failed/, 'wrong')
  await fails(signed, /KEY: expected .* password in COSIGN_PASSWORD/)
  await fails(signed, /does not respond/, 'right')
  silent.close()
  writeFileSync(join(repository, 'README.md'), 'changed')
  await fails(['VERSION=1.2.3', registry], /commit or remove your changes first.*README\.md/)
})
