/** Parses each YAML document of a file by itself, so that a template or a syntax error hides no other document. */
import { NOT_UNICODE, decodeText } from '../../core/text.ts'
import { isChecked } from '../../report/preflight/file-checks.ts'
import { hasDirective, hasMarker } from '../../report/preflight/placeholders.ts'
import { dropNulls } from '../../report/preflight/written-object.ts'
import { parseFile } from '../object-files.ts'

export interface FileDocument {
  readonly file: string
  readonly line: number
  /** Without comments. */
  readonly text: string
  /** Empty if the text is no valid YAML. */
  readonly objects: ReturnType<typeof parseFile>
  readonly isTemplate?: true
  /** Message of the parser, which names the line. */
  readonly error?: string
}

export function parseDocuments(file: string, bytes: Buffer): FileDocument[] {
  const text = decodeText(bytes)
  if (text === undefined)
    return [{ file, line: 1, text: bytes.toString('latin1'), objects: [], error: NOT_UNICODE }]
  let line = 1
  return text.split(/(?<=\n)(?=---(?:\s|$))/).map((part) => {
    const document = parseDocument(file, line, part)
    line += part.split('\n').length - 1
    return document
  })
}

function parseDocument(file: string, line: number, source: string): FileDocument {
  const text = source.replace(/(?:^|[ \t])#(?!\{).*/gm, '')
  const empty = { file, line, text, objects: [] }
  // The directive `%YAML` belongs to the next document.
  const yaml = source.replace(/^%(?:YAML|TAG) .*/gm, '')
  const firstLine = () => line
  const shift = (message: string) =>
    message.replace(/(?<=\bline )\d+/g, (number) => String(Number(number) + line - 1))
  try {
    const objects = parseFile(file, Buffer.from(yaml)).map(({ object, notes, lineOf }) => ({
      file,
      object: dropNulls(object),
      notes: notes.map((note) => shift(note.slice(file.length + 2))),
      // `lineOf` holds the whole syntax tree in memory.
      lineOf: isChecked(object) ? (path: string) => lineOf(path) + line - 1 : firstLine,
    }))
    return { ...empty, objects, ...(hasDirective(source) && { isTemplate: true }) }
  } catch (error) {
    if (hasMarker(text) || hasDirective(source)) return { ...empty, isTemplate: true }
    return { ...empty, error: shift((error as Error).message) }
  }
}
