/** Reads which files a kustomization names, and whether kustomize can render it without a download. */
import { existsSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseYamlDocuments } from '../../adapters/yaml.ts'
import { listValues, selectValues } from './checks/field-values.ts'
import { hasMarker } from './checks/placeholders.ts'
import { KUSTOMIZATION_FILES } from './keywords.ts'
import { isFile, toRealPath } from './read-files.ts'

/** All paths are real paths, as in kustomize. */
export interface Kustomization {
  /** Its own file, and those of its patches. */
  readonly settings: readonly [string, ...string[]]
  /** The files and folders of resources and components. */
  readonly parts: readonly string[]
  /** The local parts that do not exist, as they are written. */
  readonly missing?: readonly string[]
  readonly isComponent?: boolean
  readonly hasUnknownPatch?: boolean
  /** Why kustomize must not run on it. */
  readonly obstacle?: string | undefined
}

/** The file of a generator can be `KEY=URL`. */
const REMOTE = /^(?:[^=\n]*=)?(?:(?:https?|ssh|file|git):[/:]|github\.com[/:]|[\w-]+@[\w.-]+[/:])/i
/** kustomize loads no value of these fields. */
const DATA_FIELD = /annotations|literals|images/i

export function readKustomization(folder: string): Kustomization | undefined {
  const file = KUSTOMIZATION_FILES.map((it) => toRealPath(join(folder, it))).find(isFile)
  if (file === undefined) return undefined
  const toPath = (name: string) => toRealPath(resolve(folder, name))
  try {
    const documents = parseYamlDocuments(readFileSync(file))
    const select = (path: string, all = documents) => all.flatMap((it) => selectValues(it, path))
    // The configuration of a plugin is a file or a text, and can name further files.
    const plugins = select('generators|transformers|validators').flatMap((it) =>
      parseYamlDocuments(isFile(toPath(it)) ? readFileSync(toPath(it)) : Buffer.from(it)),
    )
    const patches = select('(patches|replacements|transformers).*|paths?', [
      ...documents,
      ...plugins,
    ])
    const urls = listValues([documents, plugins]).filter(({ text }) => REMOTE.test(text))
    const parts = select('resources|bases|components')
    return {
      settings: [file, ...patches.map(toPath).filter(isFile)],
      parts: parts.map(toPath),
      missing: parts.filter((it) => !REMOTE.test(it) && !hasMarker(it) && !existsSync(toPath(it))),
      isComponent: select('kind').includes('Component'),
      hasUnknownPatch:
        select('transformers').length > 0 ||
        urls.some(({ path }) => /components|patches/.test(path)),
      obstacle: [
        select('helmChart.*').length > 0 && 'it needs Helm',
        urls.some(({ path }) => !DATA_FIELD.test(path)) && 'it needs a remote file',
        // A folder could compute a configuration with a URL.
        plugins.some((it) => typeof it === 'string') && 'a generator or transformer is not a file',
      ].find((it) => it !== false),
    }
  } catch (error) {
    return { settings: [file], parts: [], obstacle: `it is invalid: ${(error as Error).message}` }
  }
}
