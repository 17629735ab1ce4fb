/**
 * Measures the dashboard with 5,000 Services on 12 nodes, in Chromium and on a fake cluster.
 *
 *   node test/cluster/page/measure.ts
 */
import { loadavg } from 'node:os'
import { setTimeout } from 'node:timers/promises'
import { DashboardModel } from '../../../src/report/dashboard/dashboard-model.ts'
import { largeSegment } from './segment-objects.ts'
import { withPage } from './with-page.ts'

const RUNS = 15
/** Spreads the clicks over several reports. */
const PAUSE_MS = 1000

const times = new Map<string, readonly number[]>()
const record = (name: string, ms: number) => times.set(name, [...(times.get(name) ?? []), ms])

for (const name of ['report', 'path'] as const) {
  const method = Reflect.get(DashboardModel.prototype, name) as (...args: unknown[]) => unknown
  Reflect.set(DashboardModel.prototype, name, function (this: DashboardModel, ...args: unknown[]) {
    const start = process.threadCpuUsage()
    const result = method.apply(this, args)
    const { user, system } = process.threadCpuUsage(start)
    record(`processor time of a ${name}`, (user + system) / 1000)
    return result
  })
}

/** Returns a script that measures the time from `action` until the page has changed, and has an element of `selector`. */
const timeOf = (action: string, selector: string) => `new Promise((resolve) => {
  const start = performance.now()
  new MutationObserver((_, observer) => {
    if (!document.querySelector('${selector}')?.offsetHeight) return
    observer.disconnect()
    resolve(performance.now() - start)
  }).observe(document, { subtree: true, childList: true })
  ${action}
})`

await withPage(
  (objects) => largeSegment(objects, 5000),
  { width: 1440 },
  async (page) => {
    for (let i = 0; i < RUNS; i++) {
      const type = `search.value = 'app-${i + 1}'; search.dispatchEvent(new Event('input'))`
      record('search', await page.evaluate<number>(timeOf(type, '#services a')))
      const click = `document.querySelector('#services a').click()`
      record('click until the path is shown', await page.evaluate<number>(timeOf(click, '.steps')))
      await page.keyboard.press('Escape')
      await setTimeout(PAUSE_MS)
    }
  },
)

for (const [name, all] of times) {
  const sorted = all.map(Math.round).sort((a, b) => a - b)
  const [median, max] = [sorted[sorted.length >> 1], sorted.at(-1)]
  console.log(`${name}: median ${median} ms, maximum ${max} ms, ${all.length} runs`)
}
console.log(`load average: ${loadavg()[0]}`)
