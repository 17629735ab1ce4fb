import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { decodeUnusualNeighbor } from './neighbor.ts'
import { decodeRoute } from './route.ts'
import { decodeHeaders } from './traced-headers.ts'

test('wire/traced-headers: the decoders of a trace accept any bytes', async () => {
  const bytes = fc.array(fc.constantFrom(0, 1, 3, 6, 17, 24, 58, 135, 0x45, 0x60, 0xff), {
    maxLength: 120,
    size: 'max',
  })
  await fc.assert(
    fc.property(bytes, (values) => {
      const packet = Uint8Array.from(values)
      for (const etherType of [0x0800, 0x0806, 0x86dd]) decodeHeaders(etherType, packet)
      decodeRoute(packet)
      decodeUnusualNeighbor(packet)
    }),
  )
})

test('wire/traced-headers: the payload of a later fragment is not read as ports', () => {
  const decode = (offset: string) =>
    decodeHeaders(
      0x0800,
      Buffer.from(`4500001c0007${offset}401100000a0000010a0000021234003500080000`, 'hex'),
    )
  assert.partialDeepStrictEqual(decode('2000'), { kind: 'datagram', destinationPort: 53 })
  assert.equal(decode('0001'), undefined)
})
