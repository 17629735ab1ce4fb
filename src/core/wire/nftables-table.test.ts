import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { decodeTableHandle, encodeTableRequest } from './nftables-table.ts'

const hex = (text: string) => new Uint8Array(Buffer.from(text.replaceAll(' ', ''), 'hex'))

test('wire/nftables-table: encodes a request', () => {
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
  test(`wire/nftables-table: decodes ${what}`, () => {
    assert.equal(decodeTableHandle(hex(reply)), expected)
  })
}

test('wire/nftables-table: any attributes give a handle or none', () => {
  const header = hex('00000000 000a 0000 00000000 00000000 02000001')
  fc.assert(
    fc.property(fc.uint8Array({ max: 12, maxLength: 64 }), (attributes) => {
      const handle = decodeTableHandle(Uint8Array.of(...header, ...attributes))
      assert.ok(handle === undefined || handle >= 0n)
    }),
  )
})
