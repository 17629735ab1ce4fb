/** Commands of the documentation, so that tests run exactly what users are asked to run. */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { RELEASE_PASSAGE } from '../../../../tools/release/pages.ts'

const ROOT = fileURLToPath(new URL('../../../../', import.meta.url))

/** A block of code, with its language and its lines. */
const CODE_BLOCK = /^```(.*)\n([^]*?)^```$/gm
const HEADING = /^#+ (.*)$/gm
const NOT_RUN = /^<!-- not run:/gm
/** The search finds a block as a whole, so a comment in it never counts as a heading. */
const PART = new RegExp([CODE_BLOCK, HEADING, NOT_RUN].map((it) => it.source).join('|'), 'gm')

/** Returns the shell commands between a heading of a text and the next one, except those marked as `not run`. */
export function findCommands(markdown: string, heading: string): string {
  let commands = ''
  let [isInSection, isRun] = [false, true]
  for (const [, language, code = '', title] of markdown.matchAll(PART)) {
    if (title !== undefined) {
      if (isInSection) break
      isInSection = title === heading
    } else if (language === undefined) {
      isRun = false
    } else {
      if (isInSection && isRun && language === 'sh') commands += code
      isRun = true
    }
  }
  return commands.trimEnd()
}

/** Returns the commands below a heading of a document. Throws if there are none. */
export function commandsBelow(path: string, heading: string): string {
  const markdown = readFileSync(`${ROOT}/${path}`, 'utf8').replaceAll(RELEASE_PASSAGE, '')
  const commands = findCommands(markdown, heading)
  if (commands === '') throw new Error(`${path}: no commands below "${heading}"`)
  return commands
}
