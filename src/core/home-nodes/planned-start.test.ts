import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encodeNodeMetadata } from '../memberlist/node-metadata.ts'
import { STATE } from '../wire/memberlist/stream.ts'
import { PlannedStart } from './planned-start.ts'

for (const [what, own, isOtherStable, hasJustBooted, expected] of [
  ['a replacement has no hold-down', 'left', true, false, true],
  ['a start of all has no hold-down', 'dead', false, true, true],
  ['a reboot has one', 'left', true, true, false],
  ['a crash has one', 'dead', true, false, false],
] as const) {
  test(`home-nodes/planned-start: ${what}`, () => {
    const start = new PlannedStart('self')
    start.onMemberList([])
    start.onMemberList([
      { name: 'other', state: STATE.alive, meta: encodeNodeMetadata(isOtherStable, 1) },
      { name: 'self', state: STATE[own], meta: encodeNodeMetadata(true, 2) },
    ])
    const results = [start.endsHoldDown]
    start.onPrepared(hasJustBooted)
    results.push(start.endsHoldDown)
    start.onStable()
    assert.deepEqual([...results, start.endsHoldDown], [false, expected, false])
  })
}
