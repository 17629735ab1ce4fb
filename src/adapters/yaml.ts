/** Parses YAML and JSON as kubectl does: YAML 1.1 with merge keys, several documents, JSON objects one after the other. */
import { LineCounter, isScalar, parseAllDocuments, visit } from 'yaml'
import type { Document, Tags } from 'yaml'
import { NOT_UNICODE, decodeText } from '../core/text.ts'

/** For everything that kubectl may read: in YAML 1.1, the texts `no` and `1_000` need quotes. */
export const KUBECTL_YAML = { version: '1.1' } as const

/** Go's parser has neither times (`64512:10` is a text) nor dates. */
const omitTimes = (tags: Tags): Tags =>
  tags.filter(
    (tag) =>
      typeof tag === 'string' ||
      (tag.format !== 'TIME' && tag.tag !== 'tag:yaml.org,2002:timestamp'),
  )

/** Prevents a small file from filling the memory; files of kubectl's users have hundreds. */
const MAX_ALIASES = 100_000

/**
 * Returns the content of each document, null for an empty one. Throws an error of one line that names the line.
 * `asWritten`: numbers and booleans stay texts, so that `0123` can be a password.
 */
export function parseYamlDocuments(bytes: Uint8Array, asWritten = false): unknown[] {
  return parse(bytes, (document, lineAt) => {
    rejectRepeatedKeys(document, lineAt)
    if (asWritten) restoreTexts(document)
  })
}

/** Returns the content of the first document. As in Go, the last of several values of a key counts. */
export const parseYaml = (bytes: Uint8Array): unknown => parse(bytes)[0]

/** Returns the number of the line with this offset. */
type LineAt = (offset: number) => number

function parse(
  bytes: Uint8Array,
  check: (document: Document, lineAt: LineAt) => void = () => undefined,
): unknown[] {
  const text = decodeText(bytes)
  if (text === undefined) throw new Error(NOT_UNICODE)
  const objects = parseJsonObjects(text)
  if (objects) return objects
  const { hidden, templates } = hideTemplates(text)
  const lineCounter = new LineCounter()
  const documents = parseAllDocuments(hidden, {
    lineCounter,
    ...KUBECTL_YAML,
    customTags: omitTimes,
    uniqueKeys: false,
    logLevel: 'error',
  })
  const lineAt = (offset: number) => lineCounter.linePos(offset).line
  return documents.map((document) => {
    const [error] = document.errors
    if (error) throw new Error([error.message.split('\n')[0], ...findCauses(text)].join(' '))
    rejectUnknownAliases(document, lineAt)
    check(document, lineAt)
    const content = document.toJS({ maxAliasCount: MAX_ALIASES }) as unknown
    return templates.length > 0 ? showTemplates(content, templates) : content
  })
}

const TEMPLATE = /\{\{.*?\}\}|\{%.*?%\}/

/** What the errors of the parser do not name. */
const CAUSES = [
  [TEMPLATE, 'is a placeholder: render the file first'],
  [/^ *```.*/m, 'belongs to Markdown: delete the line'],
  [/[\u00a0\u2000-\u200b\u202f\u3000]/, 'is not the usual space: type it again'],
] as const

const findCauses = (text: string): string[] =>
  CAUSES.flatMap(([pattern, problem]) => {
    const match = pattern.exec(text)
    if (!match) return []
    const line = text.slice(0, match.index).split('\n').length
    const code = match[0].charCodeAt(0)
    const found = code < 128 ? match[0].trim() : `U+${code.toString(16).padStart(4, '0')}`
    return `line ${line}: ${found} ${problem}`
  })

/** To YAML, `{{ name }}` is a map. */
function hideTemplates(text: string) {
  const templates: string[] = []
  const hide = (template: string) => `\ue000${templates.push(template) - 1}\ue001`
  return { hidden: text.replaceAll(new RegExp(TEMPLATE, 'g'), hide), templates }
}

function showTemplates(value: unknown, templates: readonly string[]): unknown {
  const show = (text: string) =>
    text.replace(/\ue000(\d+)\ue001/g, (_, index: string) => templates[Number(index)] ?? '')
  if (typeof value === 'string') return show(value)
  if (Array.isArray(value)) return value.map((it) => showTemplates(it, templates))
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value).map(([key, it]) => [show(key), showTemplates(it, templates)]),
  )
}

/** The first of two lists with the same key would be lost. */
function rejectRepeatedKeys(document: Document, lineAt: LineAt): void {
  visit(document, {
    Map: (_, { items }) => {
      const offsets = new Map<unknown, number>()
      for (const { key } of items) {
        if (!isScalar(key) || key.value === '<<') continue
        const offset = key.range?.[0] ?? 0
        const first = offsets.get(key.value)
        if (first !== undefined) {
          throw new Error(
            `line ${lineAt(offset)}: "${String(key.value)}" is already in line ${lineAt(first)}: write both values below one of them`,
          )
        }
        offsets.set(key.value, offset)
      }
    },
  })
}

function restoreTexts(document: Document): void {
  visit(document, {
    Scalar: (_, node) => {
      if (typeof node.value === 'number' || typeof node.value === 'boolean')
        node.value = node.source
    },
  })
}

/** An unquoted text such as `*.example.com` is an alias for YAML. */
function rejectUnknownAliases(document: Document, lineAt: LineAt): void {
  const anchors = new Set<string>()
  visit(document, {
    Node: (_, node) => {
      if ('anchor' in node && node.anchor !== undefined) anchors.add(node.anchor)
    },
    Alias: (_, { source, range }) => {
      if (anchors.has(source)) return
      throw new Error(`line ${lineAt(range?.[0] ?? 0)}: quote the text that starts with *${source}`)
    },
  })
}

/** Returns undefined unless the text consists of JSON objects, as `jq '.items[]'` prints them. */
function parseJsonObjects(text: string): unknown[] | undefined {
  if (!text.trimStart().startsWith('{')) return undefined
  const ends: number[] = []
  let depth = 0
  for (const { 0: token, index } of text.matchAll(/"(?:[^"\\]|\\.)*"|[{}]/g)) {
    if (token === '{') depth++
    if (token === '}' && --depth === 0) ends.push(index + 1)
  }
  try {
    const objects = ends.map((end, index) => text.slice(ends[index - 1] ?? 0, end))
    if (text.slice(ends.at(-1) ?? 0).trim() !== '') return undefined
    return objects.map((object) => JSON.parse(object) as unknown)
  } catch {
    // YAML also has braces.
    return undefined
  }
}
