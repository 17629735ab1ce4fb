/** Opens the dashboard in Chromium, and checks the page. UPDATE=1 writes docs/screenshots/. */
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { after } from 'node:test'
import { fileURLToPath } from 'node:url'
import axe from 'axe-core'
import type { Browser, Page } from 'playwright-core'
import { launchBrowser, openWindow } from './browser.ts'
import type { WindowOptions } from './browser.ts'
import type { SegmentObjects } from './segment-objects.ts'
import { startDashboard } from './start-dashboard.ts'

const SCREENSHOTS = fileURLToPath(new URL('../../../docs/screenshots/', import.meta.url))

/** The objects are a few minutes old at this time. */
export const SCREENSHOT_TIME = Date.parse('2026-03-01T09:04:00Z')

export async function saveScreenshot(page: Page, name: string, fullPage = true): Promise<void> {
  if (process.env['UPDATE'] !== '1') return
  mkdirSync(SCREENSHOTS, { recursive: true })
  await page.clock.setFixedTime(SCREENSHOT_TIME)
  await page.locator('time', { hasText: 'days ago' }).first().waitFor({ state: 'hidden' })
  await page.screenshot({ path: join(SCREENSHOTS, `${name}.png`), fullPage })
}

/** The tests of a file share it: its start takes more processor time than most of them. */
let browser: Promise<Browser> | undefined
after(async () => (await browser)?.close())

/** Opens a URL, and fails if the page has an error. */
export async function withWindow(
  url: string,
  options: WindowOptions,
  work: (page: Page) => Promise<void>,
): Promise<void> {
  const window = await openWindow(url, options, await (browser ??= launchBrowser()))
  try {
    await work(window.page)
    assert.deepEqual(await window.errors(), [])
  } finally {
    await window.close()
  }
}

/** Opens the dashboard with the objects that `fill` creates. */
export async function withPage(
  fill: (objects: SegmentObjects) => Promise<void>,
  options: WindowOptions,
  work: (page: Page, objects: SegmentObjects) => Promise<void>,
): Promise<void> {
  const { objects, url, stop } = await startDashboard(fill)
  try {
    await withWindow(url, options, async (page) => {
      await page.locator('#segment .card').first().waitFor()
      await work(page, objects)
    })
  } finally {
    stop()
  }
}

export async function findAccessibilityViolations(page: Page): Promise<string[]> {
  await page.evaluate(axe.source)
  const result = await page.evaluate<axe.AxeResults>('axe.run()')
  assert.ok(result.passes.length > 20, 'axe checked the page')
  return result.violations.map(
    ({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html.slice(0, 120)).join(' | ')}`,
  )
}

/** Returns the texts that reach beyond one of the elements around them, or beyond the window. */
export const findCutTexts = (page: Page): Promise<string[]> =>
  page.evaluate<string[]>(`
    [...document.querySelectorAll('.address, .service, h2, h3, .checks li, td')].filter((element) => {
      const range = document.createRange()
      range.selectNodeContents(element)
      const { left, right, width } = range.getBoundingClientRect()
      for (let it = element; it && width > 0; it = it.matches('dialog') ? null : it.parentElement) {
        const box = it.getBoundingClientRect()
        if (left < box.left - 1 || right > Math.min(box.right, innerWidth) + 1) return true
      }
      return false
    }).map((it) => it.textContent)`)
