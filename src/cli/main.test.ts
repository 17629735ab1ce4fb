import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { after, before, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { bundlePlugin } from '../../tools/plugin.ts'

const folder = mkdtempSync(join(tmpdir(), 'bellwether-plugin-'))
const bundle = join(folder, 'kubectl-bellwether')
before(() => bundlePlugin(bundle))
after(() => rmSync(folder, { recursive: true }))

test('cli/main: a reader that closes the pipe early is not an error', async () => {
  const main = fileURLToPath(new URL('main.ts', import.meta.url))
  const child = spawn(process.execPath, [main, '--help'])
  child.stdout.destroy()
  const [stderr] = await Promise.all([text(child.stderr), once(child, 'close')])
  assert.deepEqual([stderr, child.exitCode], ['', 0])
})

test('cli/main: an old Node.js is reported in one sentence', () => {
  const preload = join(folder, 'old-node.cjs')
  writeFileSync(
    preload,
    `Object.defineProperty(process, 'version', { value: 'v20.20.2' })
    Object.defineProperty(process, 'versions', { value: { node: '20.20.2' } })`,
  )
  const argv = ['--require', preload, bundle, 'completion', 'bash']
  const { status, stdout, stderr } = spawnSync(process.execPath, argv, { encoding: 'utf8' })
  const message = 'kubectl bellwether needs Node.js 26 or newer; this is v20.20.2\n'
  assert.deepEqual([status, stdout, stderr], [2, '', message])
})

test('cli/main: ends with the timeout of one request if the API server hangs', async () => {
  let connections = 0
  // Never answers, not even the TLS handshake.
  const server = createServer(() => connections++).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const kubeconfig = join(folder, 'kubeconfig')
  const name = 'hangs'
  const clusters = [{ name, cluster: { server: `https://127.0.0.1:${port}` } }]
  const contexts = [{ name, context: { cluster: name, user: name } }]
  const users = [{ name, user: { token: 'x' } }]
  writeFileSync(kubeconfig, JSON.stringify({ clusters, contexts, users, 'current-context': name }))
  const argv = ['status', `--kubeconfig=${kubeconfig}`, '--request-timeout=1s']
  const child = spawn(process.execPath, [bundle, ...argv])
  const [stderr] = await Promise.all([text(child.stderr), once(child, 'close')])
  server.close()
  assert.equal(child.exitCode, 3)
  assert.match(stderr, /^the API server does not respond: .* The speakers go on announcing/)
  assert.ok(connections < 5, `${connections} requests waited for each other`)
})

for (const type of ['commonjs', 'module']) {
  test(`cli/main: the bundle runs in a package of type ${type}`, () => {
    writeFileSync(join(folder, 'package.json'), JSON.stringify({ type }))
    const argv = [bundle, 'completion', 'bash']
    const { status, stdout, stderr } = spawnSync(process.execPath, argv, { encoding: 'utf8' })
    assert.deepEqual([status, stderr], [0, ''])
    assert.match(stdout, /complete -o default/)
  })
}
