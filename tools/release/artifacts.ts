/** Files of a release whose image is in the registry already. Also pushes the charts, and signs everything. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { FILES_ARCHIVE } from '../../src/cli/preflight/checks/sources.ts'
import { must } from '../host/processes.ts'
import { step } from '../host/progress.ts'
import { archive } from './archive.ts'
import { releaseCharts } from './chart.ts'
import { checksumFile, checksums } from './checksums.ts'
import { buildExecutables } from './executables.ts'
import type { ReleasedImage } from './image.ts'
import { krewManifest } from './krew.ts'
import { releaseNotes } from './notes.ts'
import { provenance } from './provenance.ts'
import type { ReleaseRequest } from './request.ts'
import { PUBLIC_KEY, sign, signer } from './signatures.ts'
import { setImage } from './source-tree.ts'
import type { SourceTree } from './source-tree.ts'

const MANIFESTS = ['bellwether.yaml', 'bellwether-full.yaml', 'bellwether-single-node.yaml']
/** The folders that commands of the manual name, and the manual, to which the plugin refers. */
const FOLDERS = ['charts/bellwether', 'crds', 'docs', 'examples', 'manifests']

/** Writes all files to the empty `folder`. Returns the names of image and charts with their digests. */
export async function writeArtifacts(
  request: ReleaseRequest,
  sources: SourceTree,
  image: ReleasedImage,
  folder: string,
  publicKey: string | undefined,
): Promise<string[]> {
  const { version, key, url } = request
  const write = (name: string, text: string) => writeFileSync(join(folder, name), text)
  const read = (path: string) => readFileSync(join(sources.folder, path), 'utf8')

  for (const [arch, sbom] of image.sboms) write(`sbom-linux-${arch}.cdx.json`, sbom)
  await setImage(sources, `${image.name}@${image.digest}`)
  for (const name of MANIFESTS) {
    copyFileSync(join(sources.folder, 'manifests', name), join(folder, name))
  }
  await archive(sources.folder, FOLDERS, join(folder, FILES_ARCHIVE), sources.epoch)
  const charts = await releaseCharts(sources, folder, request)
  await packPlugin(sources, folder)
  await buildExecutables(sources, folder)
  if (url !== undefined) write('krew.yaml', krewManifest(version, url, checksums(folder)))
  if (publicKey !== undefined) write(PUBLIC_KEY, publicKey)
  const signedBy = signer(key, process.env)
  const artifacts = { image, charts, signer: signedBy }
  write('release-notes.md', releaseNotes(read('CHANGELOG.md'), request, artifacts))

  const pushed = [image, ...charts].map(({ name, digest }) => ({ name, sha256: digest.slice(7) }))
  const subjects = [...checksums(folder), ...pushed]
  write('provenance.json', provenance(subjects, request, sources, image.base, process.env))
  write('SHA256SUMS', checksumFile(checksums(folder)))
  const names = [image, ...charts].map(({ name, digest }) => `${name}@${digest}`)
  if (signedBy === undefined) console.log('not signed: set KEY to a private key of cosign')
  else await step('signing', () => sign(folder, names, signedBy.sign))
  return names
}

/** Writes the npm package of the kubectl plugin. */
async function packPlugin(sources: SourceTree, folder: string): Promise<void> {
  await must([process.execPath, 'tools/plugin.ts'], { cwd: sources.folder })
  await must(['npm', 'pack', '--silent', '--pack-destination', folder], {
    cwd: join(sources.folder, 'dist/plugin'),
  })
}
