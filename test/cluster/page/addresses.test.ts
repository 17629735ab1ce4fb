/** Tests in Chromium that each address of a Service has the node that `status` prints. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Page } from 'playwright-core'
import { ENDPOINT_SLICES, SERVICE_L2_STATUSES } from '../../../src/ports/resources.ts'
import { NAMESPACE } from './segment-objects.ts'
import type { SegmentObjects } from './segment-objects.ts'
import { shopSegment } from './shop-segment.ts'
import { withPage } from './with-page.ts'

const [IPV4, IPV6] = ['192.0.2.17', '2001:db8::11']

const CAUSES: Readonly<Record<string, (objects: SegmentObjects) => Promise<unknown>>> = {
  'has no endpoints': ({ cluster }) =>
    cluster.delete(ENDPOINT_SLICES, { namespace: 'shop', name: 'storefront-IPv6' }),
  'is missing in the status of the owner': ({ cluster }) =>
    cluster.patch(
      SERVICE_L2_STATUSES,
      { namespace: NAMESPACE, name: 'l2-storefront-node-1' },
      { status: { addresses: [{ ip: IPV4, homeNode: 'node-1' }] } },
      { subresource: 'status' },
    ),
}

async function find(page: Page, query: string): Promise<string[]> {
  await page.locator('#search').fill('')
  await page.locator('.results').waitFor({ state: 'detached' })
  await page.locator('#search').fill(query)
  await page.locator('.results').waitFor()
  return page.locator('.results li').allTextContents()
}

for (const [cause, apply] of Object.entries(CAUSES)) {
  test(`page/addresses: no node is named for an IPv6 address that ${cause}`, async () => {
    const fill = async (objects: SegmentObjects) => {
      await shopSegment(objects)
      await apply(objects)
    }
    await withPage(fill, {}, async (page) => {
      const unannounced = [`shop/storefront ${IPV6} not announced`]
      assert.deepEqual(await find(page, IPV6), unannounced)
      assert.deepEqual(await find(page, 'node:none'), unannounced)
      assert.deepEqual(await find(page, IPV4), [`shop/storefront ${IPV4} node-1`])
      await find(page, 'storefront')
      const places = await page.locator('#services .place').allInnerTexts()
      assert.deepEqual(places, ['node-1', 'not announced'])

      await page.locator('.results a').first().click()
      const step = (name: string) => page.locator(`#path [data-step=${name}]`)
      assert.match(await step('client').locator('.items').innerText(), /finds the node by ARP$/)
      assert.match(await step('address').locator('.items').innerText(), /::11\s+.*not announced$/)
      assert.equal(await step('nodes').locator('.items .address').first().innerText(), IPV4)
      const check = await step('nodes').locator('[data-check=addresses] span').last().innerText()
      assert.equal(check, `${IPV4} on node-1; ${IPV6} on no node`)
    })
  })
}
