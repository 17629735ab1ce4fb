import assert from 'node:assert/strict'
import { test } from 'node:test'
import { judgeHandshakes } from './one-sided-test.ts'

const PORT = 61001

for (const [what, syns, acks, expected] of [
  ['nothing comes back', [], [], undefined],
  ['one ACK is lost', [1, 2, 3], [1, 3], 'passed'],
  ['the other node stalls after a SYN', [1], [], 'undecided'],
  ['all ACKs are lost', [1, 2, 3], [], 'dropped'],
  ['the firewall has missed a SYN', [1, 2, 3], [4], 'dropped'],
  ['an ACK has overtaken its SYN', [1, 2, 3, 4, 5, 6], [1], 'dropped'],
] as const) {
  test(`data-path/one-sided-test: ${what}`, () => {
    const returned = [
      ...syns.map((it) => [it, PORT] as const),
      ...acks.map((it) => [PORT, it] as const),
    ]
    assert.equal(judgeHandshakes(returned, PORT), expected)
    assert.equal(judgeHandshakes(returned, PORT + 1), undefined)
  })
}
