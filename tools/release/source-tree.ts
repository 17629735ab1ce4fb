/** Source tree of a release: the files of the commit, with the version and the image of the release. */
import { globSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { must } from '../host/processes.ts'
import { releaseChangelog } from './changelog.ts'
import { releaseExample, releasePage } from './pages.ts'
import type { ReleaseRequest } from './request.ts'

export interface SourceTree {
  readonly folder: string
  readonly commit: string
  /** Time of the commit, in seconds since 1970. Files of the release have no other time. */
  readonly epoch: number
}

/** Exports the current commit of the repository to an empty folder, and writes the names of the release into it. */
export async function exportSources(
  repository: string,
  folder: string,
  request: ReleaseRequest,
): Promise<SourceTree> {
  mkdirSync(folder, { recursive: true })
  const git = (...args: string[]) => must(['git', '-C', repository, ...args])
  const commit = (await git('rev-parse', 'HEAD')).trim()
  const epoch = Number(await git('show', '--no-patch', '--format=%ct', commit))
  await must(['sh', '-c', 'git -C "$0" archive "$1" | tar -x -C "$2"', repository, commit, folder])
  setVersion(folder, request.version)
  setPublication(folder, request)
  symlinkSync(join(repository, 'node_modules'), join(folder, 'node_modules'))
  return { folder, commit, epoch }
}

/** Writes the version to package.json, the lock file, the chart and the changelog. */
export function setVersion(folder: string, version: string): void {
  const edit = (path: string, pattern: RegExp, replacement: string) => {
    const file = join(folder, path)
    const text = readFileSync(file, 'utf8')
    if (!pattern.test(text)) throw new Error(`${path}: expected ${pattern}`)
    writeFileSync(file, text.replace(pattern, replacement))
  }
  edit('package.json', /"version": ".*"/, `"version": "${version}"`)
  // The first two are those of the project.
  const project =
    /^(\{\s*"name": "bellwether",\s*"version": )".*?"([^]*?"name": "bellwether",\s*"version": )".*?"/
  edit('package-lock.json', project, `$1"${version}"$2"${version}"`)
  edit('charts/bellwether/Chart.yaml', /^version: .*$/m, `version: ${version}`)
  edit('charts/bellwether/Chart.yaml', /^appVersion: .*$/m, `appVersion: ${version}`)
  const changelog = join(folder, 'CHANGELOG.md')
  writeFileSync(changelog, releaseChangelog(readFileSync(changelog, 'utf8'), version))
}

/** Writes the places of the release to the plugin, the examples and the manual. */
function setPublication(folder: string, { version, registry, url = '' }: ReleaseRequest): void {
  const json = JSON.stringify({ registry, url }, undefined, 2)
  writeFileSync(join(folder, 'src/cli/published.json'), `${json}\n`)
  const rewrite = (patterns: string[], convert: typeof releasePage) => {
    for (const path of globSync(patterns, { cwd: folder })) {
      const file = join(folder, path)
      writeFileSync(file, convert(readFileSync(file, 'utf8'), { version, registry, url }, path))
    }
  }
  rewrite(['examples/**/*.yaml'], releaseExample)
  if (url) rewrite(['*.md', 'docs/**/*.md'], releasePage)
}

/** Writes the name of the image to the manifests and the chart. */
export async function setImage({ folder }: SourceTree, image: string): Promise<void> {
  writeFileSync(join(folder, 'IMAGE'), `${image}\n`)
  await must([process.execPath, 'tools/generate.ts'], { cwd: folder })
}
