/** Runs the plugin's executables of a release, which need no Node.js. Those for other systems are only identified: plugin.yml starts them. */
import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { PLATFORMS, archiveName } from '../../../tools/release/executables.ts'
import { NATIVE } from '../../../tools/host/buildah.ts'
import { ensureFiles } from '../../../tools/host/packages.ts'
import { must } from '../../../tools/host/processes.ts'
import type { PreflightReport } from '../../../src/cli/preflight/checks/preflight.ts'
import { metallbWorkload } from '../../fakes/metallb-workloads.ts'
import { ApiServer } from '../contract/api-server.ts'
import { Published, VERSION } from './published.ts'
import { createUser } from './user.ts'

/** Output of file(1) by platform. */
const TYPES: Readonly<Record<string, RegExp>> = {
  linux_amd64: /^ELF 64-bit LSB pie executable, x86-64/,
  linux_arm64: /^ELF 64-bit LSB pie executable, ARM aarch64/,
  darwin_arm64: /^Mach-O 64-bit arm64 executable/,
  windows_amd64: /^PE32\+ executable \(console\) x86-64/,
}

let published: Published
let scratch: string
/** Without a PATH, so that no Node.js is found. */
const env = { PATH: '', KUBECONFIG: '/nonexistent' }

before(async () => {
  published = await Published.open()
  scratch = mkdtempSync(join(tmpdir(), 'bellwether-plugin-'))
  await ensureFiles({ file: 'file', 'qemu-aarch64': 'qemu-user' })
})
after(async () => {
  rmSync(scratch, { recursive: true })
  await published.stop()
})

/** Unpacks the archive of a platform and returns the path of its executable. */
async function unpack(platform: string): Promise<string> {
  const archive = join(published.folder, `kubectl-bellwether_${platform}.tar.gz`)
  const folder = mkdtempSync(join(scratch, platform))
  await must(['tar', '-xzf', archive, '-C', folder])
  const name = `kubectl-bellwether${platform.startsWith('windows') ? '.exe' : ''}`
  return join(folder, 'kubectl-bellwether', name)
}

test('release/plugin: each platform has an executable of its type', async () => {
  const names = readdirSync(published.folder).filter((it) => it.startsWith('kubectl-bellwether_'))
  assert.deepEqual(names.sort(), PLATFORMS.map(archiveName).sort())
  for (const [platform, type] of Object.entries(TYPES)) {
    assert.match(await must(['file', '--brief', await unpack(platform)]), type)
  }
})

test('release/plugin: the executable for this machine runs without Node.js', async () => {
  const file = await unpack(`linux_${process.arch === 'arm64' ? 'arm64' : 'amd64'}`)
  assert.match(await must([file, 'version'], { env }), /^plugin +1\.2\.3$/m)
})

test('release/plugin: the executable for Linux on arm64 runs under emulation', async () => {
  const file = await unpack('linux_arm64')
  // The image has the shared libraries for that architecture.
  await published.withArm64Files(async (libraries) => {
    const command = ['qemu-aarch64', '-L', libraries, file, 'version']
    assert.match(
      await must(command, { env: { ...env, PATH: process.env['PATH'] } }),
      /^plugin +1\.2\.3$/m,
    )
  })
})

test('release/plugin: the steps for kubectl download the manifests, keep the signed digest, and take the image of a mirror', async (t) => {
  const api = await ApiServer.start()
  t.after(() => api.stop())
  await api.kubectl('create', 'namespace', 'lb')
  for (const component of ['controller', 'speaker']) await api.apply(metallbWorkload(component))
  const user = await createUser(published, api.kubeconfig)
  const report = await user.run(`${await unpack(`linux_${NATIVE}`)} preflight -o json`)
  // The last two steps need pods.
  const lines = (JSON.parse(report) as PreflightReport).steps
    .slice(0, -2)
    .flatMap((it) => it.commands)
  const getImages = () =>
    api.kubectl('-n', 'lb', 'get', 'deploy,daemonset', '-o=jsonpath={..image}')
  await user.run(...lines)
  assert.match(await getImages(), /^(?:\S+:1\.2\.3@sha256:\w+ ?){3}$/)
  await user.run(...lines.map((it) => it.replace(/^IMAGE=.*/, 'IMAGE=mirror.example.com/b')))
  assert.deepEqual(
    (await getImages()).split(' '),
    Array<string>(3).fill(`mirror.example.com/b:${VERSION}`),
  )
})
