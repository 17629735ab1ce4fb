import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { decodeRouterMessage, encodeRouterMessage } from './router-discovery.ts'

const hex = (text: string) => new Uint8Array(Buffer.from(text.replaceAll(/\s/g, ''), 'hex'))

for (const [message, bytes] of [
  ['solicitation', '85 00 0000 00000000'],
  ['advertisement', '86 00 0000 00 00 0000 00000000 00000000'],
] as const) {
  test(`wire/router-discovery: encodes and decodes a ${message}`, () => {
    assert.deepEqual(encodeRouterMessage(message), hex(bytes))
    assert.deepEqual(decodeRouterMessage(hex(bytes)), { ok: true, value: message })
  })
}

const FIXED = '86 00 1234 40 00 001e 00000000 00000000'
for (const [what, bytes, expected] of [
  // FRR with the interval of its unnumbered neighbors.
  ['an advertisement with options', `${FIXED} 07 01 0000 00002710 01 01 020000000002`, undefined],
  ['no bytes', '', 'routerType'],
  ['a neighbor solicitation', '87 00 0000 00000000', 'routerType'],
  ['code 1', '86 01 0000 00 00 0000 00000000 00000000', 'routerCode'],
  ['a short advertisement', '86 00 0000 00000000', 'routerLength'],
  ['an option of length 0', `${FIXED} 01 00 020000000002`, 'routerOption'],
  ['a truncated option', `${FIXED} 01 02 020000000002`, 'routerOption'],
  ['half an option header', `${FIXED} 01`, 'routerOption'],
] as const) {
  test(`wire/router-discovery: ${what}: ${expected ?? 'valid'}`, () => {
    const result = decodeRouterMessage(hex(bytes))
    assert.equal(result.ok ? undefined : result.reason, expected)
  })
}

test('wire/router-discovery: any bytes give a value or a reason', async () => {
  const bytes = fc
    .tuple(fc.constantFrom(133, 134), fc.uint8Array({ maxLength: 80 }))
    .map(([type, rest]) => Uint8Array.of(type, 0, ...rest))
  await fc.assert(
    fc.property(fc.oneof(bytes, fc.uint8Array({ maxLength: 80 })), (message) => {
      const result = decodeRouterMessage(message)
      assert.ok(result.ok ? result.value.length > 0 : result.reason.length > 0)
    }),
    { numRuns: 2000 },
  )
})
