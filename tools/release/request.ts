/** Parses the arguments of `make release`, and checks what a release requires before anything is built. */
import { existsSync } from 'node:fs'
import { parseArgs } from 'node:util'
import type { Publication } from '../../src/cli/preflight/checks/steps.ts'
import { must } from '../host/processes.ts'

export interface ReleaseRequest {
  /** Semantic version without `v`. */
  readonly version: string
  /** Host and path at which image and chart are pushed, such as `registry.example.com/team`. */
  readonly registry: string
  /** Output folder. */
  readonly folder: string
  /** Replaces the base image of the Dockerfile, for example by its copy in another registry, or by that of an earlier build. */
  readonly base?: string | undefined
  /** Private key of cosign. Without it, nothing is signed. */
  readonly key?: string | undefined
  /** Folder from which users will download the files. Default: the release of this version at GitHub. */
  readonly url?: string | undefined
  /** Builds all layers of the image again, to check that the release is reproducible. */
  readonly noCache: boolean
}

const VERSION = /^\d+\.\d+\.\d+(-[0-9A-Za-z-]+(\.[0-9A-Za-z-]+)*)?$/
/** Host with an optional port, then lower-case path segments. */
const REGISTRY = /^[a-z0-9.-]+(:\d+)?(\/[a-z0-9]+([._-]+[a-z0-9]+)*)*$/

/** Returns the places of a release if `remote` is the URL of a repository at GitHub. */
export function placesAtGitHub(remote: string, version: string): Partial<Publication> {
  const [, owner, name] = /github\.com[:/]([\w-]+)\/([\w.-]+?)(?:\.git)?\/?$/.exec(remote) ?? []
  if (!owner) return {}
  const url = `https://github.com/${owner}/${name}/releases/download/v${version}`
  return { registry: `ghcr.io/${owner}`, url }
}

/** Throws an error of one sentence if an argument is missing or invalid. `findPlaces` returns the defaults for a version. */
export function parseRequest(
  argv: readonly string[],
  defaultFolder: string,
  findPlaces: (version: string) => Partial<Publication> = () => ({}),
): ReleaseRequest {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      version: { type: 'string', default: '' },
      registry: { type: 'string', default: '' },
      folder: { type: 'string', default: defaultFolder },
      base: { type: 'string' },
      key: { type: 'string' },
      url: { type: 'string' },
      'no-cache': { type: 'boolean', default: false },
    },
  })
  if (!VERSION.test(values.version)) {
    throw new Error(`VERSION: expected a version such as 1.2.3, got "${values.version}"`)
  }
  const places = findPlaces(values.version)
  // An account can have capital letters, the name of an image cannot.
  const registry = (values.registry || places.registry || '').replace(/\/+$/, '').toLowerCase()
  if (!REGISTRY.test(registry)) {
    throw new Error(
      `REGISTRY: expected host and path such as registry.example.com/team, got "${values.registry}"`,
    )
  }
  if (values.key !== undefined && !existsSync(values.key)) {
    throw new Error(
      `KEY: expected the private key of cosign, got "${values.key}", which does not exist`,
    )
  }
  const url = (values.url || places.url || gitHubRelease(values.version, process.env))?.replace(
    /\/+$/,
    '',
  )
  return { ...values, url, registry, noCache: values['no-cache'] }
}

/** Returns the URL of the files of a release, in a workflow of GitHub. */
function gitHubRelease(
  version: string,
  { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: repository }: NodeJS.ProcessEnv,
): string | undefined {
  if (!server || !repository) return undefined
  return `${server}/${repository}/releases/download/v${version}`
}

/** Throws if the work tree differs from the commit: the release would contain something that no commit has. */
export async function checkCleanTree(repository: string): Promise<void> {
  const status = await must(['git', '-C', repository, 'status', '--porcelain'])
  const changed = status.split('\n').filter(Boolean)
  if (changed.length > 0) {
    const files = changed.map((line) => line.slice(3))
    throw new Error(
      `commit or remove your changes first: a release is built from a commit, and ${files.length} files differ (${files.slice(0, 3).join(', ')})`,
    )
  }
}
