/** Tests in Chromium that the dashboard is green only for what it has seen, and says why it has no current data. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import type { Page } from 'playwright-core'
import { EventStream } from '../../../src/controller/dashboard/stream.ts'
import { ENDPOINT_SLICES, SERVICES } from '../../../src/ports/resources.ts'
import { passes } from '../../support/lab/timing/until.ts'
import { smallSegment } from './segment-objects.ts'
import type { SegmentObjects } from './segment-objects.ts'
import { addService, shopSegment } from './shop-segment.ts'
import { startDashboard } from './start-dashboard.ts'
import { findAccessibilityViolations, withPage, withWindow } from './with-page.ts'

const GREEN = /No problems|No check has failed/

const title = (page: Page, text: string | RegExp) => page.locator('#problems h2').getByText(text)

/** Runs in the page. Records the title of the problems whenever the page shows the Service `cart`. */
const RECORD_TITLES = `
  globalThis.titles = new Set()
  new MutationObserver(() => {
    if (document.querySelector('[href$="/cart"]')) titles.add(document.querySelector('#problems h2').textContent)
  }).observe(document, { subtree: true, childList: true, characterData: true })`

const readTitles = (page: Page) => page.evaluate<string[]>('[...titles]')

const addBrokenService = (objects: SegmentObjects) =>
  addService(objects, 'shop/cart', { ips: ['192.0.2.20'], owners: [] })

/** A browser without a screen has no hidden tabs. */
const setHidden = (page: Page, value: boolean) =>
  page.evaluate(`
    Object.defineProperty(document, 'hidden', { value: ${value}, configurable: true })
    document.dispatchEvent(new Event('visibilitychange'))`)

/** Returns a function that waits until the controller has this number of streams. */
function watchStreams(t: TestContext): (count: number) => Promise<void> {
  const { mock } = t.mock.method(EventStream.prototype, 'addClient')
  const countOpen = () => (mock.calls.at(-1)?.this as EventStream | undefined)?.clients
  return (count) => passes(`${count} streams`, () => assert.equal(countOpen(), count))
}

test('page: a problem that began while the page was closed is there at once', async (t) => {
  const untilStreams = watchStreams(t)
  await withPage(shopSegment, {}, async (page, objects) => {
    const url = page.url()
    await title(page, 'No problems').waitFor()
    await page.goto(`${url}icon.svg`)
    await untilStreams(0)
    await addBrokenService(objects)
    await page.addInitScript(RECORD_TITLES)
    await page.goto(url)
    await title(page, '1 problem').waitFor()
    assert.deepEqual(await readTitles(page), ['1 problem'])
  })
})

test('page: it is not green while a new problem waits to be listed', async () => {
  await withPage(shopSegment, {}, async (page, objects) => {
    await page.evaluate(RECORD_TITLES)
    await addBrokenService(objects)
    await title(page, '1 problem').waitFor()
    assert.doesNotMatch((await readTitles(page)).join(), GREEN)
  })
})

test('page: it says that its data is old while the controller has lost the API server', async () => {
  await withPage(shopSegment, {}, async (page, { cluster }) => {
    await page.locator('#services').getByRole('link', { name: 'api' }).click()
    await page.getByText(GREEN).nth(1).waitFor()
    const repaired = Promise.withResolvers<void>()
    cluster.gate = repaired.promise
    const lostAt = Date.now()
    const notice = 'This page shows old data: the controller has lost the API server'
    const check = async () => {
      await page.getByRole('dialog').getByText(notice).waitFor()
      await title(page, notice).waitFor()
      assert.equal(await page.getByText(GREEN).count(), 0)
      // The controller has waited for an answer meanwhile, and sent heartbeats.
      const currentAt = await page.locator('#problems .sub time').getAttribute('datetime')
      assert.ok(Date.parse(currentAt ?? '') <= lostAt + 1000, `${currentAt}`)
      assert.equal(await page.locator('.connection').innerText(), 'old data')
    }
    await check()
    await page.reload()
    await check()
    await page.keyboard.press('Escape')
    assert.deepEqual(await findAccessibilityViolations(page), [])
    repaired.resolve()
    await title(page, 'No problems').waitFor()
    assert.equal(await page.locator('.stale').count(), 0)
  })
})

test('page: the last report is old while a restarted controller has not read the cluster', async (t) => {
  const first = await startDashboard(smallSegment)
  t.after(first.stop)
  await withWindow(first.url, {}, async (page) => {
    await title(page, 'No problems').waitFor()
    first.stop()
    await title(page, 'No connection to the controller: this page shows old data').waitFor()
    const listed = Promise.withResolvers<void>()
    const second = await startDashboard(async (objects) => {
      await smallSegment(objects)
      objects.cluster.listGates.set(SERVICES.plural, listed.promise)
    }, first.port)
    t.after(second.stop)
    await title(page, 'has not read the cluster yet: this page shows old data').waitFor()
    await page.reload()
    await title(page, /has not read the cluster yet$/).waitFor()
    listed.resolve()
    await title(page, 'No problems').waitFor()
  })
})

test('page: it is not green while the controller cannot read the endpoints', async () => {
  const listed = Promise.withResolvers<void>()
  const fill = async (objects: SegmentObjects) => {
    await shopSegment(objects)
    objects.cluster.listGates.set(ENDPOINT_SLICES.plural, listed.promise)
  }
  await withPage(fill, {}, async (page) => {
    assert.match(
      await page.locator('#problems').innerText(),
      /^Some checks could not run\s+endpointSlices: .*apply manifests\/dashboard/,
    )
    assert.equal(await page.locator('.mark.ok').count(), 0)
    listed.resolve()
    await title(page, 'No problems').waitFor()
  })
})

test('page: it shows why the stream was refused, and tries again', async () => {
  await withPage(shopSegment, {}, async (page) => {
    const hint = 'too many clients: close the dashboard in another window'
    const answers = [
      [{ status: 503, contentType: 'text/plain', body: `${hint}\n` }, hint],
      [{ status: 502, contentType: 'text/html', body: '<h1>Bad Gateway</h1>' }, 'HTTP status 502'],
    ] as const
    for (const [answer, text] of answers) {
      await page.route('**/reports', (route) => route.fulfill(answer))
      await page.reload()
      await page.locator('#problems').getByText(text).waitFor()
      await page.unrouteAll()
      await title(page, 'No problems').waitFor()
    }
  })
})

test('page: seven tabs share one stream, also after the tab that reads it is closed', async (t) => {
  const untilStreams = watchStreams(t)
  await withPage(smallSegment, {}, async (page, objects) => {
    const tabs = [page]
    while (tabs.length < 7) {
      const tab = await page.context().newPage()
      await tab.goto(new URL('#/services/default/web-0', page.url()).href)
      await tab.locator('#path .steps').waitFor()
      tabs.push(tab)
    }
    await untilStreams(1)
    await tabs.pop()?.close()
    await objects.failOver('web-0', 'node-1', 'node-2', 'nodeGone', 812)
    for (const tab of tabs) await tab.locator('#failovers').getByText('812 ms').waitFor()
  })
})

test('page: a hidden tab has no stream, and is not green until it has a new report', async (t) => {
  const untilStreams = watchStreams(t)
  await withPage(shopSegment, {}, async (page) => {
    await title(page, 'No problems').waitFor()
    await setHidden(page, true)
    await untilStreams(0)
    const answered = Promise.withResolvers<void>()
    await page.route('**/reports', (route) => answered.promise.then(() => route.continue()))
    await setHidden(page, false)
    await title(page, 'this page shows old data').waitFor()
    answered.resolve()
    await title(page, 'No problems').waitFor()
  })
})
