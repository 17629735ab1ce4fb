import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeClock } from '../../../test/fakes/clock.ts'
import { REPLACEMENT_MS, trackSpeakerAddresses } from './speaker-addresses.ts'

test('speaker/speaker-addresses: a node counts while it is a member, and while its pod is replaced', async () => {
  const clock = new FakeClock()
  const sent: string[] = []
  const set = trackSpeakerAddresses(clock, (addresses) => sent.push(addresses.join()))
  set({ pods: ['a', 'b'] })
  set({ members: ['a', 'c'] })
  set({ pods: ['a'] })
  await clock.advance(REPLACEMENT_MS - 1)
  assert.deepEqual(sent, ['a,b', 'a,b,c'])
  await clock.advance(1)
  assert.equal(sent.at(-1), 'a,c')
})
