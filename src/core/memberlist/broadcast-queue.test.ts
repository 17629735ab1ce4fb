import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { BroadcastQueue } from './broadcast-queue.ts'

const bytes = (length: number, fill = 0) => new Uint8Array(length).fill(fill)

test('memberlist/broadcast-queue: a newer message about a member replaces the older one', () => {
  const queue = new BroadcastQueue()
  queue.queue('w1', bytes(3, 1))
  queue.queue('w1', bytes(3, 2))
  assert.deepEqual(queue.take(100, 2, 4), [bytes(3, 2)])
})

test('memberlist/broadcast-queue: fewest transmits first, then the largest that fits, then the newest', () => {
  const queue = new BroadcastQueue()
  queue.queue('old', bytes(5, 1))
  queue.queue('large', bytes(50, 2))
  queue.queue('new', bytes(5, 3))
  assert.deepEqual(queue.take(20, 2, 2), [bytes(5, 3), bytes(5, 1)])
  assert.deepEqual(queue.take(52, 2, 2), [bytes(50, 2)])
  assert.deepEqual(
    queue.take(70, 2, 2).map((it) => it.length),
    [50, 5, 5],
  )
  assert.equal(queue.size, 0)
})

interface ModelBroadcast {
  readonly member: string
  readonly bytes: Uint8Array
  readonly id: number
  transmits: number
}

/** Reference implementation: sorts all broadcasts each time. */
class Model {
  #broadcasts: ModelBroadcast[] = []
  #nextId = 0

  get size(): number {
    return this.#broadcasts.length
  }

  queue(member: string, bytes: Uint8Array): void {
    this.#broadcasts = this.#broadcasts.filter((it) => it.member !== member)
    this.#broadcasts.push({ member, bytes, id: this.#nextId++, transmits: 0 })
  }

  take(budget: number, overhead: number, limit: number): Uint8Array[] {
    const order = this.#broadcasts.toSorted(
      (a, b) => a.transmits - b.transmits || b.bytes.length - a.bytes.length || b.id - a.id,
    )
    const taken = order.filter(({ bytes }) => {
      const fits = bytes.length + overhead <= budget
      if (fits) budget -= bytes.length + overhead
      return fits
    })
    for (const broadcast of taken) broadcast.transmits++
    this.#broadcasts = this.#broadcasts.filter((it) => !taken.includes(it) || it.transmits < limit)
    return taken.map(({ bytes }) => bytes)
  }
}

test('memberlist/broadcast-queue: behaves like a list that is sorted each time', async () => {
  const step = fc.oneof(
    fc.record({ member: fc.integer({ max: 9, min: 0 }), length: fc.nat(12) }),
    fc.record({ budget: fc.nat(60), limit: fc.integer({ min: 1, max: 5 }) }),
  )
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 100 }), fc.nat(3), (steps, overhead) => {
      const queue = new BroadcastQueue()
      const model = new Model()
      for (const [i, step] of steps.entries()) {
        if ('member' in step) {
          // The content distinguishes messages of the same length.
          queue.queue(`w${step.member}`, bytes(step.length, i))
          model.queue(`w${step.member}`, bytes(step.length, i))
        } else {
          const taken = queue.take(step.budget, overhead, step.limit)
          assert.deepEqual(taken, model.take(step.budget, overhead, step.limit))
        }
        assert.equal(queue.size, model.size)
      }
    }),
    { numRuns: 500 },
  )
})
