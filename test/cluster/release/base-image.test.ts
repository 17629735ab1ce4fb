/** The base image of a build: a tag is pulled again, and an old Node.js is refused. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { build, push, untag, withContext } from '../../../tools/host/buildah.ts'
import { locked } from '../../../tools/host/cache.ts'
import { BUILD_PACKAGES, ensureFiles } from '../../../tools/host/packages.ts'
import {
  baseOrStandIn,
  readNodeVersion,
  requireBase,
  resolveBase,
} from '../../../tools/image/base.ts'
import { freePorts } from '../../support/lab/network/free-ports.ts'
import { Registry } from '../../support/lab/software/registry.ts'

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))
const FAKE = 'localhost/bellwether-lab/fake-node:dev'

const folder = mkdtempSync(join(tmpdir(), 'bellwether-base-'))
let registry: Registry
before(async () => {
  await ensureFiles(BUILD_PACKAGES)
  const [port = 0] = await freePorts(1)
  registry = await Registry.start(folder, port)
})
after(async () => {
  await registry.stop()
  rmSync(folder, { recursive: true })
})

/** Builds a base image whose `node` only prints this version. */
async function buildFake(version: string): Promise<void> {
  const dockerfile = `FROM ${await baseOrStandIn()}\nCOPY node /usr/local/bin/node\n`
  const script = `#!/bin/sh\n[ "$1" = --version ] && printf v\necho ${version}\n`
  await withContext(async (context) => {
    writeFileSync(join(context, 'Dockerfile'), dockerfile)
    writeFileSync(join(context, 'node'), script, { mode: 0o755 })
    await build(FAKE, context)
  })
}

test('release/base-image: a build takes the image that the tag has now', () =>
  locked('images', async () => {
    const name = `${registry.host}/library/node:26`
    await assert.rejects(resolveBase(name), /Cannot pull the base image/)
    for (const version of ['26.1.0', '26.2.0']) {
      await buildFake(version)
      await push(FAKE, name)
      assert.equal(await readNodeVersion(await requireBase(name)), version)
    }
    for (const it of [name, FAKE]) await untag(it)
  }))

test('release/base-image: the Dockerfile refuses an old Node.js, with the remedy', () =>
  locked('images', async () => {
    // As text, it is greater than the minimum.
    await buildFake('26.9.0')
    await assert.rejects(
      build('localhost/bellwether-lab/refused:dev', ROOT, { base: FAKE }),
      /has Node\.js 26\.9\.0, but Bellwether needs 26\.\d+\.\d+ or newer\. Build with --pull/,
    )
    await untag(FAKE)
  }))
