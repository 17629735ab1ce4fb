import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { BURST, FLOOD_END_MS, MAX_WAITING, OVERDUE_MS, ReportBacklog } from './report-backlog.ts'

const INTERVAL_MS = 100

function setUp() {
  const clock = new FakeClock()
  const backlog = new ReportBacklog(clock, INTERVAL_MS)
  const sent: { id: number; waitedMs: number }[] = []
  let added = 0
  const add = async (count: number, gapMs = 0, namespace = 'a') => {
    for (let i = 0; i < count; i++) {
      const [id, at] = [added++, clock.now()]
      backlog.add(`${namespace}/${id}`, () => sent.push({ id, waitedMs: clock.now() - at }))
      await clock.advance(gapMs)
    }
  }
  return { clock, backlog, sent, add, waits: () => sent.map(({ waitedMs }) => waitedMs) }
}

test('report backlog: a burst, and then one report a second, wait for nothing', async () => {
  const { clock, add, waits } = setUp()
  await add(BURST)
  await clock.advance(1000)
  await add(100, 1000)
  assert.deepEqual(waits(), Array(BURST + 100).fill(0))
})

test('report backlog: after a flood, the reports follow one by one, and a new one goes first', async () => {
  const { clock, add, waits } = setUp()
  await add(BURST + 2)
  await clock.advance(FLOOD_END_MS)
  await add(1, INTERVAL_MS)
  assert.deepEqual(waits().slice(BURST), [FLOOD_END_MS, 0, FLOOD_END_MS + INTERVAL_MS])
})

test('report backlog: in a long flood, each report is sent once, in order and in time', async () => {
  const { clock, add, sent, waits } = setUp()
  await add(3000, 200)
  await clock.advance(OVERDUE_MS)
  assert.deepEqual(
    sent.map(({ id }) => id),
    [...Array(3000).keys()],
  )
  assert.equal(Math.max(...waits()), OVERDUE_MS)
})

test('report backlog: a flush sends at once, and not again', async () => {
  const { clock, backlog, add, sent } = setUp()
  await add(BURST + 3)
  backlog.flush(`a/${BURST + 1}`)
  backlog.flushAll()
  await clock.advance(OVERDUE_MS)
  assert.deepEqual(
    sent.slice(BURST),
    [1, 0, 2].map((it) => ({ id: BURST + it, waitedMs: 0 })),
  )
})

test('report backlog: the flood of one namespace delays no report of another', async () => {
  const { add, sent } = setUp()
  await add(100)
  await add(1, 0, 'b')
  assert.deepEqual(sent.slice(BURST), [{ id: 100, waitedMs: 0 }])
})

test('report backlog: when it is full, the oldest report is sent', async () => {
  const { add, sent } = setUp()
  await add(BURST + MAX_WAITING + 1)
  assert.deepEqual(sent.slice(BURST), [{ id: BURST, waitedMs: 0 }])
})
