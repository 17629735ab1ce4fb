/** Image of a release: one manifest list for all architectures. */
import { build, pushList, sbomIn, untag, withFilesOf } from '../host/buildah.ts'
import type { ImageArch } from '../host/buildah.ts'
import { locked } from '../host/cache.ts'
import { step } from '../host/progress.ts'
import { resolveBase } from '../image/base.ts'
import type { ReleaseRequest } from './request.ts'
import type { SourceTree } from './source-tree.ts'
import { startImage } from './start-image.ts'

const ARCHITECTURES: readonly ImageArch[] = ['amd64', 'arm64']

export interface ReleasedImage {
  /** Name with tag. */
  readonly name: string
  /** Digest of the manifest list. */
  readonly digest: string
  /** The base image, with its digest. */
  readonly base: string
  /** CycloneDX SBOM by architecture. */
  readonly sboms: ReadonlyMap<string, string>
}

/** Builds and starts the image for each architecture, and then pushes them together. */
export function releaseImage(
  { folder, commit }: SourceTree,
  name: string,
  { version, base: wanted, noCache }: ReleaseRequest,
): Promise<ReleasedImage> {
  const labels = [
    'org.opencontainers.image.title=Bellwether',
    'org.opencontainers.image.licenses=Apache-2.0',
    `org.opencontainers.image.version=${version}`,
    `org.opencontainers.image.revision=${commit}`,
  ]
  return locked('images', async () => {
    // Once, because the tag can move between the builds.
    const base = await resolveBase(wanted)
    const images: string[] = []
    const sboms = new Map<string, string>()
    for (const arch of ARCHITECTURES) {
      const image = `localhost/bellwether-release:${version}-${arch}`
      await step(
        `image for ${arch}`,
        () => build(image, folder, { arch, base, labels, noCache, pull: true }),
        'about 3 min the first time',
      )
      images.push(image)
      await step(`starting the image for ${arch}`, () =>
        withFilesOf(image, arch, (root) => startImage(root, arch)),
      )
      sboms.set(arch, await withFilesOf(image, arch, sbomIn))
    }
    const digest = await step(`pushing ${name}`, () => pushList(images, name))
    for (const image of images) await untag(image)
    return { name, digest, base, sboms }
  })
}
