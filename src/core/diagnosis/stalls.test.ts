import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Stalls, buildStallEvent } from './stalls.ts'
import type { Stall } from './stalls.ts'

const OTHERS = ['w1', 'w2', 'w4', 'w5'].map((name) => ({ name, verificationTag: 1 }))
const withW3 = (verificationTag: number) => [...OTHERS, { name: 'w3', verificationTag }]

/** w3 is no member from 0.6 s on. Returns what all other speakers report after its return. */
function findStalls({ backAt = 2000, tag = 1, isDead = true }): Stall[] {
  return OTHERS.flatMap(({ name }) => {
    const stalls = new Stalls(name)
    stalls.setMembers(withW3(1), 0)
    stalls.setMembers(OTHERS, 600)
    if (isDead) stalls.setDeadNodes([{ node: 'w3', silentSince: 0 }])
    stalls.setMembers(OTHERS, 700)
    return [0, 10].flatMap((ms) => stalls.setMembers(withW3(tag), backAt + ms))
  })
}

test('diagnosis/stalls: one speaker reports a stall, once', () => {
  assert.deepEqual(findStalls({}), [{ node: 'w3', silentMs: 2000 }])
})

for (const [what, facts] of [
  ['a restarted speaker', { tag: 2 }],
  ['a node that was gone', { backAt: 6000 }],
  ['a paused speaker whose kernel answers', { isDead: false }],
] as const) {
  test(`diagnosis/stalls: ${what} is no stall`, () => {
    assert.deepEqual(findStalls(facts), [])
  })
}

for (const [detection, silentMs, remedy] of [
  ['steady', 4300, /\. Set --failure-detection=patient, .* or use .* full manifest \(/],
  ['steady', 5000, /addresses\. Use .* full manifest \(/],
  ['patient', 2000, /addresses\. Use .* full manifest \(/],
  ['fast', 300, /=patient, .* full manifest with --failure-detection=steady/],
] as const) {
  test(`diagnosis/stalls: remedy for ${silentMs} ms with ${detection}`, () => {
    assert.match(buildStallEvent({ node: 'w3', silentMs }, detection).message, remedy)
  })
}
