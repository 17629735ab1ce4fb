/** Configures VitePress for `make site`. The pages in docs/ are written for GitHub, and need no front matter. */
import { rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { defineConfig } from 'vitepress'
import type { Plugin } from 'vitepress'
import { renderLikeGitHub, slugify } from './github-markdown.ts'
import { checkAnchors, rewriteLinks } from './links.ts'
import { readSidebar } from './navigation.ts'
import { FILES, ROOT, isMarkdown, isPicture } from './pages.ts'
import { miniSearch } from './search.ts'
import { collectSources } from './site-sources.ts'
import { fitTables } from './tables.ts'

const { SITE_OUT, SITE_PATH, SOURCE_URL } = process.env
const base = `/${SITE_PATH ?? ''}/`.replaceAll(/\/+/g, '/')

const srcDir = join(ROOT, 'dist/site-sources')
const sources = collectSources(srcDir, (path) => !SOURCE_URL || isMarkdown(path) || isPicture(path))

/** Resolves Vue from this folder. Each page becomes a module that imports it, and `srcDir` has no packages. */
const resolveVue: Plugin = {
  name: 'resolve-vue',
  resolveId(id) {
    return /^vue(\/|$)/.test(id) ? this.resolve(id, fileURLToPath(import.meta.url)) : null
  },
}

export default defineConfig({
  title: 'Bellwether',
  description: 'A load balancer for Kubernetes clusters that have no cloud behind them',
  base,
  srcDir,
  outDir: resolve(ROOT, SITE_OUT || 'dist/site'),
  cacheDir: 'node_modules/.cache',
  // The site has no icon. This line keeps browsers from requesting one.
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  // Such links lead to the reader's own port-forward.
  ignoreDeadLinks: 'localhostLinks',
  locales: {
    root: { label: 'English', lang: 'en', themeConfig: { sidebar: readSidebar('README.md') } },
    'zh-CN': {
      label: '简体中文',
      lang: 'zh-CN',
      themeConfig: { sidebar: readSidebar('zh-CN/README.md'), outline: { label: '本页内容' } },
    },
  },
  themeConfig: {
    // Only some pages are translated, so the language menu leads to the index of a language.
    i18nRouting: false,
    outline: [2, 3],
    search: {
      provider: 'local',
      options: {
        detailedView: true,
        // Only the manual.
        _render: (text, env, markdown) =>
          env.relativePath.startsWith(FILES) ? '' : markdown.render(text, env),
        miniSearch,
      },
    },
  },
  markdown: {
    anchor: { slugify },
    attrs: { disable: true },
    config: (markdown) =>
      markdown
        .use(renderLikeGitHub)
        .use(fitTables)
        .use(rewriteLinks, { sources, sourceUrl: SOURCE_URL }),
  },
  vite: {
    plugins: [resolveVue],
    // The search index is one large file. Browsers load it only when the reader searches.
    build: { chunkSizeWarningLimit: 2000 },
  },
  transformPageData({ relativePath, frontmatter }) {
    if (relativePath.startsWith('reference/')) frontmatter['pageClass'] = 'reference'
    // They are not in the order of the manual.
    if (relativePath.startsWith(FILES)) frontmatter['next'] = false
  },
  buildEnd({ outDir }) {
    checkAnchors(outDir, base)
    rmSync(srcDir, { recursive: true })
  },
})
