/**
 * Builds a release from the current commit, pushes its image and charts, and writes all other files to a folder:
 *
 *   node tools/release/release.ts --version 1.2.3 --registry registry.example.com/team [--key cosign.key]
 *     [--url URL] [--base IMAGE] [--folder dist/release] [--no-cache]
 *
 * The password of the key comes from COSIGN_PASSWORD, or from the terminal.
 * In a checkout of a tag, the registry and the URL are those of `make tag` by default.
 * Reproducible: a second build of the commit on the base image that provenance.json names has the same files and digests,
 * except for the signatures.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import manifest from '../../package.json' with { type: 'json' }
import published from '../../src/cli/published.json' with { type: 'json' }
import { orCleanUp } from '../host/interruption.ts'
import { BUILD_PACKAGES, ensureFiles } from '../host/packages.ts'
import { needRoot } from '../host/processes.ts'
import { writeArtifacts } from './artifacts.ts'
import { releaseImage } from './image.ts'
import { unlockKey } from './key.ts'
import { logIn } from './login.ts'
import { changelogSection } from './changelog.ts'
import { checkCleanTree, parseRequest } from './request.ts'
import type { ReleaseRequest } from './request.ts'
import { exportSources } from './source-tree.ts'

const ROOT = fileURLToPath(new URL('../../', import.meta.url))

async function release(
  request: ReleaseRequest,
  scratch: string,
  publicKey: string | undefined,
): Promise<void> {
  const { version, registry } = request
  const sources = await exportSources(ROOT, join(scratch, 'sources'), request)
  // Fails before the long steps.
  changelogSection(readFileSync(join(sources.folder, 'CHANGELOG.md'), 'utf8'), version)
  const folder = resolve(request.folder)
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  const image = await releaseImage(sources, `${registry}/bellwether:${version}`, request)
  const names = await writeArtifacts(request, sources, image, folder, publicKey)
  console.log([`${folder}: release ${version}`, ...names].join('\n'))
}

try {
  const request = parseRequest(process.argv.slice(2), join(ROOT, 'dist/release'), (version) =>
    version === manifest.version ? published : {},
  )
  needRoot()
  await checkCleanTree(ROOT)
  const publicKey = request.key === undefined ? undefined : await unlockKey(request.key)
  const scratch = mkdtempSync(join(tmpdir(), 'bellwether-release-'))
  const cleanUp = () => Promise.resolve(rmSync(scratch, { recursive: true, force: true }))
  await orCleanUp(async () => {
    await ensureFiles(BUILD_PACKAGES)
    await logIn(request.registry, scratch)
    await release(request, scratch, publicKey)
  }, cleanUp)
  await cleanUp()
} catch (error) {
  console.error(error instanceof Error ? error.message : error)
  process.exitCode = 1
}
