import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { electionHash, electionOrder } from './order.ts'

test('election/order: the hash is sha256 of node#ip', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: 'grapheme' }), fc.ipV4(), (name, ip) => {
      const expected = createHash('sha256').update(`${name}#${ip}`).digest('binary')
      assert.equal(electionHash(name, ip), expected)
    }),
  )
})

const candidates = fc.uniqueArray(
  fc.record({ name: fc.string({ minLength: 1 }), weight: fc.integer({ min: 0, max: 3 }) }),
  { selector: ({ name }) => name, minLength: 2, maxLength: 12 },
)

test('election/order: the highest weight comes first, then the lowest hash', async () => {
  const weight = fc.constantFrom(0, 1, 2, 1024, 102_399, 102_400)
  const nodes = fc.uniqueArray(fc.record({ name: fc.string({ minLength: 1 }), weight }), {
    selector: ({ name }) => name,
  })
  await fc.assert(
    fc.property(nodes, fc.ipV4(), (list, ip) => {
      const expected = list.toSorted(
        (a, b) =>
          b.weight - a.weight || (electionHash(a.name, ip) < electionHash(b.name, ip) ? -1 : 1),
      )
      assert.deepEqual(
        electionOrder(list, ip),
        expected.map(({ name }) => name),
      )
    }),
  )
})

test('election/order: the order does not depend on the order of the input', async () => {
  await fc.assert(
    fc.property(candidates, fc.ipV4(), (list, ip) => {
      assert.deepEqual(electionOrder(list.toReversed(), ip), electionOrder(list, ip))
    }),
  )
})

test('election/order: returns only so many nodes if necessary', async () => {
  await fc.assert(
    fc.property(candidates, fc.ipV4(), fc.integer({ min: 1, max: 5 }), (list, ip, count) => {
      const expected = electionOrder(list, ip).slice(0, count)
      assert.deepEqual(electionOrder(list, ip, count), expected)
    }),
  )
})
