/** Builds, pulls and pushes images with buildah, in a separate image store of the project. */
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { removeTree } from './mounts.ts'
import { ensureFiles } from './packages.ts'
import { must, run, uninterrupted } from './processes.ts'
import { CACHE } from './environment.ts'

const STORE = join(CACHE, 'buildah')
/** State of mounts; must not survive a reboot. */
const RUN = '/run/bellwether-buildah'

const buildah = (...args: string[]): string[] => [
  'buildah',
  ...['--root', STORE, '--runroot', RUN, '--storage-driver', 'overlay'],
  ...args,
]

/** Resolves short names such as `node:26` as Docker does; Debian's buildah has no default. */
function environment(): { CONTAINERS_REGISTRIES_CONF: string } {
  mkdirSync(STORE, { recursive: true })
  const path = join(STORE, 'registries.conf')
  writeFileSync(path, 'unqualified-search-registries = ["docker.io"]\n')
  return { CONTAINERS_REGISTRIES_CONF: path }
}

/** Returns whether an image, or a path for images, is in a registry on this machine. Only these may use HTTP. */
export const isLocalRegistry = (name: string): boolean =>
  /^(localhost|127\.\d+\.\d+\.\d+):\d/.test(name)

const transport = (name: string): string[] => (isLocalRegistry(name) ? ['--tls-verify=false'] : [])

export interface BuildOptions {
  /** Also rebuilds known layers. */
  readonly noCache?: boolean
  /** Replaces the base image of the Dockerfile (its argument BASE). */
  readonly base?: string | undefined
  /** Labels of the image as `name=value`. */
  readonly labels?: readonly string[]
  /** Architecture of the image. Default: that of this machine. */
  readonly arch?: ImageArch
  /** Pulls base images that are missing. */
  readonly pull?: boolean
}

export type ImageArch = 'amd64' | 'arm64'

/** Architecture of this machine. */
export const NATIVE: ImageArch = process.arch === 'arm64' ? 'arm64' : 'amd64'

/**
 * Builds the image `name` from the Dockerfile of `context`, a folder or the URL of a Git repository. The image contains no
 * build times, so the same files result in the same digest.
 */
export async function build(
  name: string,
  context: string,
  { noCache = false, base, labels = [], arch = NATIVE, pull = false }: BuildOptions = {},
): Promise<void> {
  // Working containers left by a killed build.
  await run(buildah('rm', '--all'))
  const options = [
    '--isolation',
    'chroot',
    '--layers',
    '--force-rm',
    ...(pull ? ['--pull', ...transport(base ?? '')] : ['--pull-never']),
    '--timestamp=0',
    ...currentLimits(),
    `--platform=linux/${arch}`,
    // Older versions of buildah do not set it.
    `--build-arg=BUILDPLATFORM=linux/${NATIVE}`,
    ...(base === undefined ? [] : [`--build-arg=BASE=${base}`]),
    ...labels.map((label) => `--label=${label}`),
  ]
  const input = ['--tag', name, context]
  await must(buildah('bud', ...options, ...(noCache ? ['--no-cache'] : []), ...input), {
    env: environment(),
  })
  await prune()
}

/** Returns options that keep the limits of this process. buildah would raise them, which needs CAP_SYS_RESOURCE. */
function currentLimits(): string[] {
  const limits = readFileSync('/proc/self/limits', 'utf8')
  // buildah 1.28 lowers its own limit of processes to this number, and then cannot raise it again.
  const maxProcesses = Number(readFileSync('/proc/sys/kernel/pid_max', 'utf8'))
  return Object.entries({ nofile: 'open files', nproc: 'processes' }).flatMap(([name, title]) => {
    const hard = Number(new RegExp(`^Max ${title} +\\S+ +(\\S+)`, 'm').exec(limits)?.[1])
    const limit = name === 'nproc' ? Math.min(hard, maxProcesses) : hard
    return hard < 2 ** 20 ? [`--ulimit=${name}=${limit}:${limit}`] : []
  })
}

/** Untagged images that are retained as layer cache, about 15 for each architecture of the image. */
const MAX_DANGLING = 90

/** Removes untagged images when there are too many. The next build may have to rebuild some layers. */
async function prune(): Promise<void> {
  const dangling = await must(buildah('images', '--quiet', '--filter', 'dangling=true'))
  if (dangling.split('\n').length > MAX_DANGLING) await must(buildah('rmi', '--prune'))
}

export async function exists(name: string): Promise<boolean> {
  return (await run(buildah('inspect', '--type', 'image', name))).code === 0
}

/** Removes a tag, and the image if it has no other tag. */
export async function untag(name: string): Promise<void> {
  await must(buildah('rmi', name))
}

export async function pull(name: string): Promise<void> {
  const command = buildah('pull', '--quiet', '--retry', '0', ...transport(name), name)
  const { code, stderr } = await run(command, { env: environment() })
  if (code !== 0) throw new Error(`${name}: ${stderr.trim()}`)
}

/** Returns the digest that an image has in its registry: for several architectures, that of their list. */
export async function readDigest(name: string): Promise<string> {
  await ensureFiles({ skopeo: 'skopeo' })
  const options = ['--no-tags', '--format={{.Digest}}', ...transport(name)]
  const { code, stdout, stderr } = await run(['skopeo', 'inspect', ...options, `docker://${name}`])
  if (code !== 0) throw new Error(`${name}: ${stderr.trim()}`)
  return stdout.trim()
}

/** Returns the ID of an image, which changes with its content. */
export const imageId = (name: string): Promise<string> =>
  must(buildah('inspect', '--type', 'image', '--format', '{{.FromImageID}}', name))

/** Writes an image as a docker-archive; the file appears only when it is complete. */
export async function save(name: string, tar: string): Promise<void> {
  const partial = `${tar}.partial`
  rmSync(partial, { force: true })
  await must(buildah('push', name, `docker-archive:${partial}:${name}`), { env: environment() })
  renameSync(partial, tar)
}

/** Pushes an image to a registry under the name `target`. */
export async function push(name: string, target: string): Promise<void> {
  const options = transport(target)
  await must(buildah('push', ...options, name, `docker://${target}`), { env: environment() })
}

/** Runs `work` with an empty folder as build context and removes the folder. Not reentrant. */
export async function withContext<T>(work: (folder: string) => Promise<T>): Promise<T> {
  const folder = join(CACHE, 'context')
  // Left by a killed build.
  await removeTree(folder)
  mkdirSync(folder, { recursive: true })
  try {
    return await work(folder)
  } finally {
    await uninterrupted(() => removeTree(folder))
  }
}

/** Pushes images as one manifest list under the name `target`. Returns the digest of the list. */
export async function pushList(images: readonly string[], target: string): Promise<string> {
  const list = `localhost/bellwether-list:${process.pid}`
  const digestFile = join(STORE, `list-${process.pid}.digest`)
  await must(buildah('manifest', 'create', list))
  try {
    for (const image of images) await must(buildah('manifest', 'add', list, image))
    const options = ['--all', '--format=oci', `--digestfile=${digestFile}`, ...transport(target)]
    const push = buildah('manifest', 'push', ...options, list, `docker://${target}`)
    await must(push, { env: environment() })
    return readFileSync(digestFile, 'utf8').trim()
  } finally {
    await run(buildah('manifest', 'rm', list))
    rmSync(digestFile, { force: true })
  }
}

/** Runs `work` with the folder that contains the files of an image. Pulls the image for that time if it is missing. */
export async function withFilesOf<T>(
  name: string,
  arch: ImageArch,
  work: (folder: string) => Promise<T> | T,
): Promise<T> {
  const isMissing = !(await exists(name))
  const from = buildah('from', `--platform=linux/${arch}`, ...transport(name), name)
  const container = (await must(from, { env: environment() })).trim().split('\n').at(-1) ?? ''
  try {
    return await work((await must(buildah('mount', container))).trim())
  } finally {
    await run(buildah('rm', container))
    if (isMissing) await run(buildah('rmi', name))
  }
}

/** Returns the CycloneDX SBOM in the files of an image. */
export const sbomIn = (folder: string): string =>
  readFileSync(join(folder, 'app/sbom.json'), 'utf8')
