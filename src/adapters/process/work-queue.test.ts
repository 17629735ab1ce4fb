import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { FakeClock, flushPromises } from '../../../test/fakes/clock.ts'
import { ApiError } from '../../ports/cluster.ts'
import { FailureLog } from './failure-log.ts'
import { WorkQueue } from './work-queue.ts'
import type { WorkQueueOptions } from './work-queue.ts'

function createQueue(more: Partial<WorkQueueOptions> = {}) {
  const [clock, log, stop] = [new FakeClock(), new MemoryLog(), new AbortController()]
  const failureLog = new FailureLog(clock, log, 'event-write-failed')
  /** Started handlers in order; the test ends each. */
  const started: string[] = []
  const running = new Map<string, PromiseWithResolvers<void>>()
  const options = { clock, failureLog, signal: stop.signal, ...more }
  const queue = new WorkQueue(options, (key) => {
    started.push(key)
    assert.ok(!running.has(key), `two workers handle ${key}`)
    const handler = Promise.withResolvers<void>()
    running.set(key, handler)
    return handler.promise.finally(() => running.delete(key))
  })
  const succeed = async (key: string) => {
    running.get(key)?.resolve()
    await flushPromises()
  }
  const fail = async (key: string, error = new Error('no')) => {
    running.get(key)?.reject(error)
    await flushPromises()
  }
  return { clock, log, stop, queue, started, succeed, fail }
}

test('work-queue: handles a key once for all additions before and once for all during its handler', async () => {
  const { queue, started, succeed } = createQueue({ workers: 2 })
  for (let i = 0; i < 3; i++) queue.add('a')
  await flushPromises()
  assert.deepEqual(started, ['a'])
  for (let i = 0; i < 3; i++) queue.add('a')
  await flushPromises()
  assert.deepEqual(started, ['a'])
  await succeed('a')
  assert.deepEqual(started, ['a', 'a'])
  await succeed('a')
  assert.deepEqual(started, ['a', 'a'])
})

test('work-queue: limits the number of workers and starts them in order', async () => {
  const { queue, started, succeed } = createQueue({ workers: 2 })
  for (const key of ['a', 'b', 'c', 'a']) queue.add(key)
  await flushPromises()
  assert.deepEqual(started, ['a', 'b'])
  await succeed('b')
  assert.deepEqual(started, ['a', 'b', 'c'])
  await succeed('a')
  assert.deepEqual(started, ['a', 'b', 'c', 'a'])
})

test('work-queue: retries with exponential back-off up to the limit; a success resets it', async () => {
  const { clock, log, queue, started, succeed, fail } = createQueue({ maxRetryMs: 1000 })
  queue.add('a')
  await flushPromises()
  for (const delayMs of [250, 500, 1000, 1000]) {
    await fail('a')
    started.length = 0
    await clock.advance(delayMs - 1)
    assert.deepEqual(started, [])
    await clock.advance(1)
    assert.deepEqual(started, ['a'])
  }
  await succeed('a')
  assert.deepEqual(log.events(), ['event-write-failed', 'event-write-recovered'])
  queue.add('a')
  await flushPromises()
  await fail('a')
  started.length = 0
  await clock.advance(250)
  assert.deepEqual(started, ['a'])
})

test('work-queue: an addition skips the back-off, but not a Retry-After', async () => {
  const { clock, queue, started, fail } = createQueue()
  queue.add('a')
  await flushPromises()
  await fail('a')
  queue.add('a')
  await flushPromises()
  assert.deepEqual(started, ['a', 'a'])
  queue.add('a')
  await fail('a', new ApiError(429, 'TooManyRequests', '', { retryAfterMs: 5000 }))
  queue.add('a')
  await clock.advance(4999)
  assert.deepEqual(started, ['a', 'a'])
  await clock.advance(1)
  assert.deepEqual(started, ['a', 'a', 'a'])
})

test('work-queue: a delayed key is handled after the delay, or when it is added', async () => {
  const { clock, queue, started, succeed } = createQueue()
  queue.addAfter('a', 1000)
  await clock.advance(999)
  assert.deepEqual(started, [])
  await clock.advance(1)
  assert.deepEqual(started, ['a'])
  await succeed('a')
  queue.addAfter('a', 1000)
  queue.add('a')
  await flushPromises()
  await succeed('a')
  await clock.advance(2000)
  assert.deepEqual(started, ['a', 'a'])
})

test('work-queue: after the signal aborted, running handlers end, none starts, no failure is logged', async () => {
  const { clock, log, stop, queue, started, fail } = createQueue()
  for (const key of ['a', 'b', 'a']) queue.add(key)
  await flushPromises()
  stop.abort()
  let idle = false
  const done = queue.idle().then(() => (idle = true))
  await flushPromises()
  assert.equal(idle, false)
  await fail('a')
  await done
  queue.add('c')
  await clock.advance(60_000)
  assert.deepEqual(started, ['a'])
  assert.deepEqual(log.events(), [])
})

test('work-queue: no timer remains after the signal aborted', async () => {
  const timers = new Set<object>()
  const clock = {
    now: () => 0,
    after() {
      const timer = { cancel: () => void timers.delete(timer) }
      timers.add(timer)
      return timer
    },
  }
  const { stop, queue, succeed } = createQueue({ clock })
  queue.addAfter('a', 1000)
  queue.add('b')
  await flushPromises()
  assert.equal(timers.size, 1)
  stop.abort()
  queue.addAfter('b', 1000)
  await succeed('b')
  assert.equal(timers.size, 0)
})

test('work-queue: namespaces take turns', async () => {
  const { queue, started, succeed } = createQueue()
  for (const key of ['a/1', 'a/2', 'a/3', 'a/4', 'b/1', 'b/2']) queue.add(key)
  await flushPromises()
  for (let i = 0; i < 5; i++) await succeed(started[i] ?? '')
  assert.deepEqual(started, ['a/1', 'a/2', 'b/1', 'a/3', 'b/2', 'a/4'])
})

test('work-queue: a namespace whose writes hang leaves a spare worker to each other one', async () => {
  const { queue, started } = createQueue({ workers: 2, spareWorkers: 2 })
  for (const key of ['a/1', 'a/2', 'a/3', 'b/1', 'b/2', 'c/1', 'd/1']) queue.add(key)
  await flushPromises()
  assert.deepEqual(started, ['a/1', 'a/2', 'b/1', 'c/1'])
})
