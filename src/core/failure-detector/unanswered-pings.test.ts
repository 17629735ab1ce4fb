import assert from 'node:assert/strict'
import { test } from 'node:test'
import { UnansweredPings } from './unanswered-pings.ts'

const MEMBER = { name: 'w2', addr: Uint8Array.of(10, 0, 0, 2) }

/** The detector has pinged the member in vain for `unansweredMs`; memberlist got acks that long ago. */
function findFaults(unansweredMs: number | undefined, ...acksMs: number[]): string[] {
  const now = 1_000_000
  const pings = new UnansweredPings()
  for (const ackMs of acksMs) pings.recordAck(MEMBER.addr, now - ackMs)
  const view = () => ({ unansweredMs, hostSilentMs: 0, answersHostProbes: true, suspectedBy: [] })
  return pings.faults([MEMBER], { view }, now).map((fault) => JSON.stringify(fault))
}

test('failure-detector/unanswered-pings: a member that only memberlist reaches is a fault', () => {
  const fault = ['{"kind":"answersBlocked","address":"10.0.0.2"}']
  assert.deepEqual(findFaults(10_000, 3000), fault)
  assert.deepEqual(findFaults(10_000, 5000, 4000, 3000, 2000, 1000, 0), fault)
})

for (const [what, unansweredMs, ...acksMs] of [
  ['a member that answers the detector', undefined, 5000],
  ['a new member', 9999, 5000],
  ['a member that does not answer memberlist either', 10_000],
  ['a member that answered both, and now neither', 10_000, 10_001],
  ['a member that answers memberlist again, for a moment', 10_000, 10_001, 2999, 1999, 999],
] as const) {
  test(`failure-detector/unanswered-pings: ${what} is no fault`, () => {
    assert.deepEqual(findFaults(unansweredMs, ...acksMs), [])
  })
}
