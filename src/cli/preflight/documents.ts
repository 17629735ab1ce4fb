/** Parses each YAML document of a file by itself, so that a template or a syntax error hides no other document. */
import { removeEmptyKeys } from '../../core/config/legacy/remove-empty-keys.ts'
import { NOT_UNICODE, decodeText } from '../../core/text.ts'
import { isChecked } from './checks/file-checks.ts'
import type { EmbeddedRequest, FileFinding } from './checks/file-findings.ts'
import { hasDirective, hasMarker } from './checks/placeholders.ts'
import { parseFile } from '../object-files.ts'
import { findEmbeddedRequests } from './embedded-requests.ts'
import { hasKeyword, isCrd, mayBeOurs, mayHaveKeyword } from './keywords.ts'

export interface FileDocument {
  readonly file: string
  readonly line: number
  /** Without comments. */
  readonly text: string
  /** Empty if the text is no valid YAML. */
  readonly objects: ReturnType<typeof parseFile>
  /** In the objects that are neither Services nor of metallb.io. */
  readonly requests?: readonly EmbeddedRequest[]
  readonly isTemplate?: true
  /** Message of the parser, which names the line. */
  readonly error?: string
  /** Why the document was not parsed. */
  readonly obstacle?: string
}

/** The parser needs about 100 bytes of memory for each character. */
const MAX_DOCUMENT_MIB = 1
const MAX_DEPTH = 100
const TOO_DEEP = `a document with more than ${MAX_DEPTH} levels`

/** `isWanted`: the documents count even without a keyword. */
export function parseDocuments(file: string, bytes: Buffer, isWanted = false): FileDocument[] {
  if (!isWanted && !mayHaveKeyword(bytes)) return []
  const text = decodeText(bytes)
  if (text === undefined)
    return [{ file, line: 1, text: bytes.toString('latin1'), objects: [], error: NOT_UNICODE }]
  let nextLine = 1
  return splitDocuments(text).flatMap((source) => {
    const line = nextLine
    nextLine += countLineEnds(source)
    if (!isWanted && (!hasKeyword(source) || isCrd(source))) return []
    const code = source.replace(/(?:^|[ \t])#(?!\{).*/gm, '')
    if (!isWanted && !hasKeyword(code)) return []
    // Without a copy, the part would keep the whole file in memory.
    return parseDocument({ file, line, text: Buffer.from(code).toString(), objects: [] }, source)
  })
}

function splitDocuments(text: string): string[] {
  const starts = [0, ...Array.from(text.matchAll(/\n---(?=\s|$)/g), ({ index }) => index + 1)]
  return starts.map((start, i) => text.slice(start, starts[i + 1]))
}

function countLineEnds(text: string): number {
  let count = 0
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) count++
  return count
}

/** In `[${A}]`, the braces of a variable are a syntax error. */
const VARIABLE = /\$\{[^{}\n]*\}/g

function parseDocument(empty: FileDocument, source: string): FileDocument {
  if (source.length > MAX_DOCUMENT_MIB * 2 ** 20)
    return { ...empty, obstacle: `a document of more than ${MAX_DOCUMENT_MIB} MiB` }
  if (hasDeepBrackets(source)) return { ...empty, obstacle: TOO_DEEP }
  // The directive `%YAML` belongs to the next document.
  const yaml = source.replace(/^%(?:YAML|TAG) .*/gm, '')
  const asWritten = parseObjects(empty, yaml)
  const parsed =
    asWritten.error !== undefined && yaml.includes('${')
      ? parseObjects(
          empty,
          yaml.replace(VARIABLE, (it) => it.replace(/[^$\w]/g, '')),
        )
      : asWritten
  if (hasDirective(source)) return { ...empty, ...(!parsed.error && parsed), isTemplate: true }
  const error = findMissingSeparator(empty)
  if (error) return { ...empty, error }
  return parsed.error !== undefined && hasMarker(empty.text.replace(VARIABLE, ''))
    ? { ...empty, isTemplate: true }
    : parsed
}

/** Of two objects in one document, kubectl applies only the last, and kustomize none. */
function findMissingSeparator({ text, line }: FileDocument): string | undefined {
  const [version, kind] = [/^apiVersion:/gm, /^kind:/gm].map((it) => [...text.matchAll(it)][1])
  if (!version || !kind || !mayBeOurs(text) || /^\.\.\./m.test(text)) return undefined
  const second = line + countLineEnds(text.slice(0, Math.min(version.index, kind.index)))
  return `line ${second}: a second object begins in the same document: insert a line with --- above it`
}

function parseObjects(empty: FileDocument, yaml: string): FileDocument {
  const { file, line } = empty
  const firstLine = () => line
  const shift = (message: string) =>
    message.replace(/(?<=\bline )\d+/g, (number) => String(Number(number) + line - 1))
  try {
    const parsed = parseFile(file, Buffer.from(yaml))
    if (parsed.some(({ object }) => isDeeper(object, MAX_DEPTH)))
      return { ...empty, obstacle: TOO_DEEP }
    const objects = parsed.map(({ object, notes, lineOf }) => ({
      file,
      object: removeEmptyKeys(object) as typeof object,
      notes: notes.map((note) => shift(note.slice(file.length + 2))),
      // `lineOf` holds the whole syntax tree in memory.
      lineOf: isChecked(object) ? (path: string) => lineOf(path) + line - 1 : firstLine,
    }))
    const requests = parsed
      .filter(({ object }) => !isChecked(object))
      .flatMap(({ object, lineOf }) =>
        findEmbeddedRequests(object, { file, lineOf: (path) => lineOf(path) + line - 1 }),
      )
    return { ...empty, objects, requests }
  } catch (error) {
    const { message } = error as Error
    // The parser is recursive, and reports the overflow of the stack as a syntax error.
    if (message.includes('Maximum call stack')) return { ...empty, obstacle: TOO_DEEP }
    return { ...empty, error: shift(message) }
  }
}

/** Saves the parser seconds. The margin is for brackets within texts. */
function hasDeepBrackets(source: string): boolean {
  let depth = 0
  for (const [bracket] of source.matchAll(/[[\]{}]/g)) {
    depth = bracket === '[' || bracket === '{' ? depth + 1 : Math.max(0, depth - 1)
    if (depth > 10 * MAX_DEPTH) return true
  }
  return false
}

const isDeeper = (value: unknown, levels: number): boolean =>
  typeof value === 'object' &&
  value !== null &&
  (levels === 0 || Object.values(value).some((it) => isDeeper(it, levels - 1)))

/** `text`: of the parser, which names the line. */
export function toFinding(status: FileFinding['status'], file: string, text: string): FileFinding {
  const line = Number(/\bline (\d+)/.exec(text)?.[1] ?? 1)
  return { status, text: text.replace(/^line \d+: /, ''), file, line }
}
