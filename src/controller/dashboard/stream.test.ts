import assert from 'node:assert/strict'
import type { ServerResponse } from 'node:http'
import { test } from 'node:test'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { SLICE_MS } from '../../adapters/process/slices.ts'
import type { Clock } from '../../ports/clock.ts'
import { EventStream } from './stream.ts'

/** A report takes ten slices, with a pause of 50 ms after each. It has the version of its start. */
function setUp() {
  const timers = new FakeClock()
  const state = { version: 1, started: 0, workMs: 0 }
  const clock: Clock = {
    now: () => timers.now() + state.workMs,
    after: (ms, fire) => timers.after(Math.max(50, ms), fire),
  }
  const stream = new EventStream(function* () {
    const { version } = state
    state.started++
    for (let i = 0; i < 10; i++) {
      state.workMs += SLICE_MS
      yield
    }
    return { version }
  }, clock)
  const connect = () => {
    const received: string[] = []
    const ignore = () => undefined
    const write = (text: string) => received.push(/data: ?(.*)/.exec(text)?.[1] ?? '')
    const response = { writeHead: ignore, flushHeaders: ignore, on: ignore, end: ignore, write }
    stream.addClient(response as unknown as ServerResponse)
    return received
  }
  return { timers, state, stream, connect }
}

test('dashboard/stream: a change or a client during a report starts no second one beside it', async () => {
  const { timers, state, stream, connect } = setUp()
  const first = connect()
  await timers.advance(100)
  assert.deepEqual([state.started, first], [1, []])
  state.version = 2
  stream.update()
  const second = connect()
  await timers.advance(1000)
  assert.deepEqual([state.started, first, second], [1, ['{"version":1}'], ['{"version":1}']])
  await timers.advance(8000)
  assert.equal(second[1], '{"version":2}')
})

test('dashboard/stream: a report that ends after the stream is not sent', async () => {
  const { timers, state, stream, connect } = setUp()
  const received = connect()
  await timers.advance(100)
  stream.close()
  await timers.advance(60_000)
  assert.deepEqual([state.started, received], [1, []])
})
