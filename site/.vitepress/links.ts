/** Adapts the links of the manual to the site. A link to a missing file or heading fails the build. */
import { existsSync, globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { MarkdownEnv, MarkdownRenderer } from 'vitepress'
import { ROOT, isMarkdown, toSitePath } from './pages.ts'

/**
 * Returns the target of a link in the repository. Undefined: it is on the same page, or on another site. The README stands for
 * the repository as a whole.
 */
export function resolveLink(
  from: string,
  link: string,
): { readonly path: string; readonly anchor: string; readonly isRepository?: true } | undefined {
  if (/^([a-z]+:|#)/.test(link)) return undefined
  const [file = '', anchor = ''] = link.split(/(?=#)/)
  const path = join(file.startsWith('/') ? '.' : dirname(from), file).replace(/\/$/, '')
  if (path === '.') return { path: 'README.md', anchor, isRepository: true }
  return path.startsWith('..') ? undefined : { path, anchor }
}

export interface LinkOptions {
  /** Paths in the repository, by their paths on the site. */
  readonly sources: ReadonlyMap<string, string>
  /** Has the files that the site lacks. */
  readonly sourceUrl: string | undefined
}

export function rewriteLinks(
  markdown: MarkdownRenderer,
  { sources, sourceUrl }: LinkOptions,
): void {
  markdown.core.ruler.push('rewrite-links', ({ tokens, env }) => {
    const page = sources.get((env as MarkdownEnv).relativePath) ?? ''
    for (const token of tokens.flatMap(({ children }) => children ?? [])) {
      const attribute = token.type === 'image' ? 'src' : 'href'
      const link = token.attrGet(attribute)
      const target = link === null ? undefined : resolveLink(page, link)
      if (!target) continue
      const { path, anchor, isRepository } = target
      if (isRepository && sourceUrl) {
        token.attrSet(attribute, sourceUrl.replace('/blob/', '/tree/'))
        continue
      }
      if (!existsSync(join(ROOT, path))) throw new Error(`broken link in ${page}: ${link}`)
      const onSite = `/${toSitePath(path)}${isMarkdown(path) ? anchor : ''}`
      const isElsewhere = sourceUrl && !sources.has(toSitePath(path))
      token.attrSet(attribute, isElsewhere ? `${sourceUrl}/${path}${anchor}` : onSite)
    }
  })
}

/** Throws if a built page links to a heading that does not exist. VitePress checks only the pages. */
export function checkAnchors(folder: string, base: string): void {
  const files = globSync('**/*.html', { cwd: folder })
  const pages = new Map(files.map((it) => [base + it, readFileSync(join(folder, it), 'utf8')]))
  const broken = []
  for (const [page, html] of pages) {
    for (const [, link = ''] of html.matchAll(/<a [^>]*?href="([^":]*#[^"]+)"/g)) {
      const { pathname, hash } = new URL(link, `http://localhost${page}`)
      const target = pages.get(pathname.replace(/\/$/, '/index.html'))
      const id = decodeURIComponent(hash.slice(1))
      if (!target?.includes(` id="${id}"`)) broken.push(`broken link in ${page}: ${link}`)
    }
  }
  if (broken.length > 0) throw new Error(broken.join('\n'))
}
