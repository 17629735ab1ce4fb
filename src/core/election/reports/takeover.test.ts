import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encodeNodeMetadata } from '../../memberlist/node-metadata.ts'
import { EMPTY } from '../../wire/bytes.ts'
import type { HandoverState } from '../handover/address-handover.ts'
import { TakeoverTracker } from './takeover.ts'
import type { PreviousOwner } from './takeover.ts'

const IP = '10.0.0.1'
const SINCE = 1_000_500
const BELLWETHER = encodeNodeMetadata(true, 0)
const ALIVE: PreviousOwner = { state: 'alive', meta: BELLWETHER }
const DEAD: PreviousOwner = { state: 'dead', meta: BELLWETHER }

function setUp(previousOwner?: PreviousOwner) {
  const tracker = new TakeoverTracker('me', () => previousOwner)
  const update = (
    owner: string | undefined,
    state: HandoverState,
    now: number,
    releasedBy?: string,
  ) =>
    tracker.update(
      new Map([[IP, owner]]),
      { state: () => state, releasedBy: () => releasedBy },
      now,
      1_000_000 + now,
    )
  return { tracker, update }
}

for (const [what, previousOwner, releasedBy, expected] of [
  [
    'an outage lasts from the last message to the announcement',
    { ...DEAD, deathCause: 'nodeGone', lastSeenAt: 100 },
    undefined,
    { cause: 'nodeGone', from: 'w1', outageMs: 410 },
  ],
  [
    'a death that only others reported',
    { ...DEAD, lastSeenAt: 400 },
    undefined,
    { cause: 'dead', from: 'w1', outageMs: 110 },
  ],
  [
    'a dead member without any message has an unknown outage',
    { ...DEAD, deathCause: 'speakerGone' },
    undefined,
    { cause: 'speakerGone', from: 'w1' },
  ],
  ['released by a live owner', ALIVE, 'w1', { cause: 'handover', from: 'w1', outageMs: 0 }],
  ['not released by a live owner', ALIVE, undefined, { cause: 'unknown', from: 'w1' }],
  [
    'a Bellwether speaker that leaves answers until the announcement',
    { state: 'left', meta: BELLWETHER },
    'w1',
    { cause: 'left', from: 'w1', outageMs: 0 },
  ],
  [
    'a MetalLB speaker that leaves does not',
    { state: 'left', meta: EMPTY, lastSeenAt: 500 },
    undefined,
    { cause: 'left', from: 'w1', outageMs: 10 },
  ],
  [
    'an owner whose interface is down is unreachable although it releases the address',
    { ...ALIVE, isInterfaceDown: true },
    'w1',
    { cause: 'interfaceDown', from: 'w1', outageMs: 10 },
  ],
] as const) {
  test(`election/takeover: ${what}`, () => {
    const { tracker, update } = setUp(previousOwner)
    update('w1', 'none', 0)
    assert.equal(tracker.get(IP), undefined)
    update('me', 'owned', 500, releasedBy)
    tracker.onAnnounced([IP], 510)
    assert.deepEqual(tracker.get(IP), { ...expected, since: SINCE })
    tracker.onAnnounced([IP], 9999)
    assert.deepEqual(tracker.get(IP), { ...expected, since: SINCE }, 'announced again')
    assert.equal(tracker.takeCompleted().length, 1)
    assert.equal(tracker.takeCompleted().length, 0, 'each is returned once')
  })
}

test('election/takeover: an outage ends with the announcement, not before', () => {
  const { tracker, update } = setUp({ ...DEAD, deathCause: 'speakerGone', lastSeenAt: 0 })
  update('w1', 'none', 0)
  update('me', 'owned', 500)
  assert.deepEqual([tracker.get(IP), tracker.takeCompleted()], [undefined, []])
})

test('election/takeover: a new address has no previous owner', () => {
  const { tracker, update } = setUp()
  update('me', 'owned', 500)
  assert.deepEqual(tracker.get(IP), { cause: 'first', since: SINCE })
})

test('election/takeover: a requested address is taken over when it is released', () => {
  const { tracker, update } = setUp(ALIVE)
  update('w1', 'none', 0)
  update('me', 'requesting', 400)
  assert.equal(tracker.get(IP), undefined)
  update('me', 'owned', 500, 'w1')
  assert.equal(tracker.get(IP)?.cause, 'handover')
  assert.equal(tracker.ownedMs(IP, 700), 300)
})

test('election/takeover: an owner that answered all the time has not taken the address over again', () => {
  const { tracker, update } = setUp(ALIVE)
  update('me', 'owned', 500)
  update('w1', 'releasing', 600)
  update('me', 'owned', 700)
  assert.deepEqual(tracker.get(IP), { cause: 'first', since: SINCE })
  update('w1', 'none', 800)
  assert.equal(tracker.get(IP), undefined)
})

test('election/takeover: taking an address back from an unknown node does not repeat the old cause', () => {
  const { tracker, update } = setUp({ ...DEAD, deathCause: 'nodeGone', lastSeenAt: 0 })
  update('w1', 'none', 0)
  update('me', 'owned', 100)
  update('me', 'yielded', 200)
  update('me', 'owned', 500)
  assert.deepEqual(tracker.get(IP), { cause: 'unknown', since: SINCE })
})

test('election/takeover: a node that was cut off reports no outage of the others', () => {
  const { tracker, update } = setUp({ ...DEAD, deathCause: 'nodeGone', lastSeenAt: 100 })
  update('w1', 'none', 0)
  update('me', 'owned', 500)
  // Its link is back.
  tracker.onAnnounced([IP], 80_000)
  assert.deepEqual(tracker.takeCompleted(), [{ cause: 'unknown', wasCutOff: true, since: SINCE }])
})
