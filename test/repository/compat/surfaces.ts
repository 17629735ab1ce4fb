/** Surfaces of a release, or of the present sources: all names on which users, scripts and other releases rely. */
import { execFileSync } from 'node:child_process'
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseAllDocuments } from 'yaml'
import { listJsonPaths } from './json-paths.ts'
import { projectFiles } from '../files.ts'

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))

/** Sorted lines, by the name of the surface. */
export type Surfaces = Readonly<Record<string, readonly string[]>>

function copyWorkingTree(tree: string): void {
  for (const file of projectFiles()) cpSync(join(ROOT, file), join(tree, file))
}

/** Copies the sources of a commit, or of the working tree, to a temporary folder. */
function copySources(commit?: string): string {
  const tree = mkdtempSync(join(tmpdir(), 'bellwether-compat-'))
  if (commit === undefined) copyWorkingTree(tree)
  else execFileSync('sh', ['-c', `git archive ${commit} | tar -xf - -C "$0"`, tree], { cwd: ROOT })
  const [lock, ours] = [tree, ROOT].map((it) => readFileSync(join(it, 'package-lock.json'), 'utf8'))
  if (lock === ours) symlinkSync(join(ROOT, 'node_modules'), join(tree, 'node_modules'))
  else execFileSync('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund'], { cwd: tree })
  return tree
}

/** Returns the surfaces of a commit, or of the working tree. */
export function readSurfaces(commit?: string): Surfaces {
  const tree = copySources(commit)
  try {
    return listSurfaces(tree)
  } finally {
    rmSync(tree, { recursive: true })
  }
}

/** Changes files in `tree`. */
function listSurfaces(tree: string): Surfaces {
  const find = (files: string, pattern: RegExp) =>
    globSync(files, { cwd: tree, exclude: ['**/*.test.ts'] }).flatMap((file) =>
      [...readFileSync(join(tree, file), 'utf8').matchAll(pattern)].map((match) =>
        match.slice(1).join(' '),
      ),
    )
  const parse = (files: string) =>
    globSync(files, { cwd: tree }).flatMap((file) =>
      parseAllDocuments(readFileSync(join(tree, file), 'utf8')).map(
        (it) => it.toJS() as KubeObject | null,
      ),
    )
  const literals = find('src/{adapters,controller,core,speaker}/**/*.ts', /'([\w/-]+)'/g)
  const documented = new Set(find('{CHANGELOG.md,docs/**/*.md}', /`(\w+)`/g))
  const reason = /^(?:[A-Z]+[a-z]+[A-Z]\w+|nodeAssigned|no\w+IPFamily)$/
  const jsonPaths = listJsonPaths(tree)
  const probe = fileURLToPath(new URL('probe.ts', import.meta.url))
  const output = execFileSync(process.execPath, [probe], { cwd: tree, encoding: 'utf8' })
  const { flags, ...probed } = JSON.parse(output) as Record<
    'flags' | 'metrics' | 'messages',
    string[]
  >
  const surfaces = {
    ...probed,
    alerts: find('manifests/prometheus/*.yaml', /alert: (\w+)/g),
    annotations: find(
      'docs/reference/annotations.md',
      /^\| (\w+) +\| (annotation|label) `(\S+)`/gm,
    ),
    'chart-values': parse('charts/*/values.yaml').flatMap((it) => flatten(it)),
    'custom-resources': parse('crds/*.yaml').flatMap(listFields),
    'event-reasons': literals.filter((it) => reason.test(it) && documented.has(it)),
    flags: [
      ...flags,
      ...find('src/cli/flags.ts', /^ {2}'?([a-z-]+)'?: \{/gm).map(
        (it) => `kubectl bellwether --${it}`,
      ),
    ],
    'http-routes': literals.filter((it) => /^\/(?!api|etc|proc|run|tmp|var)[a-z]/.test(it)),
    'json-keys': jsonPaths,
    'log-events': find(
      'docs/reference/logs.md',
      /(?<=^\| (?:`\S+`, )?)`([a-z][a-z0-9]*(?:-[a-z0-9]+)*)`(?=(?:, `\S+`)? *\| [a-z, ]+ *\|)/gm,
    ),
    'make-targets': find('Makefile', /^([a-z-]+):.*##/gm),
    objects: parse('manifests/**/*.yaml').flatMap((it) =>
      it?.metadata
        ? [[it.kind, it.metadata.namespace, it.metadata.name].filter(Boolean).join(' ')]
        : [],
    ),
  }
  const sorted = Object.entries(surfaces).map(([name, lines]) => [name, [...new Set(lines)].sort()])
  return Object.fromEntries(sorted) as Surfaces
}

interface KubeObject {
  readonly kind: string
  readonly metadata?: { readonly namespace?: string; readonly name: string }
  readonly spec?: {
    readonly names: { readonly kind: string }
    readonly versions: readonly {
      readonly name: string
      readonly schema: { readonly openAPIV3Schema: object }
    }[]
  }
}

/** Lists the values: `speaker.enabled = true`, `args[] = "a"`. */
function flatten(value: unknown, path = ''): string[] {
  const entries = typeof value === 'object' && value !== null ? Object.entries(value) : []
  if (entries.length === 0) return [`${path} = ${JSON.stringify(value)}`]
  return entries.flatMap(([key, it]) =>
    flatten(it, Array.isArray(value) ? `${path}[]` : path === '' ? key : `${path}.${key}`),
  )
}

/** Lists the types, defaults and enums of a CustomResourceDefinition. */
const listFields = (crd: KubeObject | null): string[] =>
  (crd?.spec?.versions ?? []).flatMap(({ name, schema }) =>
    flatten(schema.openAPIV3Schema, `${crd?.spec?.names.kind} ${name}`)
      .filter((line) => /\.(type|default\b.*|enum\[\]) = /.test(line))
      .map((line) => line.replaceAll('.properties.', '.').replaceAll('.items.', '[].')),
  )
