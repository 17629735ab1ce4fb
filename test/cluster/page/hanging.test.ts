/** Tests in Chromium what the dashboard shows while the controller, or a port-forward, hangs. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import type { AddressInfo, Socket } from 'node:net'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import { shopSegment } from './shop-segment.ts'
import { startDashboard } from './start-dashboard.ts'
import { withPage, withWindow } from './with-page.ts'

/** Forwards connections to a port. While it hangs, they stay open, and answers wait. */
async function forwardPort(t: TestContext, port: number) {
  const clients = new Set<Socket>()
  let isHanging = false
  const server = createServer((client) => {
    const upstream = connect(port, '127.0.0.1')
    clients.add(client)
    if (isHanging) client.cork()
    client.pipe(upstream).pipe(client)
    for (const it of [client, upstream]) it.on('error', () => client.destroy())
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close())
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    setHanging: (value: boolean) => {
      isHanging = value
      for (const client of clients) client[value ? 'cork' : 'uncork']()
    },
  }
}

test('page/hanging: soon after a missed heartbeat, the page says how old its data is', async (t) => {
  const dashboard = await startDashboard(shopSegment)
  t.after(dashboard.stop)
  const { url, setHanging } = await forwardPort(t, dashboard.port)
  await withWindow(url, {}, async (page) => {
    await page.clock.install()
    await page.reload()
    const problems = page.locator('#problems')
    await problems.getByText('No problems').waitFor()
    await page.locator('#services').getByRole('link', { name: 'api' }).click()
    await page.locator('#path .steps').waitFor()

    // The time of the page passes only in these steps, from one more heartbeat on.
    await page.clock.pauseAt(Date.now() + 60_000)
    while ((await page.locator('.stale').count()) > 0) await page.clock.runFor(20)
    setHanging(true)
    for (let s = 0; (await page.locator('main.stale').count()) === 0; s++) {
      assert.ok(s < 12, 'the page is still green')
      await page.clock.runFor(1000)
    }
    const notice = /^The controller does not answer: .*old data\.?\s+Last update: \d+ s ago/
    assert.match(await problems.innerText(), notice)
    assert.match(await page.locator('#path .verdict').innerText(), notice)

    setHanging(false)
    await page.clock.resume()
    await problems.getByText('No problems').waitFor()
  })
})

test('page/hanging: the view of a Service says that it is loading', async () => {
  await withPage(shopSegment, {}, async (page) => {
    const answered = Promise.withResolvers<void>()
    await page.route('**/services/**', (route) => answered.promise.then(() => route.continue()))
    await page.locator('#services').getByRole('link', { name: 'api' }).click()
    assert.match(await page.getByRole('dialog').innerText(), /Loading/)
    answered.resolve()
    await page.locator('#path .steps').waitFor()
    assert.doesNotMatch(await page.getByRole('dialog').innerText(), /Loading/)
  })
})
