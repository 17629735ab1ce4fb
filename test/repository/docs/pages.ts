/** Finds all documents and the commands in them. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import published from '../../../src/cli/published.json' with { type: 'json' }
import { RELEASE_PASSAGE } from '../../../tools/release/pages.ts'
import { projectFiles } from '../files.ts'

export const ROOT = fileURLToPath(new URL('../../../', import.meta.url))

/** Returns the paths of all documents. */
export const pages = (): string[] => projectFiles().filter((path) => path.endsWith('.md'))

export const readPage = (path: string): string => readFileSync(join(ROOT, path), 'utf8')

/** Documents with a separate test that runs their commands. */
const TESTED_SEPARATELY: readonly string[] = [
  'docs/migration.md',
  'docs/openelb.md',
  'docs/reference/node-by-node.md',
  'docs/zh-CN/node-by-node.md',
  'docs/zh-CN/openelb.md',
  'docs/zh-CN/migration.md',
]

/** The README has no comments, so the reasons why its blocks are not run are here, by their first words. */
const NOT_RUN_IN_README: Readonly<Record<string, string>> = {
  'make demo': 'it is what the end-to-end tests do, on its own lab',
  'docker build': 'it needs Docker and your nodes; the tests apply the same manifest',
  'make plugin': 'it installs for the whole machine; the tests build and run the same file',
}

/** Only a tag has these places, and its tests run before anything is published there. */
const PUBLISHED = [published.url, published.registry].filter((it) => it !== '')

/** Returns why a block without a comment is not run. */
function findReason(page: string, block: string): string | undefined {
  if (PUBLISHED.some((it) => block.includes(it))) return 'it needs the published release'
  if (page !== 'README.md') return undefined
  return Object.entries(NOT_RUN_IN_README).find(([words]) => block.startsWith(words))?.[1]
}

export interface Block {
  readonly page: string
  /** Line number of the first command. */
  readonly line: number
  /** Commands without comments and empty lines. */
  readonly commands: readonly string[]
  /**
   * Why test/cluster/e2e/tutorial.test.ts does not run the block, from the comment above it: `<!-- not run: REASON -->`, or
   * `<!-- run by TEST -->`.
   */
  readonly notRun: string | undefined
}

/** Returns all code blocks with the language `sh`, except those that only a release shows. */
export function findBlocks(page: string, source: string): Block[] {
  const text = source.replaceAll(RELEASE_PASSAGE, (it) => it.replaceAll(/./g, ''))
  const found = text.matchAll(
    /(?:<!-- (?:not run: |run by )(.+?) -->\s*)?^ *```sh\n([^]*?)^ *```/gm,
  )
  return [...found].map(({ 0: whole, 1: notRun, 2: body = '', index }) => ({
    page,
    line: text.slice(0, index + whole.indexOf('```sh')).split('\n').length + 1,
    commands: body
      .split('\n')
      .map((line) => line.replace(/(^|\s)#.*/, '').trim())
      .filter((line) => line !== ''),
    notRun: notRun ?? findReason(page, body),
  }))
}

export const blocks = (): Block[] =>
  pages()
    .filter((page) => !TESTED_SEPARATELY.includes(page))
    .flatMap((page) => findBlocks(page, readPage(page)))

/** Returns true for a command without shell syntax, as test/cluster/e2e/tutorial.test.ts can run it. */
export const needsNoShell = (command: string): boolean =>
  /^(kubectl|curl) [^|&;<>$'"`\\]+$/.test(command)

/** Returns true for read-only commands, which are allowed outside of the tutorial. */
export const isReadOnly = (command: string): boolean =>
  /^kubectl (-n \S+ )?(get|describe|logs|rollout status|explain|version)\b/.test(command)
