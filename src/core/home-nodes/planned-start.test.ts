import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encodeNodeMetadata } from '../memberlist/node-metadata.ts'
import { STATE } from '../wire/memberlist/stream.ts'
import { PlannedStart } from './planned-start.ts'

const METADATA = {
  starting: encodeNodeMetadata(false, 1),
  stable: encodeNodeMetadata(true, 1),
  isolated: encodeNodeMetadata(false, 1, { wasStable: true }),
}

for (const [what, own, other, hasJustBooted, expected] of [
  ['a replacement has no hold-down', 'left', 'stable', false, true],
  ['a start of all has no hold-down', 'dead', 'starting', true, true],
  ['a start beside an isolated speaker has one', 'dead', 'isolated', true, false],
  ['a reboot has one', 'left', 'stable', true, false],
  ['a crash has one', 'dead', 'stable', false, false],
] as const) {
  test(`home-nodes/planned-start: ${what}`, () => {
    const start = new PlannedStart('self')
    start.onMemberList([])
    start.onMemberList([
      { name: 'other', state: STATE.alive, meta: METADATA[other] },
      { name: 'self', state: STATE[own], meta: encodeNodeMetadata(true, 2) },
    ])
    const results = [start.endsHoldDown]
    start.onPrepared(hasJustBooted)
    if (own === 'left') assert.equal(start.endsHoldDown, false, 'before the check of the pods')
    start.onPodsChecked()
    results.push(start.endsHoldDown)
    start.onStable()
    assert.deepEqual([...results, start.endsHoldDown], [false, expected, false])
  })
}
