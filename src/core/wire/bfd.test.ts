import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { decodeBfd, encodeBfd } from './bfd.ts'
import type { BfdDropReason, BfdPacket } from './bfd.ts'

const bytesOf = (hex: string): Uint8Array =>
  Uint8Array.from(Buffer.from(hex.replaceAll(' ', ''), 'hex'))

/** Changed fields, and the bytes by the drawing in RFC 5880, section 4.1. */
const PACKET: BfdPacket = {
  diagnostic: 0,
  state: 'up',
  isPoll: false,
  isFinal: false,
  isDemand: false,
  detectMultiplier: 3,
  discriminator: 1,
  yourDiscriminator: 2,
  transmitMs: 300,
  receiveMs: 50,
  echoMs: 0,
}
const PACKETS: readonly (readonly [Partial<BfdPacket>, string])[] = [
  [{}, '20 c0 03 18 00000001 00000002 000493e0 0000c350 00000000'],
  [
    { isPoll: true, detectMultiplier: 255 },
    '20 e0 ff 18 00000001 00000002 000493e0 0000c350 00000000',
  ],
  [{ state: 'init', isFinal: true }, '20 90 03 18 00000001 00000002 000493e0 0000c350 00000000'],
  [
    { state: 'down', diagnostic: 1, yourDiscriminator: 0, transmitMs: 60_000 },
    '21 40 03 18 00000001 00000000 03938700 0000c350 00000000',
  ],
  [
    { state: 'adminDown', diagnostic: 7, isDemand: true, receiveMs: 0, echoMs: 50 },
    '27 02 03 18 00000001 00000002 000493e0 00000000 0000c350',
  ],
]

test('wire/bfd: encodes and decodes packets', () => {
  for (const [changes, hex] of PACKETS) {
    const packet = { ...PACKET, ...changes }
    assert.deepEqual(encodeBfd(packet), bytesOf(hex))
    assert.deepEqual(decodeBfd(bytesOf(hex)), { ok: true, value: packet })
  }
})

test('wire/bfd: names what is wrong with a packet', () => {
  const rest = '00000001 00000002 000493e0 0000c350 00000000'
  const wrong: readonly (readonly [string, BfdDropReason])[] = [
    ['', 'length'],
    [`20 c0 03 17 ${rest}`, 'length'],
    [`20 c0 03 19 ${rest}`, 'length'],
    [`20 c0 03 18 ${rest.slice(0, -2)}`, 'length'],
    [`00 c0 03 18 ${rest}`, 'version'],
    [`20 c4 03 18 ${rest} 0101`, 'authentication'],
    [`20 c1 03 18 ${rest}`, 'multipoint'],
    [`20 c0 00 18 ${rest}`, 'detectMultiplier'],
    ['20 c0 03 18 00000000 00000002 000493e0 0000c350 00000000', 'discriminator'],
    ['20 c0 03 18 00000001 00000000 000493e0 0000c350 00000000', 'yourDiscriminator'],
  ]
  for (const [hex, reason] of wrong)
    assert.deepEqual(decodeBfd(bytesOf(hex)), { ok: false, reason })
})

test('wire/bfd: decodes any bytes without an error', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
      const packet = decodeBfd(Uint8Array.from([0x20, 0xc0, 3, 24, ...bytes]))
      if (packet.ok) assert.ok(packet.value.discriminator > 0)
      decodeBfd(bytes)
    }),
  )
})
