/** Chooses the base image of a build. Callers hold the lock `images`. */
import { readFileSync } from 'node:fs'
import { gte } from 'semver'
import { NATIVE, exists, pull, readDigest, withFilesOf } from '../host/buildah.ts'
import { checkInterrupted, must } from '../host/processes.ts'
import { step } from '../host/progress.ts'
import { NODE_IMAGE } from './image-names.ts'
import { buildStandIn } from './stand-ins.ts'

/** Returns the default of an argument of the Dockerfile. */
export function dockerfileArgument(name: 'BASE' | 'MIN_NODE'): string {
  const dockerfile = readFileSync(new URL('../../Dockerfile', import.meta.url), 'utf8')
  const value = new RegExp(`^ARG ${name}=(\\S+)$`, 'm').exec(dockerfile)?.[1]
  if (value === undefined) throw new Error(`Dockerfile: expected ARG ${name}=…`)
  return value
}

function failToPull(cause: Error): never {
  throw new Error(
    `Cannot pull the base image: ${cause.message}\nCheck the network and HTTPS_PROXY, or name a copy in your own registry with BASE=IMAGE.`,
    { cause },
  )
}

const hasDigest = (name: string): boolean => name.includes('@')

/** Pulls the image that a tag has now, by default that of the Dockerfile. Never returns another one. */
export async function requireBase(name = dockerfileArgument('BASE')): Promise<string> {
  const hasNoNewer = hasDigest(name) || name.startsWith('localhost/')
  if (!hasNoNewer || !(await exists(name))) await pull(name).catch(failToPull)
  return name
}

/** Returns the name with the digest that its tag has now, which covers all architectures. */
export async function resolveBase(name = dockerfileArgument('BASE')): Promise<string> {
  return hasDigest(name) ? name : `${name}@${await readDigest(name).catch(failToPull)}`
}

/** Returns the version of Node.js in a stored base image, such as `26.15.1`. */
export const readNodeVersion = (name: string): Promise<string> =>
  withFilesOf(name, NATIVE, async (root) =>
    (await must(['chroot', root, '/usr/local/bin/node', '--version'])).trim().slice(1),
  )

const isUsable = async (name: string): Promise<boolean> =>
  (await exists(name)) && gte(await readNodeVersion(name), dockerfileArgument('MIN_NODE'))

async function findStoredBase(): Promise<string | undefined> {
  for (const name of [dockerfileArgument('BASE'), NODE_IMAGE]) if (await isUsable(name)) return name
  return undefined
}

/**
 * Returns the newest base image. If it cannot be pulled, returns a stored one or a stand-in. The
 * stand-in has the Node.js of this machine, so an image on it must be neither published nor audited.
 */
export async function newestBaseOrStandIn(): Promise<string> {
  try {
    return await requireBase()
  } catch {
    checkInterrupted()
    const stored = await findStoredBase()
    const other = stored ?? 'A stand-in with the Node.js of this machine'
    console.log(`The base image cannot be pulled. ${other} replaces it.`)
    if (stored !== undefined) return stored
    await step(`image ${NODE_IMAGE}`, () => buildStandIn(NODE_IMAGE))
    return NODE_IMAGE
  }
}

/** For tests, which ask the registry only if the Dockerfile accepts no stored image. */
export const baseOrStandIn = async (): Promise<string> =>
  (await findStoredBase()) ?? newestBaseOrStandIn()
