/**
 * A release for tests: `make tag` and `make release` in a clone of this work tree. A registry and a web server on loopback
 * publish it. `make test-release` builds one for all test files; a file that runs alone builds its own.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { withFilesOf } from '../../../tools/host/buildah.ts'
import { locked } from '../../../tools/host/cache.ts'
import { cosignBinary } from '../../../tools/host/cosign.ts'
import { freePorts } from '../../support/lab/network/free-ports.ts'
import { must } from '../../../tools/host/processes.ts'
import { step } from '../../../tools/host/progress.ts'
import { Registry, pushBaseImage } from '../../support/lab/software/registry.ts'

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))
export const VERSION = '1.2.3'
/** In a clone, whose packages are a link to those of the repository. */
export const MAKE = ['make', '--silent', '--old-file=node_modules/.installed']
const KEY_PASSWORD = { COSIGN_PASSWORD: 'only for tests' }

const git = (folder: string, ...args: string[]): string =>
  execFileSync('git', ['-C', folder, ...args], { encoding: 'utf8' }).trim()

/** Clones the repository with the changes of its tracked files, which become a commit. */
export function cloneRepository(folder: string): void {
  mkdirSync(folder, { recursive: true })
  // Creates a commit, but changes no file and no branch. Prints nothing if there are no changes.
  const commit = git(ROOT, 'stash', 'create') || git(ROOT, 'rev-parse', 'HEAD')
  git(folder, 'init', '--quiet', '--initial-branch=main')
  git(folder, 'config', 'user.name', 'test')
  git(folder, 'config', 'user.email', 'test@example.com')
  git(folder, 'fetch', '--quiet', '--depth=1', `file://${ROOT}`, commit)
  git(folder, 'checkout', '--quiet', '-B', 'main', 'FETCH_HEAD')
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'))
  writeFileSync(join(folder, '.git/info/exclude'), 'node_modules\n')
}

/** Where a release is, for all processes that use it. */
interface Site {
  /** Contains the clone and the files of the registry. */
  readonly folder: string
  /** Of the registry. The names of the images contain it. */
  readonly port: number
  /** The port of the web server with the other files. */
  readonly filesPort: number
  /** Copy of the base image in the registry, with its digest. */
  readonly base: string
}

/** Environment variable with the Site that the test files share. */
const SHARED = 'BELLWETHER_TEST_RELEASE'

/** Builds the release for all test files that this process starts. */
export async function shareRelease(): Promise<void> {
  const published = await Published.build()
  await published.stop()
  process.env[SHARED] = JSON.stringify(published.site)
}

export class Published {
  readonly site: Site
  readonly registry: Registry
  readonly #files = createServer(({ url = '' }, response) => {
    readFile(join(this.folder, basename(url))).then(
      (content) => response.end(content),
      () => response.writeHead(404).end(),
    )
  })

  private constructor(site: Site, registry: Registry) {
    this.site = site
    this.registry = registry
    this.#files.listen(site.filesPort, '127.0.0.1').unref()
  }

  /** Starts the registry with the shared release, or with a new one. */
  static async open(): Promise<Published> {
    const shared = process.env[SHARED]
    if (shared === undefined) return Published.build()
    const site = JSON.parse(shared) as Site
    return new Published(site, await Registry.start(join(site.folder, 'registry'), site.port))
  }

  /** Its files are removed when this process ends. */
  static async build(): Promise<Published> {
    const folder = mkdtempSync(join(tmpdir(), 'bellwether-published-'))
    process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
    const [port = 0, filesPort = 0] = await freePorts(2)
    const registry = await Registry.start(join(folder, 'registry'), port)
    try {
      const site = { folder, port, filesPort, base: await pushBaseImage(registry) }
      const published = new Published(site, registry)
      cloneRepository(published.repository)
      const generateKeys = [await cosignBinary(), 'generate-key-pair']
      await must(generateKeys, { cwd: published.repository, env: KEY_PASSWORD })
      await published.#tag()
      await published.release()
      return published
    } catch (error) {
      await registry.stop()
      throw error
    }
  }

  get repository(): string {
    return join(this.site.folder, 'repository')
  }

  /** Folder with the files of the release. */
  get folder(): string {
    return join(this.repository, 'dist/release')
  }

  /** Where the release is pushed. */
  get path(): string {
    return `${this.registry.host}/team`
  }

  /** Tags the release, and checks the tag out, as the workflow does. */
  async #tag(): Promise<void> {
    const places = [`REGISTRY=${this.path}`, `URL=http://127.0.0.1:${this.site.filesPort}`]
    await must([...MAKE, 'tag', `VERSION=${VERSION}`, ...places], { cwd: this.repository })
    git(this.repository, 'checkout', '--quiet', `v${VERSION}`)
  }

  /** Runs `make release` with the variables of these arguments (`NAME=value`). */
  async release(...variables: readonly string[]): Promise<void> {
    const target = [`VERSION=${VERSION}`, `BASE=${this.site.base.replace(/@.*/, '')}`]
    const argv = [...MAKE, 'release', ...target, 'KEY=cosign.key', ...variables]
    const options = { cwd: this.repository, env: KEY_PASSWORD }
    await step('make release', () => must(argv, options))
  }

  /** Runs `work` with the files of the image for arm64. Builds wait meanwhile, because each of them would remove that folder. */
  withArm64Files<T>(work: (folder: string) => Promise<T>): Promise<T> {
    return locked('images', () => withFilesOf(`${this.path}/bellwether:${VERSION}`, 'arm64', work))
  }

  /** Stops both servers. */
  async stop(): Promise<void> {
    this.#files.close()
    await this.registry.stop()
  }
}
