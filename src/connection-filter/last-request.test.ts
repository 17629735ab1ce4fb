import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../test/fakes/clock.ts'
import { LastRequest } from './last-request.ts'

const SIGTERM_AT = 60_000

for (const [when, answeredAt, waitMs] of [
  ['after the signal', SIGTERM_AT + 200, 200],
  ['just before the signal', SIGTERM_AT - 200, 0],
  ['only at an earlier restart', 0, 4300],
] as const) {
  test(`connection-filter/last-request: waits ${waitMs} ms if the speaker asks ${when}`, async () => {
    const clock = new FakeClock()
    const request = new LastRequest(clock)
    clock.after(answeredAt, () => request.setAnswered())
    await clock.advance(SIGTERM_AT)
    const endedAt = request.wait().then(() => clock.now())
    await clock.advance(0)
    await clock.advance(10_000)
    assert.equal((await endedAt) - SIGTERM_AT, waitMs)
  })
}
