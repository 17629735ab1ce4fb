/** Verifies a release and installs it in a cluster as a new user does, by the commands of its notes and of docs/install.md. */
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { after, before, test } from 'node:test'
import { findBlocks, readPage } from '../../repository/docs/pages.ts'
import { NAMESPACE, poolYaml, ready } from '../../support/lab/bellwether.ts'
import { binaries } from '../../support/lab/binaries.ts'
import { cosignBinary } from '../../../tools/host/cosign.ts'
import { helmBinary } from '../../../tools/host/helm.ts'
import { publicImages } from '../../support/lab/images.ts'
import { must } from '../../../tools/host/processes.ts'
import { externalIp } from '../../support/lab/services.ts'
import { takeTestLab } from '../../support/lab/test-labs.ts'
import { until } from '../../support/lab/until.ts'
import { Published, VERSION } from './published.ts'

const lab = await takeTestLab()
let published: Published
/** For all commands of the user: where the tools are, and the cluster. */
let env: { readonly PATH: string; readonly KUBECONFIG: string }

before(async () => {
  published = await Published.open()
  await lab.up(publicImages)
  published.registry.serveIn(lab)
  const tools = [(await binaries()).kubectl, await helmBinary(), await cosignBinary()]
  const folders = tools.map((tool) => dirname(tool)).filter((folder) => folder !== '.')
  const PATH = [...folders, process.env['PATH']].join(delimiter)
  env = { PATH, KUBECONFIG: lab.kubeconfig }
})
after(async () => {
  await lab.stopSpawned()
  await lab.down()
  await published.stop()
})

/** Runs the command of docs/install.md that installs a release by this tool. */
async function install(tool: 'kubectl' | 'helm'): Promise<void> {
  const page = 'docs/install.md'
  const commands = findBlocks(page, readPage(page)).flatMap((block) => block.commands)
  const command = commands.find((it) => it.startsWith(tool) && it.includes('OWNER')) ?? ''
  const local = command
    .replace(/https:\S+(?=\/)/, published.folder)
    .replace('ghcr.io/OWNER', published.path)
  await must(['sh', '-c', tool === 'helm' ? `${local} --plain-http` : local], { env })
  await ready(lab)
}

/** Creates a pool and waits until a client reaches the Service. */
async function reachable(): Promise<void> {
  await lab.apply(poolYaml('first', ['172.18.9.0/28']))
  const ip = await externalIp(lab, 'default/web')
  await until('an answer', async () => {
    const { code } = await lab.exec('client', ['curl', '-sf', '--max-time', '2', `http://${ip}`])
    return code === 0
  })
}

/** Checks that all pods have the image of the release. */
async function imagesAreReleased(): Promise<void> {
  const path = 'jsonpath={.items[*].spec.containers[*].image}'
  const images = await lab.kubectl('-n', NAMESPACE, 'get', 'pods', '-o', path)
  for (const image of images.split(' ')) {
    assert.match(image, new RegExp(`^${published.path}/bellwether:${VERSION}@sha256:`))
  }
}

test('release/install: the commands of the release notes verify files, image and chart', async () => {
  const cwd = published.folder
  const notes = readFileSync(join(cwd, 'release-notes.md'), 'utf8')
  const [, verify = ''] = notes.split('## Verify')
  const commands = findBlocks('release-notes.md', verify).flatMap((block) => block.commands)
  assert.equal(commands.length, 4)
  for (const command of commands) await must(['sh', '-c', command], { cwd, env })
  const [signature = ''] = commands
  const other = signature.replace(/SHA256SUMS$/, 'provenance.json')
  await assert.rejects(must(['sh', '-c', other], { cwd, env }), /invalid signature/)
})

test('release/install: kubectl installs the manifest, and a client reaches a Service', async () => {
  await install('kubectl')
  await lab.kubectl('create', 'deployment', 'web', '--image=docker.io/library/nginx:1.27')
  await lab.kubectl('expose', 'deployment', 'web', '--type=LoadBalancer', '--port=80')
  await reachable()
  await imagesAreReleased()
})

test('release/install: npm installs the plugin from its file, and kubectl runs it', async () => {
  const prefix = mkdtempSync(join(tmpdir(), 'bellwether-npm-'))
  try {
    const file = join(published.folder, `kubectl-bellwether-${VERSION}.tgz`)
    await must(['npm', 'install', '--global', '--prefix', prefix, file])
    const PATH = [join(prefix, 'bin'), env.PATH].join(delimiter)
    const run = (command: string) => must(['sh', '-c', command], { env: { ...env, PATH } })
    const versions = await run('kubectl bellwether version')
    assert.match(versions, /^plugin +1\.2\.3$/m)
    assert.match(versions, new RegExp(`^speaker +${published.path}/bellwether:${VERSION}`, 'm'))
    assert.match(await run('kubectl bellwether where web'), /172\.18\.9\.\d+/)
  } finally {
    rmSync(prefix, { recursive: true })
  }
})

test('release/install: Helm installs the chart from the registry', async () => {
  await lab.kubectl('delete', '-f', join(published.folder, 'bellwether-full.yaml'))
  await install('helm')
  await reachable()
  await imagesAreReleased()
})
