import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../test/fakes/clock.ts'
import { TABLE_WRITES, UpdateBudget, costOfTable } from './update-budget.ts'

test('speaker/update-budget: a large table is written less often', async () => {
  const clock = new FakeClock()
  const times: number[] = []
  const budget = new UpdateBudget(clock, TABLE_WRITES, () => {
    times.push(clock.now())
    budget.count(costOfTable(5000))
  })
  const startedAt = clock.now()
  for (let i = 0; i < 60; i++) {
    budget.updateSoon()
    await clock.advance(1000)
  }
  assert.deepEqual(
    times.map((at) => (at - startedAt) / 1000),
    [0, 1, 45],
  )
})
