import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { parseIp } from '../net/ip.ts'
import { decodeNeighborState, encodeNeighborRequest } from './neighbor.ts'

const hex = (text: string) => new Uint8Array(Buffer.from(text.replaceAll(/\s/g, ''), 'hex'))

for (const [address, expected] of [
  [
    '10.77.0.9',
    '24000000 1e00 0100 00000000 00000000 02000000 07000000 00000000 0800 0100 0a4d0009',
  ],
  [
    'fd77::9',
    '30000000 1e00 0100 00000000 00000000 0a000000 07000000 00000000 1400 0100 fd770000000000000000000000000009',
  ],
] as const) {
  test(`wire/neighbor: encodes the request for ${address}`, () => {
    const ip = parseIp(address)
    assert.ok(ip)
    assert.deepEqual(encodeNeighborRequest(ip, 7), hex(expected))
  })
}

const reply = (type: string, state: string) =>
  hex(`1c000000 ${type} 0000 00000000 00000000 02000000 07000000 ${state} 0001`)

test('wire/neighbor: decodes the state', () => {
  for (const [state, expected] of [
    ['0100', 'incomplete'],
    ['0200', 'valid'],
    ['0400', 'stale'],
    ['8000', 'valid'],
    ['2000', undefined],
  ] as const) {
    assert.equal(decodeNeighborState(reply('1c00', state)), expected)
  }
  assert.equal(decodeNeighborState(reply('0200', '0100')), undefined)
})

test('wire/neighbor: decodes any bytes', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 64 }), (bytes) => void decodeNeighborState(bytes)),
  )
})
