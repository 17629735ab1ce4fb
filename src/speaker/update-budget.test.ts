import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../test/fakes/clock.ts'
import { TABLE_WRITES, UpdateBudget, costOfTable } from './update-budget.ts'

/** Adds addresses each second beside 5,000 others. Returns the seconds of the writes. */
async function listWrites(seconds: number, perSecond: number): Promise<number[]> {
  const clock = new FakeClock()
  const startedAt = clock.now()
  const times: number[] = []
  let added = 0
  const budget = new UpdateBudget(clock, TABLE_WRITES, () => {
    times.push((clock.now() - startedAt) / 1000)
    budget.count(costOfTable(5000, added))
    added = 0
  })
  for (let i = 0; i < seconds; i++) {
    added += perSecond
    budget.updateSoon()
    await clock.advance(1000)
  }
  return times
}

test('speaker/update-budget: a large table is written less often while many addresses come', async () => {
  assert.deepEqual(await listWrites(60, 20), [0, 1, 45])
})

test('speaker/update-budget: ten new addresses wait for nothing, also in a large table', async () => {
  assert.deepEqual(await listWrites(10, 1), [0, 1, 2, 3, 4, 5, 6, 7, 8, 9])
})
