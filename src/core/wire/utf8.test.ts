import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { decodeUtf8, encodeUtf8 } from './utf8.ts'

for (const [what, bytes, text] of [
  ['ASCII', [0x77, 0x31], 'w1'],
  ['two bytes', [0xc3, 0xbc], 'ü'],
  ['four bytes', [0xf0, 0x9f, 0x94, 0x94], '🔔'],
  ['a byte order mark', [0xef, 0xbb, 0xbf, 0x77], '\ufeffw'],
  ['a replacement character', [0xef, 0xbf, 0xbd], '\ufffd'],
  ['an overlong slash', [0xc0, 0xaf], undefined],
  ['a surrogate', [0xed, 0xa0, 0x80], undefined],
  ['a truncated character', [0x77, 0xc3], undefined],
  ['a replacement character and an invalid byte', [0xef, 0xbf, 0xbd, 0xff], undefined],
  ['a code point above U+10FFFF', [0xf4, 0x90, 0x80, 0x80], undefined],
] as const) {
  test(`memberlist/utf8: ${what}${text === undefined ? ' is invalid' : ''}`, () => {
    assert.equal(decodeUtf8(Uint8Array.from(bytes)), text)
  })
}

test('memberlist/utf8: every text has exactly one encoding', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 8 }), (bytes) => {
      const text = decodeUtf8(bytes)
      if (text !== undefined) assert.deepEqual(encodeUtf8(text), bytes)
    }),
    { numRuns: 2000 },
  )
})
