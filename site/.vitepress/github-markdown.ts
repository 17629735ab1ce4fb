/** Makes VitePress read Markdown as GitHub does, so that one source serves both. */
import type { MarkdownRenderer } from 'vitepress'
import { breakLongNames } from './tables.ts'

/** Returns the anchor of a heading by GitHub's rules. Released programs print links with these anchors. */
export const slugify = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
    .trim()
    .replaceAll(/\s/g, '-')

/** Comments hold notes for tests. The search must not find them. */
export const removeComments = (text: string): string => text.replaceAll(/<!--[^]*?-->/g, '')

export function renderLikeGitHub(markdown: MarkdownRenderer): void {
  markdown.core.ruler.after('normalize', 'remove-comments', (state) => {
    state.src = removeComments(state.src)
  })
  // Without `v-pre`, Vue would evaluate the {{ … }} of a Helm template.
  markdown.renderer.rules.code_inline = (tokens, i) =>
    `<code v-pre>${breakLongNames(markdown.utils.escapeHtml(tokens[i]?.content ?? ''))}</code>`
}
