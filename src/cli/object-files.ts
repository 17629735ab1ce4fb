/** Reads Kubernetes objects as `kubectl apply -f` does: from files, folders and standard input. */
import { readFileSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { parseYamlDocuments } from '../adapters/yaml.ts'
import type { KubeObject } from '../ports/cluster.ts'
import { CliError, EXIT_USAGE } from './exit-codes.ts'

export interface FileObject {
  /** Path or `standard input`; '' for an object of the cluster. */
  readonly file: string
  readonly object: KubeObject
}

type IsStrict = Parameters<typeof parseYamlDocuments>[1]

/**
 * `paths`: files, folders, or `-` for standard input. Ignores what is no Kubernetes object. `isStrict`: see
 * parseYamlDocuments.
 */
export async function readObjectFiles(
  paths: readonly string[],
  isStrict?: IsStrict,
): Promise<FileObject[]> {
  const objects: FileObject[][] = []
  for (const path of paths) {
    if (path === '-') {
      const input = await buffer(process.stdin)
      objects.push(parseObjects('standard input', () => input, isStrict))
    } else {
      const read = (file: string) => parseObjects(file, () => readFileSync(file), isStrict)
      objects.push(listFiles(path).flatMap(read))
    }
  }
  return objects.flat()
}

/** Returns `FILE: KIND/NAME`, without the parts that are unknown. */
export function describeObject({ file, object: { kind, metadata } }: FileObject): string {
  const name = typeof metadata?.name === 'string' ? metadata.name : ''
  return [file, kind && `${kind}/${name}`].filter(Boolean).join(': ')
}

/** Returns the files of a folder that kubectl would read, too. */
function listFiles(path: string): string[] {
  try {
    if (!statSync(path).isDirectory()) return [path]
    const names = readdirSync(path).filter((name) => /\.(ya?ml|json)$/.test(name))
    const files = names.sort().map((name) => join(path, name))
    return files.filter((file) => !statSync(file).isDirectory())
  } catch (error) {
    throw new CliError(EXIT_USAGE, `cannot read ${path}: ${(error as Error).message}`)
  }
}

function parseObjects(file: string, read: () => Uint8Array, isStrict: IsStrict): FileObject[] {
  try {
    const objects = parseYamlDocuments(read(), isStrict).flatMap(flattenList)
    return objects.map((object) => ({ file, object }))
  } catch (error) {
    throw new CliError(EXIT_USAGE, `${file}: ${(error as Error).message}`)
  }
}

/** Returns the items of a List, as `kubectl get -o yaml` prints it. */
function flattenList(object: unknown): KubeObject[] {
  if (typeof object !== 'object' || object === null) return []
  const { items, apiVersion = '', kind = '' } = object as Readonly<Record<string, unknown>>
  if (Array.isArray(items)) return items.flatMap(flattenList)
  // Files of other programs, such as Grafana's, have `apiVersion: 1`.
  return typeof apiVersion === 'string' && typeof kind === 'string' ? [object as KubeObject] : []
}
