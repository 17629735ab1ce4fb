import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Doubts } from './doubts.ts'

/** A member returns every 2 s for a minute. Lists the seconds at which all addresses are doubted. */
function listRounds(length: number): number[] {
  const answered = new Map(Array.from({ length }, (_, i) => [`10.0.${i >> 8}.${i & 255}`, {}]))
  const doubts = new Doubts()
  return Array.from({ length: 200 }, (_, second) => second).filter((second) => {
    if (second < 60) doubts.setMembers(new Set(second % 2 === 0 ? ['a', 'b'] : ['a']))
    doubts.tick(second * 1000, answered)
    return doubts.take().length === length
  })
}

test('election/doubts: each return of a member causes a doubt, and its loss none', () => {
  assert.deepEqual(
    listRounds(100),
    Array.from({ length: 30 }, (_, i) => 2 * i),
  )
})

test('election/doubts: with 5,000 addresses, an unstable member causes few doubts, and one after its last return', () => {
  assert.deepEqual(listRounds(5000), [0, 31, 81])
})

test('election/doubts: a member that becomes outdated causes one doubt', () => {
  const doubts = new Doubts()
  const counts = [[], ['b'], ['b'], [], ['b']].map((outdated) => {
    doubts.setOutdated(new Set(outdated))
    doubts.tick(0, new Map([['10.0.0.1', {}]]))
    return doubts.take().length
  })
  assert.deepEqual(counts, [0, 1, 0, 0, 1])
})
