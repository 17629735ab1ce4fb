/** Parses YAML and JSON as kubectl does: YAML 1.1 with merge keys, several documents, JSON objects one after the other. */
import { LineCounter, isCollection, isScalar, parseAllDocuments, visit } from 'yaml'
import type { Document, Node, ScalarTag, Tags } from 'yaml'
import { NOT_UNICODE, decodeText } from '../core/text.ts'
import { parseYamlNumber } from '../core/yaml-number.ts'
import { isInPassword, isPasswordWithKey, mayBeInPassword } from './yaml-passwords.ts'
import { findOffset } from './yaml-path.ts'

const NUMBER: ScalarTag = {
  tag: 'tag:yaml.org,2002:float',
  default: true,
  // The library calls only this method.
  test: { test: (text: string) => parseYamlNumber(text) !== undefined } as RegExp,
  resolve: parseYamlNumber,
}

/** Go's parser has its own numbers, and neither times (`64512:10` is a text) nor dates. */
const toGoTags = (tags: Tags): Tags => [
  ...tags.filter((it) => typeof it === 'string' || !/:(?:int|float|timestamp)$/.test(it.tag)),
  NUMBER,
  { ...NUMBER, tag: 'tag:yaml.org,2002:int' },
]

/** The library prints them as they are. Go's parser refuses them, or takes them for the end of a line. */
const NEEDS_ESCAPE = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g
const escape = (char: string): string => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`

const ESCAPED_TEXT: ScalarTag = {
  tag: 'tag:yaml.org,2002:str',
  default: true,
  identify: (value) => typeof value === 'string' && value.search(NEEDS_ESCAPE) >= 0,
  resolve: (text) => text,
  stringify: ({ value }) => JSON.stringify(value).replaceAll(NEEDS_ESCAPE, escape),
}

/** Options for all output that kubectl may read: the texts `no`, `1_000` and `0o17` need quotes. */
export const KUBECTL_YAML = {
  version: '1.1',
  compat: [NUMBER] as Tags,
  customTags: (tags: Tags): Tags => [ESCAPED_TEXT, ...tags],
} as const

/** Prevents a small file from filling the memory; files of kubectl's users have hundreds. */
const MAX_ALIASES = 100_000

const AS_OTHERS = 'as in kubectl and Helm'

export interface NotedDocument {
  /** Null: empty. */
  readonly content: unknown
  /** Where the content differs from what is written: `line 3: 0123 counts as 83 …`. */
  readonly notes: readonly string[]
  /** Returns the line of a field such as `spec.addresses[0]`, or of its nearest parent. */
  readonly lineOf: (path: string) => number
}

/**
 * Returns each document. Throws an error of one line that names the line.
 * `isStrict` selects the documents to read as MetalLB read its ConfigMap: numbers and booleans stay texts, so that `0123`
 * can be a password, and a repeated key is an error. In the others, its last value counts.
 */
export function parseNotedDocuments(
  bytes: Uint8Array,
  isStrict: (content: unknown) => boolean = () => false,
): NotedDocument[] {
  const text = decodeText(bytes)
  if (text === undefined) throw new Error(NOT_UNICODE)
  const objects = parseJsonObjects(text)
  if (objects) return objects
  const { documents, lineAt, text: parsedText } = parseTemplate(text)
  return documents.map((document) => {
    const [error] = document.errors
    if (error) {
      const [offset] = error.pos
      const message = mayBeInPassword(parsedText, offset)
        ? `line ${lineAt(offset)}: invalid YAML in or after a password: put it in single quotes`
        : error.message.split('\n')[0]
      throw new Error([message, ...findCauses(text)].join(' '))
    }
    rejectMisreadTexts(document, lineAt)
    const read = () => document.toJS({ maxAliasCount: MAX_ALIASES }) as unknown
    const content = read()
    const lineOf = (path: string) => lineAt(findOffset(document.contents, path))
    const repeated = findRepeatedKeys(document, lineAt)
    if (!isStrict(content)) {
      const lost = repeated.map((it) => `${it}: the last value counts, ${AS_OTHERS}`)
      return { content, notes: [...lost, ...findChangedTexts(document, lineAt)], lineOf }
    }
    if (repeated.length > 0) throw new Error(`${repeated[0]}: write both values below one of them`)
    restoreTexts(document)
    return { content: read(), notes: [], lineOf }
  })
}

/** Returns the content of each document. */
export const parseYamlDocuments = (...input: Parameters<typeof parseNotedDocuments>): unknown[] =>
  parseNotedDocuments(...input).map(({ content }) => content)

/** Returns the content of the first document. */
export const parseYaml = (bytes: Uint8Array): unknown => parseYamlDocuments(bytes)[0]

/** Returns the number of the line with this offset. */
type LineAt = (offset: number) => number

function parse(text: string): { text: string; documents: readonly Document[]; lineAt: LineAt } {
  const lineCounter = new LineCounter()
  const documents = parseAllDocuments(text, {
    lineCounter,
    version: '1.1',
    customTags: toGoTags,
    uniqueKeys: false,
    logLevel: 'error',
  })
  return { text, documents, lineAt: (offset) => lineCounter.linePos(offset).line }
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
    const written = mayBeInPassword(text, match.index) ? 'a part of the password' : match[0].trim()
    const found = code < 128 ? written : `U+${code.toString(16).padStart(4, '0')}`
    return `line ${line}: ${found} ${problem}`
  })

/**
 * Parses a text that can contain placeholders. To YAML, `{{ name }}` without quotes is a map. It stays one, which no
 * field accepts, but with the placeholder as its key, for the message.
 */
function parseTemplate(text: string): ReturnType<typeof parse> {
  const asYaml = parse(text)
  if (!TEMPLATE.test(text) || asYaml.documents.every(isValid)) return asYaml
  const templates: string[] = []
  const hide = (template: string) => `\ue000${templates.push(template) - 1}\ue001`
  const parsed = parse(text.replaceAll(new RegExp(TEMPLATE, 'g'), hide))
  for (const document of parsed.documents) {
    visit(document, {
      Scalar: (key, node) => {
        if (typeof node.value !== 'string') return undefined
        const isMap = key !== 'key' && node.type === 'PLAIN' && node.value.startsWith('\ue000')
        const shown = node.value.replace(/\ue000(\d+)\ue001/g, (_, i) => templates[Number(i)] ?? '')
        node.value = shown
        if (!isMap) return undefined
        const map = document.createNode({ [shown]: '' })
        if (node.anchor) map.anchor = node.anchor
        if (node.range) map.range = node.range
        return map
      },
    })
  }
  return parsed
}

function isValid(document: Document): boolean {
  let hasOnlyScalarKeys = true
  visit(document, {
    Pair: (_, { key }) => {
      if (isCollection(key)) hasOnlyScalarKeys = false
    },
  })
  return hasOnlyScalarKeys && document.errors.length === 0
}

/** The first of two lists with the same key would be lost. */
function findRepeatedKeys(document: Document, lineAt: LineAt): string[] {
  const found: string[] = []
  visit(document, {
    Map: (_, { items }, parents) => {
      if (isInPassword(parents)) return
      const offsets = new Map<unknown, number>()
      for (const { key } of items) {
        if (!isScalar(key) || key.value === '<<') continue
        const offset = key.range?.[0] ?? 0
        const first = offsets.get(key.value)
        if (first !== undefined) {
          found.push(
            `line ${lineAt(offset)}: "${String(key.value)}" is already in line ${lineAt(first)}`,
          )
        }
        offsets.set(key.value, offset)
      }
    },
  })
  return found
}

/** Finds numbers and booleans that become another text in a field such as a password. */
function findChangedTexts(document: Document, lineAt: LineAt): string[] {
  const found: string[] = []
  visit(document, {
    Scalar: (_, { value, source, range }, parents) => {
      if (typeof value !== 'number' && typeof value !== 'boolean') return
      if (source === String(value)) return
      const change = isInPassword(parents)
        ? `the password counts as a ${typeof value}`
        : `${source} counts as ${value}`
      found.push(
        `line ${lineAt(range?.[0] ?? 0)}: ${change}, ${AS_OTHERS}: quote it if it is a text`,
      )
    },
  })
  return found
}

function restoreTexts(document: Document): void {
  visit(document, {
    Scalar: (_, node) => {
      if (typeof node.value === 'number' || typeof node.value === 'boolean')
        node.value = node.source
    },
  })
}

/** An unquoted text such as `*.example.com` is an alias for YAML. An alias within its own anchor would give an endless object. */
function rejectMisreadTexts(document: Document, lineAt: LineAt): void {
  const anchors = new Map<string, Node>()
  visit(document, {
    Pair: (_, { key }) => {
      if (isScalar(key) && isPasswordWithKey(String(key.value)))
        throw new Error(`line ${lineAt(key.range?.[0] ?? 0)}: insert a space before the password`)
    },
    Node: (_, node) => {
      if ('anchor' in node && node.anchor !== undefined) anchors.set(node.anchor, node)
    },
    Alias: (_, { source, range }, parents) => {
      const anchor = anchors.get(source)
      if (anchor && !parents.includes(anchor)) return
      const problem = anchor
        ? 'the anchor contains itself: replace'
        : 'quote the text that starts with'
      const name = isInPassword(parents) ? '' : source
      throw new Error(`line ${lineAt(range?.[0] ?? 0)}: ${problem} *${name}`)
    },
  })
}

/** Returns undefined unless the text consists of JSON objects, as `jq '.items[]'` prints them. */
function parseJsonObjects(text: string): NotedDocument[] | undefined {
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
    let nextLine = 1
    return objects.map((object) => {
      const line = nextLine
      nextLine += object.split('\n').length - 1
      let parsed: ReturnType<typeof parse> | undefined
      const lineOf = (path: string) => {
        parsed ??= parse(object)
        return line - 1 + parsed.lineAt(findOffset(parsed.documents[0]?.contents, path))
      }
      return { content: JSON.parse(object) as unknown, notes: [], lineOf }
    })
  } catch {
    // YAML also has braces.
    return undefined
  }
}
