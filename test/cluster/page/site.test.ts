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
import { run } from '../../../tools/host/processes.ts'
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

/** Returns the folder of the site, and all that the build has printed. */
async function build(sourceUrl: string): Promise<{ folder: string; output: string }> {
  const folder = mkdtempSync(join(tmpdir(), 'bellwether-site-'))
  process.on('exit', () => rmSync(folder, { recursive: true, force: true }))
  const variables = [`SITE_PATH=${SITE_PATH}`, `SOURCE_URL=${sourceUrl}`, `SITE_OUT=${folder}`]
  const { code, stdout, stderr } = await run(['make', '-C', ROOT, 'site', ...variables])
  assert.equal(code, 0, stdout + stderr)
  return { folder, output: stdout + stderr }
}

const { folder, output } = await build('')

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

test('site: the build prints no warning', () => assert.doesNotMatch(output, /warn|\(!\)/i))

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

/** Returns the links of the results, the best one first. */
async function search(page: Page, query: string): Promise<string[]> {
  // The site stores the query for the next page.
  await page.evaluate('sessionStorage.clear()')
  await page.reload()
  await page.getByRole('button', { name: 'Search' }).click()
  await page.locator('#localsearch-input').fill(query)
  await page.locator('.VPLocalSearchBox :is(a.result, .no-results)').first().waitFor()
  return page.evaluate<string[]>(`
    [...document.querySelectorAll('.VPLocalSearchBox a.result')].map((it) => it.getAttribute('href'))`)
}

for (const [section, queries] of Object.entries({
  'addresses.html#request-a-static-ip': [
    'static ip',
    'pin an address',
    'fixed ip',
    'specific address',
    'how to pin an address',
    'How do I get a static IP?',
  ],
  'install.html#helm': ['how to install with helm'],
  'addresses.html#which-address': ['buggy', 'avoidBuggyIPs', 'avoidbuggyips'],
})) {
  test(`site: the search finds ${section} by the words that people use`, async () => {
    await withWindow(site, {}, async (page) => {
      for (const query of queries) {
        const results = await search(page, query)
        assert.equal(results[0], SITE_PATH + section, `${query}: ${results.join(' ')}`)
      }
    })
  })
}

test('site: the first screen of Install links to its methods', async () => {
  await withWindow(site, PHONE, async (page) => {
    await page.goto(`${site}install.html`)
    for (const method of ['manifest', 'helm', 'kustomize', 'flux-or-argo-cd']) {
      const box = await page.locator(`.vp-doc a[href="#${method}"]`).first().boundingBox()
      assert.ok(box && box.y + box.height < PHONE.height, `${method}: ${JSON.stringify(box)}`)
    }
  })
})

test('site: on a phone, the diagram of Concepts has letters of at least 11 pixels', async () => {
  await withWindow(site, PHONE, async (page) => {
    await page.goto(`${site}concepts.html`)
    const smallest = await page.evaluate<number>(`(async () => {
      const image = document.querySelector('.vp-doc img')
      await image.decode()
      const svg = await (await fetch(image.src)).text()
      const sizes = [...svg.matchAll(/font-size="(\\d+)"/g)].map(([, size]) => Number(size))
      return (Math.min(...sizes) * image.width) / Number(/viewBox="0 0 (\\d+)/.exec(svg)[1])
    })()`)
    assert.ok(smallest >= 11, `${smallest} pixels`)
  })
})

test('site: with SOURCE_URL, the home page and Install link to the repository', async () => {
  const published = await build('https://example.com/team/bellwether/blob/main')
  for (const page of ['index.html', 'install.html']) {
    assert.match(
      await readFile(join(published.folder, page), 'utf8'),
      /<a href="https:\/\/example\.com\/team\/bellwether\/tree\/main"[^>]*>the repository</,
      page,
    )
  }
})
