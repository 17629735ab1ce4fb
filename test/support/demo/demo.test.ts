import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import { reading } from '../lab/timing/readings.ts'
import { passes, until } from '../lab/timing/until.ts'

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
    env: { ...process.env, SIMULATE: '', FORCE_COLOR: '0', DURATION },
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  t.after(() => child.kill())
  let output = ''
  let hasEnded = false
  child.stdout.on('data', (bytes) => (output += String(bytes)))
  const ended = once(child, 'close').finally(() => (hasEnded = true))
  /** Waits for the next output that matches, and returns its groups. */
  const read = async (pattern: RegExp) => {
    const isThere = () => hasEnded || pattern.test(reading('the output', output))
    await until(String(pattern), isThere, { timeoutMs: 180_000 })
    const match = pattern.exec(output) ?? assert.fail(`no ${pattern} in: ${output}`)
    output = output.slice(match.index + match[0].length)
    return match.slice(1)
  }
  return { read, ended, press: (key: string) => child.stdin.write(key) }
}

test('demo: without root, says why, opens without a problem, shows a drain, a stall, a dead node and a broken Service, and ends by itself', async (t) => {
  const { read, ended } = startDemo(t, LAPTOP, '0')
  await read(/real Kubernetes needs (root|Linux)\.\n[^]*times are simulated/)
  await read(/PROBLEMS\nno problems\n[^]*?172\.18\.0\.20 .*default\/nginx2/)
  const [drained] = await read(/(w\d) is drained.*\n.*Handover.*\n.*8 work, 0 wait, 0 reset/)
  const returned = await read(/drain of w\d ends.*\n.*Handover: (w\d).*\n.*8 work, 0 wait, 0 reset/)
  assert.deepEqual(returned, [drained])
  await read(
    /stalls.*\n.*0 work, 8 wait.*\n.*Failover.*\n.*runs again.*\n.*8 work, 0 wait, 0 reset/,
  )
  const [dead] = await read(/(w\d) loses its cable/)
  await read(/0 work, 0 wait, 8 reset.*\n.*connects again.*8 work/)
  assert.deepEqual(await read(/3 of 3 nodes eligible, 1 of them down[^]*?(w\d): does not answer/), [
    dead,
  ])
  await read(/on purpose[^]*?explain default\/shop[^]*?Fix: .*172\.18\.1\.25[^]*?kubectl delete/)
  assert.deepEqual(await ended, [0, null])
})

test('demo: keys drain a node and cut a cable, and the dashboard has the same dead node and outage', async (t) => {
  const { read, ended, press } = startDemo(t, LAPTOP + TERMINAL)
  const [url = ''] = await read(/(http:\/\/127\S+)\n/)
  const get = async (path: string) => (await fetch(url + path)).text()
  assert.match(await get('style.css'), /simulated cluster/)
  press('d')
  await read(/is drained[^]*?8 work, 0 wait, 0 reset/)
  // One event at a time: this key only prints the keys again.
  press(' ')
  await read(/\[d\] end the drain of w\d/)
  press('d')
  await read(/drain of w\d ends[^]*?Handover.*\n.*8 work, 0 wait, 0 reset/)
  press(' ')
  const [dead, outage] = await read(/(w\d) loses its cable[^]*?(outage at most \d+ ms)/)
  await passes('the same in the dashboard', async () => {
    assert.match(await get('services/default/nginx'), RegExp(`${dead}: does not answer.*${outage}`))
  })
  press(' ')
  assert.deepEqual(await read(/(w\d) has its cable back/), [dead])
  press('q')
  assert.deepEqual(await ended, [0, null])
})
