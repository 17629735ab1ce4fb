/** Reads the files of `preflight -f`. A file that cannot be parsed is one problem among the others. */
import { readFileSync } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { compareText } from '../../core/compare.ts'
import { countOf } from '../../core/format-list.ts'
import { decodeText } from '../../core/text.ts'
import { ok } from '../../report/findings.ts'
import type { NamedFinding } from '../../report/findings.ts'
import { checkWrittenObjects, isChecked } from '../../report/preflight/file-checks.ts'
import type { FileFinding, WrittenObject } from '../../report/preflight/file-checks.ts'
import { CliError, EXIT_USAGE } from '../exit-codes.ts'
import { listFiles, parseFile } from '../object-files.ts'

/** A repository also has templates, and files of other programs. */
const MAY_BE_OURS = /metallb\.io|LoadBalancer/
/** The note for `False` or `no`. In a field for texts, they are an error anyway. */
const OF_BOOLEAN = / counts as (true|false),/

export async function checkFiles(paths: readonly string[]): Promise<NamedFinding[]> {
  const objects: WrittenObject[] = []
  const findings: FileFinding[] = []
  for (const path of new Set(paths.flatMap((it) => (it === '-' ? it : listFiles(it, true))))) {
    const file = path === '-' ? 'standard input' : path
    let text: string | undefined
    try {
      const bytes = path === '-' ? await buffer(process.stdin) : readFileSync(path)
      text = decodeText(bytes) ?? bytes.toString('latin1')
      const ours = parseFile(file, bytes).filter(isChecked)
      objects.push(...ours)
      const notes = new Set(ours.flatMap((it) => it.notes).filter((it) => !OF_BOOLEAN.test(it)))
      findings.push(
        ...[...notes].map((it) => toFinding('warning', file, it.slice(file.length + 2))),
      )
    } catch (error) {
      const isSkipped = text !== undefined && !paths.includes(path) && !MAY_BE_OURS.test(text)
      if (!isSkipped) findings.push(toFinding('error', file, (error as Error).message))
    }
  }
  if (objects.length + findings.length === 0) {
    const message = `no object of metallb.io and no Service of type LoadBalancer in ${paths.join(', ')}: check the path, and render charts first`
    throw new CliError(EXIT_USAGE, message)
  }
  return [
    { name: 'files', ...ok(`${countOf(objects.length, 'object')} checked`) },
    ...[...findings, ...checkWrittenObjects(objects)].sort(
      (a, b) => compareText(a.file, b.file) || a.line - b.line,
    ),
  ]
}

/** `text`: of the parser, which names the line. */
function toFinding(status: FileFinding['status'], file: string, text: string): FileFinding {
  const line = Number(/\bline (\d+)/.exec(text)?.[1] ?? 1)
  return { name: `${file}:${line}`, status, text: text.replace(/^line \d+: /, ''), file, line }
}
