/**
 * Collects the sources of the site in one folder: the manual, and every file to which a link leads
 * from there, such as the README, a picture or an example.
 */
import { cpSync, existsSync, globSync, mkdirSync, readFileSync } from 'node:fs'
import { readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, extname, join } from 'node:path'
import { removeComments } from './github-markdown.ts'
import { resolveLink } from './links.ts'
import { ROOT, isMarkdown, isPicture, toSitePath } from './pages.ts'

/** Targets of inline links, pictures and link definitions. It also finds some in code, which do no harm. */
const LINK = /\]\(<?([^\s)>]+)|^\[[^\]]+\]: +(\S+)/gm

const HIGHLIGHTED = ['c', 'json', 'sh', 'toml', 'ts', 'yaml', 'yml']

/** Returns the paths of the collected files in the repository, by their paths on the site. */
export function collectSources(
  folder: string,
  isWanted: (path: string) => boolean,
): ReadonlyMap<string, string> {
  rmSync(folder, { recursive: true, force: true })
  const paths = new Set(globSync('docs/**/*.md', { cwd: ROOT }))
  // The loop also visits the paths that it adds.
  for (const path of paths) {
    if (isPicture(path)) {
      cpSync(join(ROOT, path), join(folder, 'public', toSitePath(path)))
      continue
    }
    const [page, text] = [join(folder, toSitePath(path)), toMarkdown(path)]
    mkdirSync(dirname(page), { recursive: true })
    writeFileSync(page, text)
    for (const [, inline, defined] of removeComments(text).matchAll(LINK)) {
      const target = resolveLink(path, inline ?? defined ?? '')?.path
      if (target && existsSync(join(ROOT, target)) && isWanted(target)) paths.add(target)
    }
  }
  return new Map([...paths].map((path) => [toSitePath(path), path]))
}

/** Other files become pages, too, because a browser would download a YAML file instead of showing it. */
function toMarkdown(path: string): string {
  const source = join(ROOT, path)
  const title = `# \`${path}\`\n\n`
  if (statSync(source).isDirectory()) {
    const names = readdirSync(source).filter((name) => name !== 'node_modules')
    return title + names.map((name) => `- [\`${name}\`](/${path}/${name})\n`).join('')
  }
  const text = readFileSync(source, 'utf8')
  if (isMarkdown(path)) return text
  if (text.includes('\0')) throw new Error(`the site cannot show ${path}: it is no text`)
  const language = HIGHLIGHTED.find((it) => extname(path) === `.${it}`) ?? 'txt'
  // Longer than any fence in the text.
  const fence = '`'.repeat(10)
  return `${title}${fence}${language}\n${text.trimEnd()}\n${fence}\n`
}
