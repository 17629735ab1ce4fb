import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../test/fakes/clock.ts'
import { TABLE_WRITES, UpdateBudget, costOfTable } from './update-budget.ts'

test('speaker/update-budget: a large table has the same burst, and then longer pauses', async () => {
  const clock = new FakeClock()
  const times: number[] = []
  const budget = new UpdateBudget(clock, TABLE_WRITES, () => {
    times.push(clock.now())
    budget.count(costOfTable(5000))
  })
  for (let i = 0; i < 20; i++) budget.updateSoon()
  await clock.advance(60_000)
  assert.deepEqual(
    times.map((at) => at - (times[0] ?? 0)),
    [...Array<number>(TABLE_WRITES.burst).fill(0), 25_000],
  )
})
