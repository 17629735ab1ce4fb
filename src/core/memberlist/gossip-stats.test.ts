import assert from 'node:assert/strict'
import { test } from 'node:test'
import { GossipStats } from './gossip-stats.ts'
import { LAN } from './memberlist-profiles.ts'

const A = Uint8Array.of(10, 0, 0, 1)
const B = Uint8Array.of(10, 0, 0, 2)
const KEY_MISMATCH = { kind: 'keyMismatch', address: '10.0.0.1', reason: 'cannotDecrypt' }

/** [title, events, time of the query in ms, expected faults]. */
const ROWS: readonly [string, readonly ((stats: GossipStats) => void)[], number, object[]][] = [
  ['no events', [], 0, []],
  [
    'one datagram that cannot be decrypted may be corrupt',
    [(it) => it.recordDrop(A, 'cannotDecrypt', 0)],
    10,
    [],
  ],
  [
    'two of them, more than a second apart, are a key mismatch',
    [(it) => it.recordDrop(A, 'cannotDecrypt', 0), (it) => it.recordDrop(A, 'cannotDecrypt', 1500)],
    1500,
    [KEY_MISMATCH],
  ],
  [
    'a valid message between them shows that the key matches',
    [
      (it) => it.recordDrop(A, 'cannotDecrypt', 0),
      (it) => it.recordReceived(A, 1000),
      (it) => it.recordDrop(A, 'cannotDecrypt', 1500),
    ],
    1500,
    [],
  ],
  [
    'a valid message from another address does not',
    [
      (it) => it.recordDrop(A, 'cannotDecrypt', 0),
      (it) => it.recordReceived(B, 1000),
      (it) => it.recordDrop(A, 'cannotDecrypt', 1500),
    ],
    1500,
    [KEY_MISMATCH],
  ],
  [
    'the fault expires after 30 s',
    [(it) => it.recordDrop(A, 'cannotDecrypt', 0), (it) => it.recordDrop(A, 'cannotDecrypt', 1500)],
    31_600,
    [],
  ],
  [
    'other drop reasons are no key mismatch',
    [(it) => it.recordDrop(A, 'badCrc', 0), (it) => it.recordDrop(A, 'badCrc', 1500)],
    1500,
    [],
  ],
  [
    'UDP blocked',
    [(it) => it.recordUdpBlocked(A, 1, 0)],
    4000,
    [{ kind: 'udpBlocked', address: '10.0.0.1' }],
  ],
  [
    'UDP blocked, then an ack',
    [(it) => it.recordUdpBlocked(A, 1, 0), (it) => it.recordAck(A)],
    4000,
    [],
  ],
  ['UDP blocked, expired', [(it) => it.recordUdpBlocked(A, 1, 0)], 5001, []],
  [
    'two addresses with one name',
    [(it) => it.recordNameConflict('w1', [B, A], 2, 0)],
    4000,
    [{ kind: 'nameConflict', name: 'w1', addresses: ['10.0.0.1', '10.0.0.2'] }],
  ],
]

for (const [what, events, at, expected] of ROWS) {
  test(`memberlist/faults: ${what}`, () => {
    const stats = new GossipStats(LAN)
    for (const event of events) event(stats)
    assert.deepEqual(stats.faults(at), expected)
  })
}

test('memberlist/faults: of 100,000 senders only the latest are kept', () => {
  const stats = new GossipStats(LAN)
  const ip = (i: number) => Uint8Array.of(10, i >> 16, (i >> 8) & 0xff, i & 0xff)
  for (let i = 0; i < 100_000; i++) {
    stats.recordReceived(ip(i), i)
    stats.recordNameConflict(`w${i}`, [A, B], 2, 0)
  }
  assert.equal(stats.lastReceivedAt(ip(0)), undefined)
  assert.equal(stats.lastReceivedAt(ip(99_999)), 99_999)
  assert.equal(stats.faults(0).length, 256)
})
