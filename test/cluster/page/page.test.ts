/** Tests the dashboard in Chromium. UPDATE=1 writes docs/screenshots/. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Page } from 'playwright-core'
import { EXCLUDE_LABEL } from '../../../src/core/election/candidates/selected-nodes.ts'
import { DRAIN_VALUE } from '../../../src/report/drain.ts'
import { largeSegment, smallSegment } from './segment-objects.ts'
import type { SegmentObjects } from './segment-objects.ts'
import { addPool, addService, shopSegment } from './shop-segment.ts'
import { findAccessibilityViolations, findCutTexts, saveScreenshot, withPage } from './with-page.ts'

const LARGE = 5000

/** Records the animated addresses. The returned function reads them. */
async function recordAnimations(page: Page): Promise<() => Promise<string[]>> {
  await page.evaluate(`
    globalThis.animated = []
    const { animate } = Element.prototype
    Element.prototype.animate = function (...of) {
      animated.push(this.dataset.key)
      return animate.apply(this, of)
    }`)
  return () => page.evaluate<string[]>('animated')
}

/** Adds a failed node, and BGP sessions, one of which is down. */
async function addNodeFailureAndBgp(objects: SegmentObjects): Promise<void> {
  await objects.nodeFailure('node-1', 'removed', 1)
  await objects.nodeFailure('node-1', 'restored', 31)
  await objects.bgpPeer('router')
  await objects.bgpSession('router', 'node-1')
  await objects.bgpSession('router', 'node-2', 'connection refused')
  await objects.bgpSession('router', 'node-3')
}

/** A segment with problems. */
async function faultySegment(objects: SegmentObjects): Promise<void> {
  await smallSegment(objects)
  await addNodeFailureAndBgp(objects)
  await objects.node('node-4', 'False')
  await objects.addInvalidConfiguration('IPAddressPool/edge: overlaps with ip-pool')
}

async function addFailovers(objects: SegmentObjects): Promise<void> {
  await objects.failOver('web-0', 'node-1', 'node-2', 'nodeGone', 812)
  await objects.failOver('web-3', 'node-1', 'node-3', 'nodeGone', 790)
  await objects.failOver('web-1', 'node-2', 'node-3', 'handover', 0)
  await objects.failOver('edge-2', 'node-2', 'node-1', 'speakerSilent', 2140)
}

test('page: a failover appears on the cards, in the history, in the table, and for screen readers', async () => {
  await withPage(smallSegment, {}, async (page, objects) => {
    const on = (node: string) => page.locator(`.card[data-node=${node}] [data-key="default/web-0"]`)
    await on('node-1').waitFor()
    const animated = await recordAnimations(page)
    await objects.failOver('web-0', 'node-1', 'node-2', 'nodeGone', 812)
    await on('node-2').waitFor()
    assert.equal(await on('node-1').count(), 0)
    assert.deepEqual(await animated(), ['default/web-0'], 'the address is animated')
    const line = await page.locator('#failovers li').first().innerText()
    for (const word of ['172.18.0.10', 'node-1', 'node-2', 'node or its link down', '812 ms']) {
      assert.ok(line.includes(word), `${word} in ${line}`)
    }
    assert.match(line, /^\d+ (?:s|min|h|days) ago/)
    const time = page.locator('#failovers time').first()
    assert.match((await time.getAttribute('title')) ?? '', /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/)
    const row = page.locator('#services tr', { hasText: 'default/web-0' })
    assert.match(await row.innerText(), /node-2/)
    assert.equal(
      await page.locator('#announcement').innerText(),
      '172.18.0.10 moved from node-1 to node-2',
    )
  })
})

test('page: nothing is animated with reduced motion', async () => {
  await withPage(smallSegment, { reducedMotion: true }, async (page, objects) => {
    const animated = await recordAnimations(page)
    await objects.failOver('web-0', 'node-1', 'node-2', 'handover', 0)
    await page.locator('.card[data-node=node-2] [data-key="default/web-0"]').waitFor()
    assert.deepEqual(await animated(), [])
  })
})

test('page: current problems are at the top, with their fixes', async () => {
  await withPage(smallSegment, {}, async (page, objects) => {
    const top = page.locator('main > section').first()
    const title = top.locator('h2')
    assert.match(await title.innerText(), /No problems/)
    await objects.addInvalidConfiguration('IPAddressPool/edge: overlaps')
    await top.getByText('1 warning').click()
    await top.getByText('Fix: correct IPAddressPool/edge: overlaps').waitFor()
    assert.match(await title.innerText(), /1 problem/)
    await objects.removeInvalidConfiguration()
    await top.getByText('No problems').waitFor()
    await objects.service('poor', undefined, 'edge')
    await top.getByText('Service/default/poor').waitFor()
    assert.match(await top.innerText(), /Fix: wait a moment/)
  })
})

test('page: a drained node differs from one that another program has excluded', async () => {
  const fill = async (objects: SegmentObjects) => {
    await objects.node('a', 'True', { [EXCLUDE_LABEL]: DRAIN_VALUE })
    await objects.node('b', 'True', { [EXCLUDE_LABEL]: '' })
  }
  await withPage(fill, {}, async (page) => {
    assert.deepEqual(await page.locator('.card .state').allInnerTexts(), [
      'drained',
      'excluded by label',
    ])
  })
})

test('page: while the stream is silent, neither the page nor a path says that all is well', async () => {
  await withPage(shopSegment, {}, async (page) => {
    await page.clock.install()
    await page.reload()
    await page.locator('#services').getByRole('link', { name: 'api' }).click()
    const verdicts = page.getByText(/No problems|No check has failed/)
    await verdicts.nth(1).waitFor()
    const repaired = Promise.withResolvers<void>()
    await page.route('**/reports', (route) => repaired.promise.then(() => route.continue()))
    await page.clock.fastForward(30_000)
    await page.locator('.stale #problems.warning').getByText('No connection').waitFor()
    assert.equal(await verdicts.count(), 0)
    repaired.resolve()
    await verdicts.nth(1).waitFor()
    assert.equal(await page.locator('.stale').count(), 0)
  })
})

test('page: node failures and BGP sessions have tables if there are any', async () => {
  await withPage(smallSegment, {}, async (page, objects) => {
    assert.equal(await page.locator('#node-failures, #bgp-sessions').count(), 0)
    await addNodeFailureAndBgp(objects)
    const failure = page.locator('#node-failures tbody tr', { hasText: 'node-1' })
    await failure.getByText('removed: 3 pods of 2 Services').waitFor()
    assert.match(await failure.innerText(), /last endpoint of default\/edge-0/)
    const sessions = page.locator('#bgp-sessions tbody tr')
    await sessions.nth(2).waitFor()
    await sessions.first().getByText('connection refused').waitFor()
    assert.match(await sessions.first().innerText(), /^router\s+node-2\s+down/)
  })
})

test('page: the keyboard reaches the search, its results and the table', async () => {
  await withPage(smallSegment, {}, async (page) => {
    const focused = () =>
      page.evaluate<string>(
        'document.activeElement.id || document.activeElement.className || document.activeElement.tagName',
      )
    await page.keyboard.press('Tab')
    assert.equal(await focused(), 'skip')
    await page.keyboard.press('/')
    assert.equal(await focused(), 'search')
    await page.keyboard.type('edge-4')
    await page.getByText('1 of 16 Services', { exact: true }).waitFor()
    assert.equal(await page.locator('.chips .lit').count(), 1)
    const result = page.locator('.results li')
    assert.match(await result.innerText(), /^default\/edge-4\s+192.0.2.4 node-\d$/)
    await page.keyboard.press('Enter')
    assert.equal(await focused(), 'services-title')
    assert.equal(await result.isVisible(), false)
    await page.keyboard.press('Tab')
    assert.equal(await focused(), 'service')
    const outline = await page.evaluate('getComputedStyle(document.activeElement).outlineStyle')
    assert.equal(outline, 'solid', 'the focus is visible')
    await page.locator('.card[data-node=node-2] .count').press('Enter')
    assert.equal(await page.locator('#search').inputValue(), 'node:node-2')
  })
})

test('page: the first screen has the Services with their features, and their names on the nodes', async () => {
  await withPage(shopSegment, { width: 1440, height: 790 }, async (page) => {
    await page.getByText('No problems').waitFor()
    await saveScreenshot(page, 'light', false)
    const text = (name: string) => page.locator('#services tbody', { hasText: name }).innerText()
    assert.match(await text('storefront'), /all-nodes\s+192.0.2.17\s+2001:db8::11\s+node-1/)
    assert.match(await text('smtp'), /egress/)
    assert.match(await text('dns'), /3 addresses\s+172.18.0.10\s+node-1[^]+0.12\s+node-3/)
    assert.deepEqual(await page.locator('.card[data-node=node-1] a').allInnerTexts(), [
      'infra/dns',
      'shop/storefront',
    ])
    for (const part of ['#services table', '#segment']) {
      const { y = 0, height = Infinity } = (await page.locator(part).boundingBox()) ?? {}
      assert.ok(y + height < 790, part)
    }
    await page.locator('#search').fill('egress')
    await page.getByText('1 of 6 Services', { exact: true }).waitFor()
  })
})

test('page: failed nodes and errors are open, warnings are folded, and failing Services come first', async () => {
  const fill = async (objects: SegmentObjects) => {
    await faultySegment(objects)
    for (const i of [1, 2, 3, 4]) {
      await addService(objects, `z/empty-${i}`, { ips: [`172.18.0.2${i}`], owners: [] })
    }
  }
  await withPage(fill, {}, async (page) => {
    assert.match(
      await page.locator('#failed-nodes').innerText(),
      /1 failed node[^]*repair node node-4/,
    )
    assert.equal(await page.locator('#problems .error li:visible').count(), 1 + 4)
    const warnings = page.locator('#problems details.warning')
    assert.equal(await warnings.locator('li:visible').count(), 0)
    assert.match(await warnings.innerText(), /warning.*IPAddressPool\//)
    await warnings.locator('summary').click()
    await warnings.getByText('Fix: correct IPAddressPool/edge').waitFor()
    const first = page.locator('#services tbody').first()
    assert.match(await first.innerText(), /z\/empty-1/)
    assert.equal(await first.getByRole('img').getAttribute('aria-label'), 'error')
    assert.deepEqual(await page.locator('.card.bad h3').allInnerTexts(), ['node-4'])
  })
})

test('page: the history has one entry for one failure, and one for the return of the node', async () => {
  await withPage(smallSegment, {}, async (page, objects) => {
    await objects.failOver('web-0', 'node-1', 'node-2', 'nodeGone', 812)
    await objects.failOver('web-3', 'node-1', 'node-3', 'dead', 990)
    await objects.failOver('web-0', 'node-2', 'node-1', 'handover', 0)
    await objects.failOver('web-3', 'node-3', 'node-1', 'handover', 0)
    await objects.failOver('web-0', 'node-1', 'node-2', 'nodeGone', 700)
    const entries = page.locator('#failovers li')
    await entries.getByText('700 ms').waitFor()
    const [again, back, failure, ...others] = await entries.allInnerTexts()
    assert.match(again ?? '', /default\/web-0 172.18.0.10/)
    assert.match(back ?? '', /node-2, node-3 →\s*to\s+node-1\s+handed over, no outage\s+2 Services/)
    assert.match(failure ?? '', /node-2, node-3\s+node or its link down, up to 990 ms outage/)
    assert.deepEqual(others, [])
    await entries.last().getByText('2 Services').click()
    await entries.last().getByRole('link', { name: 'web-3' }).waitFor()
  })
})

test('page: a pool has a usage for each family', async () => {
  const fill = async (objects: SegmentObjects) => {
    await shopSegment(objects)
    await addPool(objects, 'dual', ['198.51.100.1/32', 'fd00:18::/64'])
    await addService(objects, 'a/b', { ips: ['198.51.100.1', 'fd00:18::1'], owners: ['node-1'] })
  }
  await withPage(fill, {}, async (page) => {
    const usage = (family: string) =>
      page.getByLabel(`${family} usage of pool dual`).getAttribute('aria-valuetext')
    assert.deepEqual([await usage('IPv4'), await usage('IPv6')], ['100 %', '< 1 %'])
    assert.match(await page.locator('.pool', { hasText: 'dual' }).innerText(), /\b1 Service\b/)
  })
})

test('page: no address or name is cut off at any width, also in the path', async () => {
  const key = `${'namespace'.repeat(7)}/${'service'.repeat(9)}`
  const ip = 'fd00:1818:2222:3333:4444:5555:6666:7777'
  const fill = async (objects: SegmentObjects) => {
    await shopSegment(objects)
    await addPool(objects, 'dual-stack', ['198.51.100.0/24', `${ip}-${ip.slice(0, -1)}9`])
    await addService(objects, key, { ips: ['198.51.100.200', ip], owners: ['node-1'] })
  }
  await withPage(fill, {}, async (page) => {
    const check = async () => {
      for (const width of [1440, 1240, 1001, 861, 390, 320]) {
        await page.setViewportSize({ width, height: 900 })
        assert.deepEqual(await findCutTexts(page), [], `${width} px`)
      }
    }
    await check()
    const title = await page.locator('.pool h3', { hasText: 'dual-stack' }).boundingBox()
    assert.ok(title && title.height < 30, 'the name of the pool has one line')
    await page.locator('#services').getByRole('link', { name: 'serviceservice' }).click()
    await page.locator('#path .items').getByText(ip).waitFor()
    await check()
  })
})

for (const dark of [false, true]) {
  test(`page: axe finds no accessibility violation, ${dark ? 'dark' : 'light'}`, async () => {
    const options = { dark, width: 1440, reducedMotion: true }
    await withPage(faultySegment, options, async (page, objects) => {
      await addFailovers(objects)
      await addService(objects, 'shop/cart', { ips: ['172.18.0.20'], owners: [] })
      await page.locator('#failovers li').nth(2).waitFor()
      await page.locator('#problems').getByRole('link', { name: 'shop/cart' }).waitFor()
      if (dark) await saveScreenshot(page, 'dark')
      const closed = page.locator('details:not([open]) > summary')
      while ((await closed.count()) > 0) await closed.first().click()
      assert.deepEqual(await findAccessibilityViolations(page), [])
    })
  })
}

test('page: a phone needs no horizontal scrolling, and there is no accessibility violation', async () => {
  const fill = async (objects: SegmentObjects) => {
    await shopSegment(objects)
    await addNodeFailureAndBgp(objects)
  }
  await withPage(fill, { width: 390, height: 844, reducedMotion: true }, async (page) => {
    await page.locator('#node-failures').waitFor()
    await saveScreenshot(page, 'phone')
    await page.setViewportSize({ width: 320, height: 640 })
    const [scroll, client] = await page.evaluate<[number, number]>(
      '[document.documentElement.scrollWidth, document.documentElement.clientWidth]',
    )
    assert.equal(scroll, client)
    assert.deepEqual(await findCutTexts(page), [])
    assert.deepEqual(await findAccessibilityViolations(page), [])
    await page.locator('#services').getByRole('link', { name: 'api' }).click()
    await page.locator('#path .steps').waitFor()
    const small = await page.evaluate(
      "[...document.querySelectorAll('button')].filter((it) => it.offsetHeight < 44).map((it) => it.textContent)",
    )
    assert.deepEqual(small, [], 'buttons are large enough for a finger')
  })
})

test(`page: ${LARGE} Services: few elements, few changes for a failover, working search`, async () => {
  const fill = (objects: SegmentObjects) => largeSegment(objects, LARGE)
  await withPage(fill, { width: 1440, reducedMotion: true }, async (page, objects) => {
    const elements = () => page.evaluate<number>('document.querySelectorAll("*").length')
    await page.locator('#services').getByText(`${LARGE} Services`, { exact: true }).waitFor()
    assert.ok((await elements()) < 1500, `${await elements()} elements`)
    await page.evaluate(
      'globalThis.changes = 0; new MutationObserver((list) => (changes += list.length)).observe(document, { subtree: true, childList: true, attributes: true, characterData: true })',
    )
    await objects.failOver('app-0', 'worker-1', 'worker-2', 'interfaceDown', 640)
    await page.locator('.card[data-node=worker-2] [data-key="default/app-0"]').waitFor()
    const changes = await page.evaluate<number>('changes')
    assert.ok(changes > 0 && changes < 100, `${changes} document changes for one failover`)
    await saveScreenshot(page, '5000-services', false)
    await page.getByRole('button', { name: 'Last' }).press('Enter')
    const last = page.locator('#services tr').last()
    await last.getByText(`app-${LARGE - 1}`).waitFor()
    assert.equal(await page.locator('#services nav span').innerText(), 'Page 250 of 250')
    await page.locator('#search').fill('node:worker-1')
    await page.getByText(`416 of ${LARGE} Services`, { exact: true }).waitFor()
    await page.getByText('Page 1 of 21').waitFor()
    await page.locator('#search').fill('10.20.7.77')
    await page.getByText(`1 of ${LARGE} Services`, { exact: true }).waitFor()
    assert.equal(await page.locator('.chips .lit').count(), 1)
    assert.ok((await elements()) < 1500)
  })
})
