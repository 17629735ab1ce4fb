/** Tests the path of a Service in Chromium. UPDATE=1 writes docs/screenshots/path.png. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Page } from 'playwright-core'
import { SERVICES } from '../../../src/ports/resources.ts'
import { smallSegment } from './segment-objects.ts'
import { addService, shopSegment } from './shop-segment.ts'
import {
  SCREENSHOT_TIME,
  findAccessibilityViolations,
  saveScreenshot,
  withPage,
} from './with-page.ts'

const link = (page: Page, name: string) => page.locator('#services').getByRole('link', { name })
const step = (page: Page, name: string) => page.locator(`#path [data-step=${name}]`)
const items = (page: Page, name: string) => step(page, name).locator('.items li').allInnerTexts()
const open = (page: Page, key: string) => page.goto(new URL(`#/services/${key}`, page.url()).href)

test('path: a click shows addresses, nodes with their shares, pods, and the checks at their steps', async (t) => {
  // The controller computes the ages in the checks.
  t.mock.method(Date, 'now', () => SCREENSHOT_TIME)
  await withPage(shopSegment, { width: 1440, height: 790 }, async (page) => {
    await page.clock.setFixedTime(SCREENSHOT_TIME)
    await link(page, 'storefront').click()
    await step(page, 'pods').waitFor()
    await saveScreenshot(page, 'path', false)
    const heads = await page.locator('#path h3').allInnerTexts()
    assert.deepEqual(heads, ['Client', 'Addresses', 'Nodes', 'Pods'])
    assert.match((await items(page, 'address')).join(), /^192.0.2.17[^]+2001:db8::11/)
    const shares = await page.locator('#path .head').allTextContents()
    assert.deepEqual(shares, ['node-150 %', 'node-225 %', 'node-325 %'])
    assert.match(
      (await items(page, 'pods')).join(),
      /^2 pods ready\s+on node-1\s+storefront-0, storefront-1,1 pod ready/,
    )
    const ports = await page.locator('#path .ports').allInnerTexts()
    assert.deepEqual(ports, ['Port 443/TCP', 'Target port 8443/TCP'])
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
    await page.getByRole('button', { name: 'Copy command' }).click()
    await page.getByRole('button', { name: 'Copied' }).waitFor()
    const copied = await page.evaluate('navigator.clipboard.readText()')
    assert.equal(copied, 'kubectl bellwether explain shop/storefront --connect')
    const checks = { address: 'pools', nodes: 'owner', pods: 'endpoints' }
    for (const [name, check] of Object.entries(checks)) {
      assert.equal(await step(page, name).locator(`.ok[data-check=${check}]`).count(), 1, check)
    }
    const ages = (await step(page, 'nodes').innerText()).match(/\d+ ?h/g)
    assert.deepEqual(ages, ['3 h'], 'the owner has one age')
    assert.deepEqual(await findAccessibilityViolations(page), [])
    await open(page, 'infra/dns')
    await step(page, 'nodes')
      .locator('.items li', { hasText: 'node-3' })
      .getByText('172.18.0.12')
      .waitFor()
    await open(page, 'mail/smtp')
    await step(page, 'pods').locator('.ok[data-check=egress]').waitFor()
  })
})

test('path: an error is at its step, with its fix on top, also on a dark phone', async () => {
  await withPage(shopSegment, { width: 390, height: 844, dark: true }, async (page, objects) => {
    await addService(objects, 'shop/cart', { ips: ['192.0.2.20'], owners: [] })
    await link(page, 'cart').click()
    await step(page, 'pods').locator('.error[data-check=endpoints]').waitFor()
    assert.match(await page.locator('.verdict').innerText(), /^endpoints: .*\nFix: start pods/)
    assert.equal(await page.locator('.step.error').count(), 1)
    assert.deepEqual(await findAccessibilityViolations(page), [])
  })
})

test('path: its URL works with the keyboard, a reload and the back button', async () => {
  await withPage(shopSegment, {}, async (page) => {
    const panel = page.getByRole('dialog', { name: 'shop/api' })
    await link(page, 'api').press('Enter')
    await panel.waitFor()
    assert.equal(new URL(page.url()).hash, '#/services/shop/api')
    await page.keyboard.press('Escape')
    await panel.waitFor({ state: 'detached' })
    await page.waitForURL(({ hash }) => hash === '')
    assert.equal(await page.evaluate('document.activeElement.textContent'), 'shop/api')
    await page.goForward()
    await panel.waitFor()
    await page.reload()
    await panel.locator('.items').getByText('192.0.2.18').waitFor()
    assert.equal(await page.title(), 'shop/api · Bellwether')
    await page.goBack()
    await panel.waitFor({ state: 'detached' })
    await page.goForward()
    await panel.getByRole('button', { name: 'Close' }).click()
    await panel.waitFor({ state: 'detached' })
    await page.waitForURL(({ hash }) => hash === '')
    await page.locator('#search').fill('192.0.2.18')
    await page.locator('.results a').click()
    await panel.waitFor()
    await page.mouse.click(5, 5)
    await panel.waitFor({ state: 'detached' })
  })
})

test('path: each fix has its own button, and only a Service with an address has a command', async () => {
  await withPage(shopSegment, {}, async (page, objects) => {
    await objects.service('pending', undefined, 'office')
    await link(page, 'pending').click()
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
    await page.getByRole('button', { name: 'Copy' }).click()
    await page.getByRole('button', { name: 'Copied' }).waitFor()
    const [, fix] = (await page.locator('.verdict > span').innerText()).split('Fix: ')
    assert.equal(await page.evaluate('navigator.clipboard.readText()'), fix)
    assert.equal(await page.getByText('--connect').count(), 0)
  })
})

test('path: a selection that begins or ends on the backdrop does not close it', async () => {
  await withPage(shopSegment, {}, async (page) => {
    await link(page, 'api').click()
    const { x = 0, y = 0 } = (await page.locator('.verdict').boundingBox()) ?? {}
    const [inside, outside] = [
      [x + 100, y + 20],
      [5, 5],
    ] as const
    for (const [from, to] of [
      [inside, outside],
      [outside, inside],
    ] as const) {
      await page.mouse.move(from[0], from[1])
      await page.mouse.down()
      await page.mouse.move(to[0], to[1])
      await page.mouse.up()
      assert.equal(await page.getByRole('dialog').count(), 1)
    }
  })
})

test('path: its link also works with a trailing slash, an encoded slash or a query', async () => {
  await withPage(shopSegment, {}, async (page) => {
    for (const text of ['shop/api/', 'mail%2Fsmtp', 'infra/dns/?from=chat']) {
      await open(page, text)
      const name = /\w+\/\w+/.exec(decodeURIComponent(text))?.[0] ?? ''
      await page.getByRole('dialog', { name, exact: true }).locator('.steps').waitFor()
    }
  })
})

test('path: after Close, Back leads to the page before the dashboard', async () => {
  await withPage(shopSegment, {}, async (page) => {
    const home = page.url()
    const click = () => page.goto(home).then(() => link(page, 'api').click())
    const ways = {
      click,
      link: () => page.goto(`${home}#/services/shop/api`),
      'two paths': () => click().then(() => open(page, 'mail/smtp')),
    }
    for (const [way, openPath] of Object.entries(ways)) {
      await page.goto(`${home}?before`)
      await openPath()
      await page.getByRole('button', { name: 'Close' }).click()
      await page.waitForURL(home)
      await page.goBack()
      assert.equal(page.url(), `${home}?before`, way)
    }
  })
})

test('path: the focus returns to a search result, or near a link that is gone', async () => {
  await withPage(smallSegment, {}, async (page, objects) => {
    const close = async () => {
      await page.keyboard.press('Escape')
      await page.waitForURL(({ hash }) => hash === '')
    }
    await page.locator('#search').fill('edge-4')
    await page.locator('.results a').press('Enter')
    await step(page, 'pods').waitFor()
    await close()
    await page.locator('.results a:focus').waitFor()
    await page.locator('#search').fill('')
    await page.locator('#segment').getByRole('link', { name: 'web-0' }).press('Enter')
    await step(page, 'pods').waitFor()
    await objects.failOver('web-0', 'node-1', 'node-2', 'handover', 0)
    await page.locator('.card[data-node=node-2] [data-key="default/web-0"]').waitFor()
    await close()
    await page.locator('#segment :focus').waitFor()
  })
})

test('path: it follows a failover, and says if the Service is deleted or unknown', async () => {
  await withPage(smallSegment, {}, async (page, objects) => {
    await link(page, 'edge-1').click()
    const owner = step(page, 'nodes').locator('.items li')
    assert.match(await owner.innerText(), /^node-3[^]+all interfaces[^]+first of 3 candidates/)
    const why = `3rd of 3 candidates, after ${'node-1 (interface in hold-down), '.repeat(4)}node-3 (left)`
    await objects.failOver('edge-1', 'node-3', 'node-2', 'left', 0, why)
    await owner.getByText(why).waitFor()
    assert.match(await owner.innerText(), /^node-2/)
    const missing = page.getByRole('dialog').getByText('serves no Service of this name')
    await objects.cluster.delete(SERVICES, { namespace: 'default', name: 'edge-1' })
    await missing.waitFor()
    assert.equal(await owner.count(), 0)
    for (const key of ['default/typo', '../reports', '%']) {
      await open(page, key)
      await page.getByRole('dialog', { name: key }).waitFor()
      await missing.waitFor()
    }
  })
})

test('path: it says if the controller does not answer, and recovers', async () => {
  await withPage(shopSegment, {}, async (page) => {
    await page.route('**/services/**', (route) => route.abort())
    await link(page, 'api').click()
    const notice = page.getByText('The controller does not answer')
    await notice.waitFor()
    await page.unrouteAll()
    await step(page, 'pods').waitFor()
    await notice.waitFor({ state: 'detached' })
  })
})
