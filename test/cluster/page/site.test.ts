/** Tests the site of `make site` in Chromium. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { extname, join } from 'node:path'
import { after, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import type { Page } from 'playwright-core'
import { must } from '../../../tools/host/processes.ts'
import { withWindow } from './with-page.ts'

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))
/** As on GitHub Pages. A link that forgets this path works only on a site without one. */
const SITE_PATH = '/bellwether/'
const PHONE = { width: 390, height: 844 }

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html',
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.png': 'image/png',
  '.svg': 'image/svg+xml',
}

const folder = mkdtempSync(join(tmpdir(), 'bellwether-site-'))
process.on('exit', () => rmSync(folder, { recursive: true, force: true }))
await must([
  'make',
  '-C',
  ROOT,
  'site',
  `SITE_PATH=${SITE_PATH}`,
  'SOURCE_URL=',
  `SITE_OUT=${folder}`,
])

const server = createServer(({ url = '' }, response) => {
  const path = new URL(url, 'http://localhost').pathname.replace(/\/$/, '/index.html')
  const file = path.startsWith(SITE_PATH) ? path.slice(SITE_PATH.length) : 'missing'
  readFile(join(folder, file)).then(
    (body) => response.writeHead(200, { 'content-type': TYPES[extname(file)] ?? '' }).end(body),
    () => response.writeHead(404).end(),
  )
})
await once(server.listen(0, '127.0.0.1'), 'listening')
after(() => server.close())
const site = `http://127.0.0.1:${(server.address() as AddressInfo).port}${SITE_PATH}`

/**
 * Runs in the page. Follows all links and pictures within the site, and returns the URLs with their
 * faults. A page must have rendered Markdown with the link's anchor, and a picture must decode.
 */
const CRAWL = `(async () => {
  const pages = new Map()
  const load = async (url) => {
    const response = await fetch(url)
    if (!response.ok) return 'status ' + response.status
    if (response.headers.get('content-type').startsWith('image/')) {
      const image = Object.assign(new Image(), { src: url })
      return image.decode().then(() => 'picture', () => 'no picture')
    }
    return new DOMParser().parseFromString(await response.text(), 'text/html')
  }
  const links = new Map([[location.href, 'start']])
  const faults = []
  for (const [link, from] of links) {
    const [url, anchor] = link.split('#')
    const isNew = !pages.has(url)
    if (isNew) pages.set(url, await load(url))
    const page = pages.get(url)
    const report = (fault) => faults.push(from + ' -> ' + link + ': ' + fault)
    if (page === 'picture') continue
    if (typeof page === 'string') report(page)
    else if (!page.querySelector('.vp-doc h1')) report('not rendered')
    else if (anchor && !page.getElementById(decodeURIComponent(anchor))) report('no such anchor')
    else if (isNew) {
      for (const element of page.querySelectorAll('a[href], img')) {
        const target = new URL(element.getAttribute('href') ?? element.getAttribute('src'), url)
        if (target.origin === location.origin && !links.has(target.href)) links.set(target.href, url)
      }
    }
  }
  return { urls: [...pages.keys()], faults }
})()`

const crawl = (page: Page) => page.evaluate<{ urls: string[]; faults: string[] }>(CRAWL)

test('site: every link leads to a rendered page or a picture', async () => {
  await withWindow(site, {}, async (page) => {
    const { urls, faults } = await crawl(page)
    assert.deepEqual(faults, [])
    const kinds = ['zh-CN/', 'files/', 'files/CHANGELOG.html', 'files/examples/bgp/frr.conf.html']
    for (const path of kinds) assert.ok(urls.includes(site + path), path)
  })
})

test('site: the README is a page, with its links to the manual', async () => {
  await withWindow(site, {}, async (page) => {
    await page.goto(`${site}files/`)
    assert.doesNotMatch(await page.locator('.vp-doc').innerText(), /<!--|\{url\}|```|\]\(/)
    await page.locator(`.vp-doc a[href="${SITE_PATH}migration.html"]`).first().click()
    await page.locator('.vp-doc h1', { hasText: 'MetalLB' }).waitFor()
  })
})

test('site: a click on a link to a screenshot shows the picture', async () => {
  await withWindow(site, {}, async (page) => {
    await page.goto(`${site}operate.html#dashboard`)
    await page.getByRole('link', { name: 'with problems' }).click()
    await page.waitForURL(/\.png$/)
    assert.ok((await page.evaluate<number>('document.images[0].naturalWidth')) > 1000)
  })
})

test('site: on a phone, only required fields are bold', async () => {
  await withWindow(site, PHONE, async (page) => {
    await page.goto(`${site}reference/crds.html`)
    const fields = await page.evaluate<[boolean, boolean][]>(`
      [...document.querySelectorAll('td:first-child code')].map((it) =>
        [it.closest('strong') !== null, getComputedStyle(it).fontWeight > 500])`)
    assert.deepEqual([...new Set(fields.map(String))].sort(), ['false,false', 'true,true'])
  })
})

test('site: the search finds a static IP by the words that people use', async () => {
  await withWindow(site, {}, async (page) => {
    for (const query of ['static ip', 'pin an address', 'fixed ip', 'specific address']) {
      await page.reload()
      await page.getByRole('button', { name: 'Search' }).click()
      await page.locator('#localsearch-input').fill(query)
      const first = page.locator('.VPLocalSearchBox a.result').first()
      assert.match((await first.getAttribute('href')) ?? '', /#request-a-static-ip$/, query)
      // The site stores the query for the next page.
      await page.evaluate('sessionStorage.clear()')
    }
  })
})
