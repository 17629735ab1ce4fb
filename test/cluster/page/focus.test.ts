/** Tests in Chromium that the focus of the keyboard stays where its user works. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Page } from 'playwright-core'
import { ENDPOINT_SLICES, SERVICES } from '../../../src/ports/resources.ts'
import { smallSegment } from './segment-objects.ts'
import { withPage } from './with-page.ts'

/** Returns the card or section with the focus, and the text of the focused element. */
const readFocus = (page: Page) =>
  page.evaluate<string>(`{
    const place = document.activeElement.closest('.card, section')
    place ? (place.dataset.node ?? place.id) + ': ' + document.activeElement.textContent : 'lost'
  }`)

test('page/focus: it follows a Service to another node, and stays in the section after its deletion', async () => {
  await withPage(smallSegment, {}, async (page, objects) => {
    const chip = (node: string) => page.locator(`[data-node=${node}] [data-key="default/web-0"] a`)
    await chip('node-1').focus()
    await objects.failOver('web-0', 'node-1', 'node-2', 'nodeGone', 812)
    await chip('node-2').waitFor()
    assert.equal(await readFocus(page), 'node-2: default/web-0')
    await objects.cluster.delete(SERVICES, { namespace: 'default', name: 'web-0' })
    await chip('node-2').waitFor({ state: 'detached' })
    assert.equal(await readFocus(page), 'segment: Nodes')
  })
})

test('page/focus: it stays on a Service that a problem moves up in the table', async () => {
  await withPage(smallSegment, {}, async (page, { cluster }) => {
    await page.locator('#services').getByRole('link', { name: 'web-5' }).focus()
    await cluster.delete(ENDPOINT_SLICES, { namespace: 'default', name: 'web-5-1' })
    await page.locator('#services tbody').first().getByText('web-5').waitFor()
    assert.equal(await readFocus(page), 'services: default/web-5')
  })
})

test('page/focus: it returns from the view of a Service after "Skip to the Services"', async () => {
  await withPage(smallSegment, {}, async (page) => {
    for (const key of ['Tab', 'Enter', 'Tab', 'Enter']) await page.keyboard.press(key)
    await page.locator('#path .steps').waitFor()
    await page.evaluate(
      "void (globalThis.isBack = new Promise((resolve) => addEventListener('hashchange', resolve)))",
    )
    await page.keyboard.press('Escape')
    await page.evaluate('isBack.then(() => new Promise(requestAnimationFrame))')
    assert.equal(await readFocus(page), 'services: default/edge-0')
  })
})
