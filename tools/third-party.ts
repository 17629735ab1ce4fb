/** Licenses and SBOM of the npm packages in the image. */
import { execFileSync } from 'node:child_process'
import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export interface Package {
  readonly name: string
  readonly version: string
  /** SPDX expression. */
  readonly license: string
  /** License file, or the license section of the README, or ''. */
  readonly text: string
}

/**
 * Allowed licenses: they require at most that their text is distributed with the program.
 * test/repository/arch/supply.test.ts checks them.
 */
export const ALLOWED_LICENSES = [
  'MIT',
  'ISC',
  'Apache-2.0',
  'BSD-2-Clause',
  'BSD-3-Clause',
  '0BSD',
  'Unlicense',
]

/** Returns the packages that contain `files` (paths relative to `root`), sorted by name. */
export function packagesOf(root: string, files: readonly string[]): Package[] {
  const folders = new Set(files.flatMap((file) => folderOf(file) ?? []))
  return [...folders]
    .map((folder) => read(join(root, folder)))
    .sort((a, b) => (key(a) < key(b) ? -1 : 1))
}

const key = ({ name, version }: { name: string; version: string }) => `${name}@${version}`

/** `node_modules/a/node_modules/@b/c/d.js` → `node_modules/a/node_modules/@b/c`. */
const folderOf = (file: string): string | undefined =>
  /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file)?.[0]

function read(folder: string): Package {
  const { name, version, license } = JSON.parse(
    readFileSync(join(folder, 'package.json'), 'utf8'),
  ) as { name: string; version: string; license?: string }
  // koffi's packages for each architecture have no license file; it is in koffi.
  const home = name.startsWith('@koromix/koffi-') ? join(folder, '../../koffi') : folder
  return { name, version, license: license ?? 'unknown', text: licenseText(home) }
}

function licenseText(folder: string): string {
  const files = globSync('*', { cwd: folder }).filter((it) =>
    /^(licen[cs]e|copying|notice)/i.test(it),
  )
  if (files.length > 0) {
    return files
      .sort()
      .map((file) => readFileSync(join(folder, file), 'utf8').trim())
      .join('\n\n')
  }
  const readme = join(folder, 'README.md')
  const text = existsSync(readme) ? readFileSync(readme, 'utf8') : ''
  return /^#+ *licen[cs]e\b.*\n([^]*)/im.exec(text)?.[1]?.trim() ?? ''
}

/** Returns the file THIRD-PARTY-LICENSES: a table, followed by all texts. */
export function licenseReport(packages: readonly Package[]): string {
  const rows = packages.map((it) => `${key(it).padEnd(44)} ${it.license}`)
  const texts = packages.map((it) => `${'─'.repeat(80)}\n${key(it)} (${it.license})\n\n${it.text}`)
  return `npm packages in Bellwether and their licenses.\n\n${rows.join('\n')}\n\n${texts.join('\n\n')}\n`
}

interface Component {
  readonly name: string
  readonly version: string
  readonly 'bom-ref': string
}

interface Bom {
  serialNumber?: string
  readonly metadata: { timestamp?: string; readonly component: { name: string } }
  components: Component[]
  dependencies: { readonly ref: string; dependsOn: string[] }[]
}

/**
 * Returns the CycloneDX SBOM of these packages and of Node, created by npm from the lock file in `root`.
 * Reproducible: without timestamp and serial number.
 */
export function sbom(root: string, packages: readonly Package[]): string {
  const argv = ['sbom', '--package-lock-only', '--omit=dev', '--sbom-format', 'cyclonedx']
  const output = execFileSync('npm', argv, { cwd: root, encoding: 'utf8', maxBuffer: 64 << 20 })
  const bom = JSON.parse(output) as Bom
  delete bom.serialNumber
  delete bom.metadata.timestamp
  // npm uses the name of the folder.
  bom.metadata.component.name = 'bellwether'
  const shipped = new Set(packages.map(key))
  const removed = new Set(
    bom.components.filter((it) => !shipped.has(key(it))).map((it) => it['bom-ref']),
  )
  const node = process.versions.node
  bom.components = [
    // The image needs the optional packages, too.
    ...bom.components
      .filter((it) => !removed.has(it['bom-ref']))
      .map((it) => ({ ...it, scope: 'required' })),
    { type: 'platform', name: 'node', version: node, 'bom-ref': `node@${node}` } as never,
  ]
  bom.dependencies = bom.dependencies
    .filter(({ ref }) => !removed.has(ref))
    .map((it) => ({ ...it, dependsOn: it.dependsOn.filter((ref) => !removed.has(ref)) }))
  return JSON.stringify(bom, null, 2) + '\n'
}
