import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { ip } from '../../../test/fakes/segment.ts'
import { decodeUdp, encodeEcho } from './bfd-echo.ts'

test('wire/bfd-echo: source and destination are the sender', () => {
  const bytes = encodeEcho(ip('192.0.2.1'), 0xdeadbeef)
  const header = '45c00020 00000000 ff11 370a c0000201 c0000201'
  const udp = '0ec9 0ec9 000c 0000 deadbeef'
  assert.equal(Buffer.from(bytes).toString('hex'), (header + udp).replaceAll(' ', ''))
  assert.deepEqual(decodeUdp(bytes), {
    source: ip('192.0.2.1'),
    destination: ip('192.0.2.1'),
    port: 3785,
    ttl: 255,
    discriminator: 0xdeadbeef,
  })
})

test('wire/bfd-echo: decodes any bytes without an error', async () => {
  await fc.assert(fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => void decodeUdp(bytes)))
  assert.equal(decodeUdp(encodeEcho(ip('192.0.2.1'), 1).subarray(1)), undefined)
})
