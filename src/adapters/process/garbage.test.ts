import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { collectGarbageAtRest } from './garbage.ts'

const MIB = 2 ** 20

/** A heap whose live objects take 10 MiB. */
function setUp(sizeMiB: number, collectionMs = 0) {
  const clock = new FakeClock()
  const heap = { sizeMiB, busyMs: 0, collections: 0 }
  collectGarbageAtRest(clock, {
    heap: {
      size: () => heap.sizeMiB * MIB,
      busyMs: () => heap.busyMs,
      collect: () =>
        Object.assign(heap, {
          sizeMiB: 10,
          collections: heap.collections + 1,
          busyMs: heap.busyMs + collectionMs,
        }),
    },
  })
  return { clock, heap }
}

test('process/garbage: collects after the start, then only when the heap has grown', async () => {
  const { clock, heap } = setUp(15)
  await clock.advance(10_000)
  heap.sizeMiB = 12
  await clock.advance(600_000)
  assert.equal(heap.collections, 1)
  heap.sizeMiB = 13
  await clock.advance(10_000)
  assert.equal(heap.collections, 2)
})

test('process/garbage: waits until the thread is at rest', async () => {
  const { clock, heap } = setUp(15)
  for (let i = 0; i < 3; i++) {
    heap.busyMs += 2000
    await clock.advance(10_000)
  }
  assert.equal(heap.collections, 0)
  await clock.advance(10_000)
  assert.equal(heap.collections, 1)
})

test('process/garbage: leaves a large heap to V8', async () => {
  const { clock, heap } = setUp(60)
  await clock.advance(60_000)
  assert.equal(heap.collections, 0)
})

test('process/garbage: a slow collection runs once a minute, however often the heap grows', async () => {
  const { clock, heap } = setUp(15, 200)
  for (let i = 0; i < 12; i++) {
    await clock.advance(10_000)
    heap.sizeMiB = 15
  }
  assert.equal(heap.collections, 2)
})
