/**
 * The manual and the examples of a release. Each page but the README (readme.ts) marks the passages that differ from those of a branch:
 *
 *   <!-- checkout -->Text that a release omits.<!-- /checkout -->
 *   <!-- release: Text that only a release has, with {version}, {registry} and {url}. -->
 */
import { releaseReadme } from './readme.ts'

export interface ReleaseNames {
  readonly version: string
  readonly registry: string
  readonly url: string
}

const CHECKOUT_PASSAGE = /<!-- checkout -->[^]*?<!-- \/checkout -->/g
export const RELEASE_PASSAGE = /<!-- release:\s([^]*?)\s-->/g

export function releasePage(text: string, names: ReleaseNames, path: string): string {
  const fill = (passage: string) =>
    passage.replaceAll(/\{(version|registry|url)\}/g, (_, name: keyof ReleaseNames) => names[name])
  if (path === 'README.md') return fill(releaseReadme(text))
  return text
    .replaceAll(CHECKOUT_PASSAGE, '')
    .replaceAll(RELEASE_PASSAGE, (_, passage: string) => fill(passage))
    .replaceAll(/\n{3,}/g, '\n\n')
}

/** Names the published image and charts in an example. A published chart needs no value `image`. */
export const releaseExample = (text: string, { version, registry }: ReleaseNames): string =>
  text
    .replaceAll(/^ *image: \{ repository: registry\.example\.com\/bellwether,.*\n/gm, '')
    .replaceAll(/(localhost|(images|registry)\.example\.com)(?=\/(bellwether|charts))/g, registry)
    .replaceAll(/(?<=(newTag|targetRevision|version): '?)(0\.1\.0|\*)/g, version)
    .replaceAll(/file:\/\/\S+\/charts\/bellwether/g, `oci://${registry}/charts`)
