/** Reads Kubernetes objects as `kubectl apply -f` does: from files, folders and standard input. */
import { existsSync, lstatSync, readFileSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { parseNotedDocuments } from '../adapters/yaml.ts'
import { decodeText } from '../core/text.ts'
import type { KubeObject } from '../ports/cluster.ts'
import { CliError, EXIT_USAGE } from './exit-codes.ts'

export interface FileObject {
  /** Path or `standard input`; '' for an object of the cluster. */
  readonly file: string
  readonly object: KubeObject
  /** Where its document is not read as it is written. */
  readonly notes?: readonly string[]
}

type IsStrict = Parameters<typeof parseNotedDocuments>[1]

/**
 * `paths`: files, folders, or `-` for standard input. Ignores what is no Kubernetes object. `isStrict`: see
 * parseNotedDocuments.
 */
export async function readObjectFiles(
  paths: readonly string[],
  isStrict?: IsStrict,
): Promise<FileObject[]> {
  const objects: FileObject[][] = []
  for (const path of paths) {
    const input = path === '-' ? await buffer(process.stdin) : undefined
    for (const file of input ? ['standard input'] : listFiles(path)) {
      try {
        objects.push(parseFile(file, input ?? readFileSync(file), isStrict))
      } catch (error) {
        throw new CliError(EXIT_USAGE, `${file}: ${(error as Error).message}`)
      }
    }
  }
  return objects.flat()
}

/** Returns `FILE: KIND/NAME`, without the parts that are unknown. */
export function describeObject({ file, object: { kind, metadata } }: FileObject): string {
  const name = typeof metadata?.name === 'string' ? metadata.name : ''
  return [file, kind && `${kind}/${name}`].filter(Boolean).join(': ')
}

/** Returns the files of a folder that kubectl would read, too. `isRecursive`: also kustomizations, and subfolders that are not hidden. */
export function listFiles(path: string, isRecursive = false): string[] {
  const list = (folder: string): string[] =>
    readdirSync(folder)
      .sort()
      .flatMap((name) => {
        const file = join(folder, name)
        if (lstatSync(file).isDirectory())
          return isRecursive && !name.startsWith('.') ? list(file) : []
        // `existsSync` is false for a broken link and for a loop of links.
        const isFolder = () => existsSync(file) && statSync(file).isDirectory()
        const isWanted = /\.(ya?ml|json)$/.test(name) || (isRecursive && name === 'Kustomization')
        return isWanted && !isFolder() ? file : []
      })
  try {
    return statSync(path).isDirectory() ? list(path) : [path]
  } catch (error) {
    throw new CliError(EXIT_USAGE, `cannot read ${path}: ${(error as Error).message}`)
  }
}

/** Returns the objects with the lines of their fields. Throws an error that names the line. */
export function parseFile(file: string, bytes: Uint8Array, isStrict?: IsStrict) {
  rejectJsonComments(decodeText(bytes) ?? '')
  return parseNotedDocuments(bytes, isStrict).flatMap((document) => {
    const notes = document.notes.map((note) => `${file}: ${note}`)
    return flattenList(document.content).map(({ object, prefix }) => {
      return { file, object, notes, lineOf: (path: string) => document.lineOf(prefix + path) }
    })
  })
}

const JSON_START = /^\s*(?:\/[/*]|\{\s*["/])/
/** Other programs allow comments in their files, which can be in the same folder. */
const OUR_JSON_KEY = /"(?:apiVersion|configInline|address-pools)"\s*:/
const STRING_OR_COMMENT = /"(?:[^"\\]|\\.)*"|#.*|(?<![^\s,{[])\/[/*]/g

/** To YAML, a comment of JavaScript is a part of the next key, which then seems to be missing. */
function rejectJsonComments(text: string): void {
  if (!JSON_START.test(text) || !OUR_JSON_KEY.test(text)) return
  const comment = [...text.matchAll(STRING_OR_COMMENT)].find(([token]) => token.startsWith('/'))
  if (!comment) return
  const line = text.slice(0, comment.index).split('\n').length
  throw new Error(
    `line ${line}: JSON has no comments: delete the one that begins with ${comment[0]}`,
  )
}

/** Returns the items of a List, as `kubectl get -o yaml` prints it, with the start of their paths. */
function flattenList(object: unknown, prefix = ''): { object: KubeObject; prefix: string }[] {
  if (typeof object !== 'object' || object === null) return []
  const { items, apiVersion = '', kind = '' } = object as Readonly<Record<string, unknown>>
  if (Array.isArray(items))
    return items.flatMap((it, i) => flattenList(it, `${prefix}items[${i}].`))
  // Files of other programs, such as Grafana's, have `apiVersion: 1`.
  return typeof apiVersion === 'string' && typeof kind === 'string'
    ? [{ object: object as KubeObject, prefix }]
    : []
}
