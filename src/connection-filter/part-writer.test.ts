import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock, flushPromises } from '../../test/fakes/clock.ts'
import { PartWriter } from './part-writer.ts'

function setUp() {
  const clock = new FakeClock()
  const kernel = { handles: '1,2', isRefusing: false, writeMs: 0 }
  const written: string[] = []
  const logged: string[] = []
  const writer = new PartWriter<string>({
    clock,
    log: { warn: (event) => logged.push(event), info: (event) => logged.push(event) },
    part: 'test',
    readHandles: () => kernel.handles,
    write(message, isLost) {
      written.push(isLost ? `${message} again` : message)
      if (kernel.writeMs > 0) return new Promise((resolve) => clock.after(kernel.writeMs, resolve))
      return kernel.isRefusing ? Promise.reject(new Error('refused')) : Promise.resolve()
    },
  })
  return { clock, kernel, written, logged, writer }
}

test('connection-filter/part-writer: skips messages that a later one has replaced', async () => {
  const { written, writer } = setUp()
  await writer.set('a')
  await Promise.all(['b', 'c'].map((message) => writer.set(message)))
  assert.deepEqual(written, ['a', 'c'])
})

test('connection-filter/part-writer: restores lost tables, as long as the speaker repeats its message', async () => {
  const { clock, kernel, written, logged, writer } = setUp()
  await writer.set('a')
  await writer.restore()
  for (const handles of ['3,4', '5,6']) {
    await clock.advance(60_000)
    kernel.handles = handles
    await writer.restore()
    await writer.restore()
  }
  assert.deepEqual([written, logged], [['a', 'a again'], ['rules-restored']])
})

test('connection-filter/part-writer: does not repeat a message that the kernel has refused', async () => {
  const { kernel, logged, writer } = setUp()
  await writer.set('a')
  Object.assign(kernel, { handles: ',', isRefusing: true })
  await writer.restore()
  await writer.restore()
  assert.deepEqual(logged, ['rules-restore-failed'])
  await assert.rejects(writer.set('b'), /refused/)
})

test('connection-filter/part-writer: logs a slow write while it runs, and then writes only the newest message', async () => {
  const { clock, kernel, written, logged, writer } = setUp()
  kernel.writeMs = 30_000
  const writes = []
  for (const message of ['a', 'b', 'c']) {
    writes.push(writer.set(message))
    await flushPromises()
    await clock.advance(6000)
  }
  assert.deepEqual(logged, ['rules-write-slow'])
  kernel.writeMs = 0
  await clock.advance(60_000)
  await Promise.all(writes)
  assert.deepEqual(written, ['a', 'c'])
  assert.deepEqual(logged, ['rules-write-slow', 'rules-write-ended'])
})
