import assert from 'node:assert/strict'
import { test } from 'node:test'
import { wasStarved } from './starved-speakers.ts'

const FROM = '2026-01-02T03:04:05.5Z'
const BEFORE = '2026-01-02T03:04:05.499999999Z stderr F'
const AFTER = '2026-01-02T03:04:05.600000001Z stderr F'
const MARKED =
  '2026/01/02 03:04:05 [INFO] memberlist: Marking w2 as failed, suspect timeout reached (0 peer confirmations)'
const DEAD = '{"name":"w2","from":"suspect","to":"dead","by":"w1","event":"member-state-changed"}'
const PAUSED = '{"pausedMs":2100,"event":"process-paused"}'
const SHORTLY_PAUSED = '{"pausedMs":700,"event":"process-paused"}'

for (const [what, log, line, kind, expected] of [
  ['MetalLB declared it dead', 'w1', `${AFTER} ${MARKED}`, 'metallb', true],
  ['MetalLB declared it dead before', 'w1', `${BEFORE} ${MARKED}`, 'metallb', false],
  ['MetalLB declared it dead', 'w1', `${AFTER} ${MARKED}`, 'bellwether', true],
  ['Bellwether declared it dead', 'w1', `${AFTER} ${DEAD}`, 'metallb', true],
  ['Bellwether declared it dead', 'w1', `${AFTER} ${DEAD}`, 'bellwether', false],
  ['it was paused', 'w2', `${AFTER} ${PAUSED}`, 'bellwether', true],
  ['it was paused for a short time', 'w2', `${AFTER} ${SHORTLY_PAUSED}`, 'bellwether', false],
  ['another one was paused', 'w1', `${AFTER} ${PAUSED}`, 'bellwether', false],
] as const) {
  test(`lab/starved-speakers: ${what}, speaker of ${kind}: ${expected}`, () => {
    const bellwether = new Set(kind === 'bellwether' ? ['w2'] : [])
    const logs = { lines: new Map([[log, ['', line]]]), bellwether }
    assert.equal(wasStarved('w2', Date.parse(FROM), logs), expected)
  })
}
