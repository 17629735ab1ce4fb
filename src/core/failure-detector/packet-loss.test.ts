import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PacketLoss } from './packet-loss.ts'

const LOST_LARGE = {
  kind: 'mtuTooSmall',
  address: '10.0.0.2',
  bytes: 1400,
  hasPassed: true,
} as const
const LOSS = { kind: 'packetLoss', address: '10.0.0.2', place: 'member' }

for (const [name, rttMs, expected] of [
  ['on a clean path are a small MTU', () => 1, LOST_LARGE],
  ['to a busy speaker are a small MTU', (i) => (i % 5 ? 90 : 1), LOST_LARGE],
  ['beside lost small ones are packet loss', (i) => (i % 5 ? 1 : undefined), LOSS],
  ['at a standing queue are packet loss', (i) => (i < 100 ? 1 : 40), LOSS],
] satisfies [string, (i: number) => number | undefined, object][]) {
  test(`failure-detector/packet-loss: lost large pings ${name}`, () => {
    const loss = new PacketLoss()
    const ping = (n: number, at: number, ms: number | undefined) => {
      loss.recordPing({ name: `w${n}`, addr: Uint8Array.of(10, 0, 0, n) }, at)
      if (ms !== undefined) loss.recordAck(`w${n}`, at, at + ms)
    }
    for (let i = 0; i < 200; i++) {
      ping(3, 200 * i, 1)
      ping(2, 200 * i, rttMs(i))
    }
    assert.deepEqual(loss.faults([LOST_LARGE], 40_000), [expected])
  })
}
