/**
 * Copies Debian's part of the image into its folder: programs, the shared libraries of all programs there, licenses,
 * and the package records by which vulnerability scanners know the versions. Also adds the packages to the SBOM. Works
 * for foreign architectures, whose programs `ldd` cannot run.
 *
 *   node tools/debian-files.ts IMAGE_FOLDER PROGRAM…
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'

const [image = '', ...programs] = process.argv.slice(2)

/** Copies a file to the same path in the image; symbolic links become files. */
function copy(path: string): void {
  mkdirSync(dirname(join(image, path)), { recursive: true })
  cpSync(path, join(image, path), { recursive: true, dereference: true })
}

const readElf = (option: string, file: string): string =>
  execFileSync('readelf', ['--wide', option, file], { encoding: 'utf8' })

/** Returns the path of a library; the folder has the name of the architecture. */
function find(library: string, interpreter: string): string {
  const folders = globSync(['/lib/*-linux-gnu', '/usr/lib/*-linux-gnu'])
  const path = folders
    .filter((folder) => existsSync(join(folder, basename(interpreter))))
    .map((folder) => join(folder, library))
    .find((file) => existsSync(file))
  if (path === undefined) throw new Error(`${library}: not found in ${folders.join(', ')}`)
  return path
}

/** Returns the dynamic linker of a program and all libraries that the files load. */
function libraries(program: string, files: readonly string[]): string[] {
  const [, interpreter = ''] =
    /program interpreter: (\S+)\]/.exec(readElf('--segments', program)) ?? []
  const found = new Set([interpreter])
  const queue = [...files]
  for (let file = queue.pop(); file !== undefined; file = queue.pop()) {
    for (const [, name = ''] of readElf('--dynamic', file).matchAll(/\(NEEDED\).*\[(.+)\]/g)) {
      const path = name === basename(interpreter) ? interpreter : find(name, interpreter)
      if (!found.has(path)) queue.push(path)
      found.add(path)
    }
  }
  return [...found].sort()
}

interface DebianPackage {
  readonly name: string
  readonly version: string
  readonly arch: string
  /** Its entry in dpkg's database. */
  readonly record: string
  /** The source package, by which advisories name it: `glibc`, or `libmnl@1.0.4-3` if its version differs. */
  readonly source: string
}

/** Returns the packages of these files, sorted by name. */
function packagesOf(files: readonly string[]): DebianPackage[] {
  // /lib is a link to /usr/lib; Debian's database has one of both paths.
  const paths = files.flatMap((path) => [path, path.replace(/^\/usr/, '')])
  const { stdout } = spawnSync('dpkg-query', ['--search', ...paths], { encoding: 'utf8' })
  const names = new Set([...stdout.matchAll(/^(\S+): \//gm)].map(([, name = '']) => name))
  return [...names].sort().map((id) => {
    const record = execFileSync('dpkg-query', ['--status', id], { encoding: 'utf8' })
    const field = (name: string) => new RegExp(`^${name}: (.*)$`, 'm').exec(record)?.[1] ?? ''
    return {
      name: field('Package'),
      version: field('Version'),
      arch: field('Architecture'),
      record,
      source: field('Source').replace(/ \((.*)\)/, '@$1') || field('Package'),
    }
  })
}

const native = globSync('app/**/*.node', { cwd: image }).map((path) => join(image, path))
const node = join(image, 'usr/local/bin/node')
const shared = libraries(node, [node, ...programs, ...native])
for (const path of [...programs, ...shared]) copy(path)

const packages = packagesOf([...programs, ...shared])
const texts = packages.map(({ name }) => `/usr/share/doc/${name}/copyright`)
// The base image may lack them.
for (const path of ['/usr/local/LICENSE', '/usr/share/common-licenses', ...texts]) {
  if (existsSync(path)) copy(path)
}

for (const path of ['/etc/os-release', '/etc/debian_version']) copy(path)
const records = join(image, 'var/lib/dpkg/status.d')
mkdirSync(records, { recursive: true })
for (const { name, record } of packages) writeFileSync(join(records, name), record)

const file = join(image, 'app/sbom.json')
const bom = JSON.parse(readFileSync(file, 'utf8')) as { components: object[] }
const release = parseInt(readFileSync('/etc/debian_version', 'utf8'), 10)
const components = packages.map(({ name, version, arch, source }) => {
  const qualifiers = new URLSearchParams({ arch, distro: `debian-${release}`, upstream: source })
  const purl = `pkg:deb/debian/${name}@${encodeURIComponent(version)}?${qualifiers.toString()}`
  return { type: 'library', name, version, purl, 'bom-ref': purl }
})
bom.components.push(...components)
writeFileSync(file, `${JSON.stringify(bom, null, 2)}\n`)
