/** Where the files of the repository are on the site. Paths are relative to the top folder of each. */
import { fileURLToPath } from 'node:url'

export const ROOT = fileURLToPath(new URL('../../', import.meta.url))

/** Folder of the site for all files that are not pages of the manual. */
export const FILES = 'files/'

export const isMarkdown = (path: string): boolean => path.endsWith('.md')

export const isPicture = (path: string): boolean => /\.(png|svg|jpe?g|gif|webp)$/.test(path)

/** Returns the path of a picture, or of the Markdown page that shows any other file or folder. */
export function toSitePath(path: string): string {
  // The README of a folder is its index.
  const page = path.replace(/(?<=^|\/)README\.md$/, 'index.md')
  if (isMarkdown(path) && path.startsWith('docs/')) return page.slice('docs/'.length)
  // VitePress skips hidden files.
  const visible = FILES + page.replaceAll(/(?<=^|\/)\./g, '_')
  return isMarkdown(path) || isPicture(path) ? visible : `${visible}.md`
}
