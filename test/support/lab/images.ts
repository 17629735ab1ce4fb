/** Images of the lab, as docker-archives in the cache. Missing or outdated ones are built. */
import { createHash } from 'node:crypto'
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { pinnedBaseImage } from '../../../tools/base-image.ts'
import {
  NATIVE,
  build,
  exists,
  pull,
  push,
  save,
  sbomIn,
  withFilesOf,
} from '../../../tools/host/buildah.ts'
import { CACHE, locked } from '../../../tools/host/cache.ts'
import { NGINX_IMAGE, NODE_IMAGE, PAUSE_IMAGE } from './image-names.ts'
import { ensureLabPackages } from '../../../tools/host/packages.ts'
import { step } from '../../../tools/host/progress.ts'
import { buildStandIn } from './stand-ins.ts'

const REPOSITORY = fileURLToPath(new URL('../../../', import.meta.url))
const ARCHIVES = join(CACHE, 'images')

/** Returns the name of the project's image. Its only source is the file IMAGE. */
export const projectImage = (): string => readFileSync(join(REPOSITORY, 'IMAGE'), 'utf8').trim()

/** Returns the archives of the images that the nodes of a lab need. */
export async function publicImages(): Promise<string[]> {
  await ensureLabPackages()
  return locked('images', async () => [
    await publicImage(PAUSE_IMAGE),
    await publicImage(NGINX_IMAGE),
  ])
}

/** Also of the project's image. */
export const labImages = async (): Promise<string[]> => [
  ...(await publicImages()),
  await makeImage(),
]

/** `make image`. */
export const makeImage = (): Promise<string> => locked('images', buildProjectImage)

/** `make push`: builds the image and pushes it to a registry under the name `target`. */
export async function pushImage(target: string): Promise<void> {
  await locked('images', async () => {
    await buildProjectImage()
    await step(`pushing ${target}`, () => push(projectImage(), target))
  })
}

/** Builds the image and runs `work` with the folder that contains its files. Other builds wait meanwhile. */
export const withImageFiles = <T>(work: (folder: string) => Promise<T> | T): Promise<T> =>
  locked('images', async () => {
    await buildProjectImage()
    return withFilesOf(projectImage(), NATIVE, work)
  })

/** Builds the image and returns its CycloneDX SBOM, which also lists the packages of Debian. */
export const imageSbom = (): Promise<string> => withImageFiles(sbomIn)

async function publicImage(name: string): Promise<string> {
  const tar = archive(name, hash([fileURLToPath(new URL('stand-ins.ts', import.meta.url))]))
  if (existsSync(tar)) return tar
  const make = async () => {
    await obtain(name)
    await replaceArchive(name, tar)
  }
  await step(`image ${name}`, make, 'about a minute the first time')
  return tar
}

async function obtain(name: string): Promise<void> {
  if (!(await pull(name))) await buildStandIn(name)
}

/** Builds the image from the Dockerfile if a file of the build context has changed. */
async function buildProjectImage(): Promise<string> {
  const name = projectImage()
  const tar = archive(name, hash(projectFiles()))
  if (existsSync(tar)) return tar
  await step(`image ${name} from the Dockerfile`, async () => {
    await build(name, REPOSITORY, { base: await baseImage() })
    await replaceArchive(name, tar)
  })
  return tar
}

/** Returns the base image of the Dockerfile, or its replacement if the registry is unreachable. */
export async function baseImage(): Promise<string> {
  const pinned = pinnedBaseImage(readFileSync(join(REPOSITORY, 'Dockerfile'), 'utf8'))
  if ((await exists(pinned)) || (await pull(pinned))) return pinned
  if (!(await exists(NODE_IMAGE))) {
    await step(`image ${NODE_IMAGE}`, () => buildStandIn(NODE_IMAGE))
  }
  return NODE_IMAGE
}

async function replaceArchive(name: string, tar: string): Promise<void> {
  for (const old of globSync(archive(name, '*'))) rmSync(old)
  await save(name, tar)
}

/** Returns the files of the build context: .dockerignore excludes everything except the paths with a `!`. */
function projectFiles(): string[] {
  const rules = readFileSync(join(REPOSITORY, '.dockerignore'), 'utf8').split('\n')
  const included = rules.filter((rule) => rule.startsWith('!')).map((rule) => rule.slice(1))
  const paths = [
    'Dockerfile',
    '.dockerignore',
    ...included,
    ...included.map((path) => `${path}/**`),
  ]
  return globSync(paths, { cwd: REPOSITORY, exclude: isUnused })
    .map((path) => join(REPOSITORY, path))
    .filter((path) => statSync(path).isFile())
    .sort()
}

/** As .dockerignore. */
const isUnused = (path: string): boolean =>
  path.endsWith('.test.ts') || path.startsWith('tools/release')

function hash(files: readonly string[]): string {
  const digest = createHash('sha256')
  for (const file of files) {
    digest.update(`${relative(REPOSITORY, file)}\0`).update(readFileSync(file))
  }
  return digest.digest('hex').slice(0, 16)
}

function archive(name: string, version: string): string {
  mkdirSync(ARCHIVES, { recursive: true })
  return join(ARCHIVES, `${name.replace(/.*\//, '').replace(':', '_')}-${version}.tar`)
}
