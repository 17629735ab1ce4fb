import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findFullConntrack, findReplacement } from './node-health.ts'

test('diagnosis/node-health: a conntrack table is nearly full from 90 % on', () => {
  assert.equal(findFullConntrack('900\n', '1000\n'), '900 of 1000')
  assert.equal(findFullConntrack('899\n', '1000\n'), undefined)
  assert.equal(findFullConntrack('', ''), undefined)
})

test('diagnosis/node-health: only another address in its subnet replaces that of the speaker', () => {
  const subnet = { family: 4, first: 0x0a000000n, last: 0x0a0000ffn } as const
  const at = (n: bigint) => ({ subnet, address: { family: 4, value: subnet.first + n } as const })
  const own = at(1n).address
  assert.equal(findReplacement(own, [at(2n)]), '10.0.0.2')
  assert.equal(findReplacement(own, [at(2n), at(1n)]), undefined)
  assert.equal(findReplacement(own, []), undefined)
})
