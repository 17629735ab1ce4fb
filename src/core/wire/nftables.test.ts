import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import {
  decodeCounter,
  decodeTableHandle,
  encodeCounterRequest,
  encodeFlowtablesRequest,
  encodeTableRequest,
  isFlowtable,
} from './nftables.ts'

const hex = (text: string) => new Uint8Array(Buffer.from(text.replaceAll(' ', ''), 'hex'))

test('wire/nftables: encodes a request', () => {
  const expected = '1c000000 010a 0100 00000000 00000000 0a000000 0600 0100 7400 0000'
  assert.deepEqual(encodeTableRequest('ip6', 't'), hex(expected))
})

for (const [what, reply, expected] of [
  [
    'a table',
    '30000000 000a 0000 00000000 00000000 02000001 0600 0100 7400 0000 0800 0300 00000000 0c00 0400 0000000000000107',
    0x107n,
  ],
  [
    'an error',
    '24000000 0200 0000 00000000 00000000 feffffff 0c00 0400 0000000000000107',
    undefined,
  ],
  ['nothing', '', undefined],
] as const) {
  test(`wire/nftables: decodes ${what}`, () => {
    assert.equal(decodeTableHandle(hex(reply)), expected)
  })
}

test('wire/nftables: any attributes give a handle or none', async () => {
  const header = hex('00000000 000a 0000 00000000 00000000 02000001')
  await fc.assert(
    fc.property(fc.uint8Array({ max: 12, maxLength: 64 }), (attributes) => {
      const handle = decodeTableHandle(Uint8Array.of(...header, ...attributes))
      assert.ok(handle === undefined || handle >= 0n)
    }),
  )
})

test('wire/nftables: encodes the requests for a counter and for all flowtables', () => {
  const counter =
    '2c000000 130a 0100 00000000 00000000 02000000 0600 0100 7400 0000 0600 0200 6300 0000 0800 0300 00000001'
  assert.deepEqual(encodeCounterRequest('ip', 't', 'c'), hex(counter))
  assert.deepEqual(encodeFlowtablesRequest(), hex('14000000 170a 0103 00000000 00000000 00000000'))
})

test('wire/nftables: decodes a counter, and no other bytes', () => {
  const header = hex('38000000 120a 0000 00000000 00000000 02000001')
  const data = hex(
    '0600 0100 7400 0000 1c00 0480 0c00 0100 0000000000000fa0 0c00 0200 0000000000000064',
  )
  assert.equal(decodeCounter(Uint8Array.of(...header, ...data)), 100)
  for (let length = 0; length < data.length; length++)
    assert.equal(decodeCounter(Uint8Array.of(...header, ...data.subarray(0, length))), undefined)
})

test('wire/nftables: a list of flowtables can be empty', () => {
  assert.equal(
    isFlowtable(hex('1c000000 160a 0208 00000000 00000000 01000001 0600 0100 7400 0000')),
    true,
  )
  assert.equal(isFlowtable(hex('14000000 0300 0200 00000000 00000000 00000000')), false)
})
