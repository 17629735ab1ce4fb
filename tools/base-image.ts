/**
 * Writes the digest that the tag of the base image has now to all files that name it.
 *
 *   node tools/base-image.ts
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const ROOT = fileURLToPath(new URL('../', import.meta.url))
/** Those that name the base image. */
export const FILES = [
  'Dockerfile',
  '.github/workflows/checks.yml',
  '.github/workflows/hosts.yml',
] as const
const PINNED = /^ARG BASE=(docker\.io\/([a-z/]+):([\w.-]+)@(sha256:[0-9a-f]{64}))$/m
/** Lists of images for several architectures. */
const INDEX_TYPES = [
  'application/vnd.oci.image.index.v1+json',
  'application/vnd.docker.distribution.manifest.list.v2+json',
]

type Fetch = (url: string, options?: RequestInit) => Promise<Response>

/** Returns `docker.io/library/node:26-bookworm-slim@sha256:…`. Throws if there is no digest. */
export function pinnedBaseImage(dockerfile: string): string {
  const image = PINNED.exec(dockerfile)?.[1]
  if (image === undefined) throw new Error('Dockerfile: expected ARG BASE=docker.io/…@sha256:…')
  return image
}

/** Returns the Dockerfile with the current digest. */
export async function renewBaseImage(dockerfile: string, fetch: Fetch): Promise<string> {
  const [, , repository = '', tag = '', digest = ''] = PINNED.exec(dockerfile) ?? []
  const scope = `repository:${repository}:pull`
  const login = `https://auth.docker.io/token?service=registry.docker.io&scope=${scope}`
  const { token } = (await (await fetch(login)).json()) as { token: string }
  const response = await fetch(`https://registry-1.docker.io/v2/${repository}/manifests/${tag}`, {
    method: 'HEAD',
    headers: { authorization: `Bearer ${token}`, accept: INDEX_TYPES.join() },
  })
  const current = response.headers.get('docker-content-digest')
  if (!response.ok || current === null) throw new Error(`${repository}:${tag}: ${response.status}`)
  return dockerfile.replace(digest, current)
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const dockerfile = readFileSync(join(ROOT, FILES[0]), 'utf8')
  const before = pinnedBaseImage(dockerfile)
  const after = pinnedBaseImage(await renewBaseImage(dockerfile, fetch))
  for (const file of FILES) {
    const path = join(ROOT, file)
    writeFileSync(path, readFileSync(path, 'utf8').replaceAll(before, after))
  }
  console.log(after === before ? 'unchanged' : after)
}
