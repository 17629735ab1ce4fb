import assert from 'node:assert/strict'
import type { ServerResponse } from 'node:http'
import { test } from 'node:test'
import { FakeClock } from '../../../test/fakes/clock.ts'
import type { Clock } from '../../ports/clock.ts'
import { EventStream } from './stream.ts'

test('dashboard/stream: heartbeats fill the long pause after a slow report', async () => {
  const fake = new FakeClock()
  let busyMs = 0
  const clock: Clock = { now: () => fake.now() + busyMs, after: (...args) => fake.after(...args) }
  const stream = new EventStream(() => ({ version: (busyMs += 2000) }), clock)
  const events: string[] = []
  const ignore = () => undefined
  const write = (text: string) => events.push(`${clock.now() / 1000} s ${/ (\w+)/.exec(text)?.[1]}`)
  const response = { writeHead: ignore, flushHeaders: ignore, on: ignore, writableLength: 0, write }
  stream.addClient(response as unknown as ServerResponse)
  await fake.advance(16_000)
  assert.deepEqual(events, ['2 s report', '7 s heartbeat', '12 s heartbeat', '19 s report'])
})
