/** Derives the navigation from an index page, so that the manual has only one table of contents. */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { DefaultTheme } from 'vitepress'
import { ROOT, isMarkdown } from './pages.ts'

/** Number of groups that are open at first, and fit on a screen. The group of the current page opens, too. */
const OPEN_GROUPS = 2

const readPage = (page: string): string => readFileSync(join(ROOT, 'docs', page), 'utf8')

const firstHeading = (text: string): string =>
  /^#+ (.*)/m.exec(text)?.[1]?.replaceAll('`', '') ?? ''

/**
 * Returns a group for each section of the index, with the pages to which the section links.
 * Links in the introduction do not count. Neither do links to a heading, or links that leave the folder of the index.
 */
export function readSidebar(index: string): DefaultTheme.SidebarItem[] {
  const listed = new Set<string>()
  const groups = readPage(index)
    .split(/^(?=## )/m)
    .slice(1)
    .map((section, i) => {
      const items = []
      for (const [, link = ''] of section.matchAll(/\]\(([\w./-]+)\)/g)) {
        const isPage = isMarkdown(link) && !link.startsWith('../')
        if (!isPage || link.endsWith('README.md') || listed.has(link)) continue
        listed.add(link)
        const page = join(dirname(index), link)
        items.push({ text: firstHeading(readPage(page)), link: `/${page}` })
      }
      return { text: firstHeading(section), items, collapsed: i >= OPEN_GROUPS }
    })
  return groups.filter(({ items }) => items.length > 0)
}
