import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import { until } from '../lab/until.ts'

/** A user without root, whose C library lacks the functions that macOS lacks. */
const LAPTOP = `
  import koffi from ${JSON.stringify(import.meta.resolve('koffi'))}
  process.getuid = () => 1000
  koffi.load = () => ({
    func(prototype) {
      if (/malloc_trim|eventfd/.test(prototype)) throw new Error('not in the C library: ' + prototype)
    },
  })`
const TERMINAL = `
  process.stdin.isTTY = process.stdout.isTTY = true
  process.stdin.setRawMode = () => process.stdin`

function startDemo(t: TestContext, preload: string, DURATION = '') {
  const argv = ['--import', `data:text/javascript,${encodeURIComponent(preload)}`]
  const child = spawn(process.execPath, [...argv, 'test/support/demo/main.ts'], {
    env: { ...process.env, SIMULATE: '', DURATION },
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  t.after(() => child.kill())
  let output = ''
  let hasEnded = false
  child.stdout.on('data', (bytes) => (output += String(bytes)))
  const ended = once(child, 'close').finally(() => (hasEnded = true))
  /** Waits for the next output that matches, and returns its groups. */
  const read = async (pattern: RegExp) => {
    await until(String(pattern), () => hasEnded || pattern.test(output), { timeoutMs: 180_000 })
    const match = pattern.exec(output) ?? assert.fail(`no ${pattern} in: ${output}`)
    output = output.slice(match.index + match[0].length)
    return match.slice(1)
  }
  return { read, ended, press: (key: string) => child.stdin.write(key) }
}

const FAILOVER = /(w\d) announces 172\.18\.0\.10\. Its cable is cut[^]*?Failover: (?!\1)(w\d) /

test('demo: without root, says why, simulates the tutorial and a failover, and ends by itself', async (t) => {
  const { read, ended } = startDemo(t, LAPTOP, '0')
  await read(/real Kubernetes needs (root|Linux)\.\n[^]*times are simulated/)
  await read(/no problems[^]*172\.18\.0\.20 .*default\/nginx2/)
  await read(FAILOVER)
  await read(/Service default\/nginx: 172\.18\.0\.10/)
  assert.deepEqual(await ended, [0, null])
})

test('demo: serves the dashboard; a key brings the node back, and cuts the next one', async (t) => {
  const { read, ended, press } = startDemo(t, LAPTOP + TERMINAL)
  const [first = '', second = ''] = await read(FAILOVER)
  const [url = ''] = await read(/(http:\/\/127\S+)\n/)
  const get = async (path: string) => (await fetch(url + path)).text()
  assert.match(await get('style.css'), /simulated cluster/)
  assert.match(await get('services/default/nginx'), /172\.18\.0\.10/)
  press(' ')
  assert.deepEqual(await read(/The cable of (w\d) is back/), [first])
  press(' ')
  assert.equal((await read(FAILOVER))[0], second)
  press('q')
  assert.deepEqual(await ended, [0, null])
})
