/** Installs from the URL of a repository alone, after `make tag`: the manifests by kubectl, the image, the plugin by npm. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { ApiServer } from '../contract/api-server.ts'
import { NAMESPACE } from '../../support/lab/product/bellwether.ts'
import { NATIVE, build, untag, withFilesOf } from '../../../tools/host/buildah.ts'
import { locked } from '../../../tools/host/cache.ts'
import { freePorts } from '../../support/lab/network/free-ports.ts'
import { must, run } from '../../../tools/host/processes.ts'
import { Running } from '../../support/lab/clients/running.ts'
import { until } from '../../support/lab/timing/until.ts'
import { MAKE, Published, VERSION, cloneRepository } from './published.ts'

const REGISTRY = 'ghcr.io/example'
const TAG = [...MAKE, 'tag', `VERSION=${VERSION}`]
const NO_COMPILER = { CC: 'false', CXX: 'false' }
const scratch = mkdtempSync(join(tmpdir(), 'bellwether-url-'))
const repository = join(scratch, 'bellwether.git')
let url: string
let server: Running

before(async () => {
  cloneRepository(repository)
  // The tag takes its names from this remote, and does not connect to it.
  await must(['git', 'remote', 'add', 'origin', 'git@github.com:Example/bellwether.git'], {
    cwd: repository,
  })
  await must(TAG, { cwd: repository })
  // In a URL, Debian's buildah finds branches, but no tags.
  await must(['git', 'branch', 'release', `v${VERSION}`], { cwd: repository })
  const [port = 0] = await freePorts(1)
  const program = join((await must(['git', '--exec-path'])).trim(), 'git-daemon')
  const address = ['--listen=127.0.0.1', `--port=${port}`]
  server = new Running([program, ...address, '--export-all', `--base-path=${scratch}`])
  url = `git://127.0.0.1:${port}/bellwether.git`
  await until('the Git server', () => must(['git', 'ls-remote', url]))
})
after(async () => {
  await server.stop()
  rmSync(scratch, { recursive: true })
})

test('release/url: make tag changes neither the branch nor the work tree, and refuses an existing tag', async () => {
  assert.equal(await must(['git', 'status', '--porcelain'], { cwd: repository }), '')
  assert.equal(await must(['git', 'diff', 'FETCH_HEAD'], { cwd: repository }), '')
  assert.match((await run(TAG, { cwd: repository })).stderr, /the tag v1\.2\.3 exists already/)
})

test('release/url: kubectl installs the manifests of a tag, with the published image', async () => {
  const api = await ApiServer.start()
  try {
    // kustomize does not know git://.
    await api.kubectl('apply', '-k', `file://${repository}//manifests?ref=v${VERSION}`)
    const path = 'jsonpath={.items[*].spec.template.spec.containers[*].image}'
    const images = await api.kubectl('-n', NAMESPACE, 'get', 'deploy,daemonset', '-o', path)
    assert.deepEqual([...new Set(images.split(' '))], [`${REGISTRY}/bellwether:${VERSION}`])
  } finally {
    await api.stop()
  }
})

test('release/url: the image is built from the commit of a tag', async () => {
  const published = await Published.open()
  const image = `localhost/bellwether-url:${VERSION}`
  try {
    await locked('images', async () => {
      await build(image, `${url}#release`, { base: published.site.base, pull: true })
      await withFilesOf(image, NATIVE, async (root) => {
        const plugin = [join(root, 'usr/local/bin/node'), join(root, 'app/kubectl-bellwether')]
        const env = { KUBECONFIG: '/nonexistent' }
        assert.match(await must([...plugin, 'version'], { env }), /^plugin +1\.2\.3$/m)
      })
      await untag(image)
    })
  } finally {
    await published.stop()
  }
})

test('release/url: npm installs the plugin of a tag, without building it', async () => {
  const source = `${url}#plugin-v${VERSION}`
  await must([
    'npm',
    'install',
    '--global',
    '--allow-git=all',
    '--ignore-scripts',
    '--prefix',
    scratch,
    source,
  ])
  const output = await must([join(scratch, 'bin/kubectl-bellwether'), 'version'], {
    env: { KUBECONFIG: '/nonexistent' },
  })
  assert.match(output, /^plugin +1\.2\.3$/m)
})

test('release/url: npm builds the plugin of a branch, and installs it globally', async () => {
  const prefix = join(scratch, 'of-branch')
  const flags = ['--global', '--install-links', '--allow-git=all', '--prefix', prefix]
  // The .npmrc of this checkout must not apply.
  await must(['npm', 'install', ...flags, `${url}#release`], { cwd: scratch, env: NO_COMPILER })
  const output = await must([join(prefix, 'bin/kubectl-bellwether'), 'version'], {
    env: { KUBECONFIG: '/nonexistent' },
  })
  assert.match(output, /^plugin +1\.2\.3$/m)
})

test('release/url: a plain `npm pack` in a new clone gives a package that installs and runs', async () => {
  const [clone, prefix] = [join(scratch, 'clone'), join(scratch, 'of-package')]
  await must(['git', 'clone', '--branch=release', url, clone])
  await must(['npm', 'pack'], { cwd: clone, env: NO_COMPILER })
  const file = join(clone, `bellwether-${VERSION}.tgz`)
  await must(['npm', 'install', '--global', '--prefix', prefix, file], { env: NO_COMPILER })
  const output = await must([join(prefix, 'bin/kubectl-bellwether'), 'version'], {
    env: { KUBECONFIG: '/nonexistent' },
  })
  assert.match(output, /^plugin +1\.2\.3$/m)
})
