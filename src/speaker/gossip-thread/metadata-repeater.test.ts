import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { MetadataRepeater } from './metadata-repeater.ts'

class PausedClock extends FakeClock {
  pausedMs = 0

  override now(): number {
    return super.now() + this.pausedMs
  }
}

function setUp() {
  const clock = new PausedClock()
  const publishedAt: number[] = []
  const repeater = new MetadataRepeater(clock, () => publishedAt.push(clock.now()))
  repeater.update(Uint8Array.of(0))
  return { clock, repeater, publishedAt }
}

test('speaker/metadata-repeater: metadata that stays the same is not repeated', async () => {
  const { clock, repeater, publishedAt } = setUp()
  repeater.update(Uint8Array.of(0))
  await clock.advance(60_000)
  assert.deepEqual(publishedAt, [])
})

test('speaker/metadata-repeater: changes are repeated once, a second after the last one', async () => {
  const { clock, repeater, publishedAt } = setUp()
  repeater.update(Uint8Array.of(1))
  await clock.advance(900)
  repeater.update(Uint8Array.of(2))
  await clock.advance(900)
  repeater.update(Uint8Array.of(2))
  await clock.advance(60_000)
  assert.deepEqual(publishedAt, [1900])
})

test('speaker/metadata-repeater: after a process pause, the repetition waits another second', async () => {
  const { clock, repeater, publishedAt } = setUp()
  repeater.update(Uint8Array.of(1))
  clock.pausedMs = 2000
  await clock.advance(60_000)
  assert.deepEqual(publishedAt, [4000])
})
