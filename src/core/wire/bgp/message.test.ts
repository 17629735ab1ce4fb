/** Framing of messages on a stream, and OPEN messages. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { NO_CAPABILITIES } from './capabilities.ts'
import { MAX_BODY_LENGTH, MESSAGE_TYPE, MessageReader, encodeMessage } from './message.ts'
import type { MessageKind } from './message.ts'
import { decodeOpen, encodeOpen } from './open.ts'
import type { Open } from './open.ts'

const hex = (text: string) => new Uint8Array(Buffer.from(text.replaceAll(/\s/g, ''), 'hex'))
const MARKER = 'f'.repeat(32)

/** Returns the messages of a stream: their kinds, or the reason at its end. */
function read(...chunks: readonly Uint8Array[]): string[] {
  const reader = new MessageReader()
  const found: string[] = []
  for (const chunk of chunks) {
    reader.push(chunk)
    for (let next = reader.next(); next; next = reader.next()) {
      found.push(next.ok ? next.value.kind : next.reason)
      if (!next.ok) return found
    }
  }
  return found
}

test('bgp/message: encodes a KEEPALIVE', () => {
  assert.deepEqual(encodeMessage('keepalive'), hex(`${MARKER} 0013 04`))
})

for (const [what, text, expected] of [
  ['two messages', `${MARKER} 0013 04 ${MARKER} 0015 03 0602`, ['keepalive', 'notification']],
  ['an incomplete message', `${MARKER} 0015 03 06`, []],
  ['an incomplete header', MARKER, []],
  ['a wrong marker', 'fe', ['notSynchronized']],
  ['length 18', `${MARKER} 0012 04`, ['badMessageLength']],
  ['length 4097', `${MARKER} 1001 02`, ['badMessageLength']],
  ['a KEEPALIVE with a body', `${MARKER} 0014 04`, ['badMessageLength']],
  ['a short OPEN', `${MARKER} 001c 01`, ['badMessageLength']],
  ['a short UPDATE', `${MARKER} 0016 02`, ['badMessageLength']],
  ['type 6', `${MARKER} 0013 06`, ['badMessageType']],
] as const) {
  test(`bgp/message: ${what}: ${expected.join(', ') || 'nothing yet'}`, () => {
    assert.deepEqual(read(hex(text)), expected)
    // Also byte by byte.
    assert.deepEqual(read(...[...hex(text)].map((byte) => Uint8Array.of(byte))), expected)
  })
}

for (const [reason, field] of [
  ['notSynchronized', ''],
  ['badMessageLength', '1001'],
  ['badMessageType', '06'],
] as const) {
  test(`bgp/message: the field that is wrong for ${reason}`, () => {
    const reader = new MessageReader()
    reader.push(hex(`${MARKER} 1001 06`))
    assert.deepEqual(reader.wrongField(reason), hex(field))
  })
}

test('bgp/message: reads what it encodes, in any chunks', async () => {
  const bodyLength: Record<MessageKind, [min: number, max: number]> = {
    open: [10, MAX_BODY_LENGTH],
    update: [4, MAX_BODY_LENGTH],
    notification: [2, MAX_BODY_LENGTH],
    keepalive: [0, 0],
    routeRefresh: [4, 4],
  }
  const message = fc.constantFrom(...(Object.keys(MESSAGE_TYPE) as MessageKind[])).chain((kind) => {
    const [minLength, maxLength] = bodyLength[kind]
    return fc.tuple(fc.constant(kind), fc.uint8Array({ minLength, maxLength }))
  })
  await fc.assert(
    fc.property(fc.array(message, { maxLength: 10 }), fc.integer({ min: 1 }), (messages, size) => {
      const stream = messages.flatMap(([kind, body]) => [...encodeMessage(kind, body)])
      const chunks: Uint8Array[] = []
      for (let at = 0; at < stream.length; at += size) {
        chunks.push(Uint8Array.from(stream.slice(at, at + size)))
      }
      assert.deepEqual(
        read(...chunks),
        messages.map(([kind]) => kind),
      )
    }),
    { numRuns: 50 },
  )
})

const OPEN: Open = {
  asn: 64500,
  holdTimeSeconds: 90,
  routerId: 0xc000020a,
  capabilities: {
    families: [4, 6],
    routeRefresh: true,
    fourOctetAsn: 64500,
    gracefulRestart: false,
    extendedNextHop: false,
  },
}

for (const [what, open, bytes] of [
  [
    'all capabilities in one parameter',
    OPEN,
    '04 fbf4 005a c000020a 16 0214 0104 0001 0001 0104 0002 0001 0200 4104 0000fbf4',
  ],
  [
    'the capability for IPv6 next hops of IPv4 routes',
    { ...OPEN, capabilities: { ...NO_CAPABILITIES, extendedNextHop: true } },
    '04 fbf4 005a c000020a 0a 0208 0506 0001 0001 0002',
  ],
  ['no capabilities', { ...OPEN, capabilities: NO_CAPABILITIES }, '04 fbf4 005a c000020a 00'],
  [
    'AS_TRANS for a large AS number',
    { ...OPEN, asn: 70_000, capabilities: { ...NO_CAPABILITIES, fourOctetAsn: 70_000 } },
    '04 5ba0 005a c000020a 08 0206 4104 00011170',
  ],
] as const) {
  test(`bgp/open: encodes and decodes ${what}`, () => {
    assert.deepEqual(encodeOpen(open), hex(bytes))
    assert.deepEqual(decodeOpen(hex(bytes)), { ok: true, value: open })
  })
}

const FIXED = '04 fbf4 005a c000020a'
test('bgp/open: decodes the long format of optional parameters (RFC 9072)', () => {
  const { capabilities } = OPEN
  const capability = '0104 0001 0001 0104 0002 0001 0200 4104 0000fbf4'
  const unknown = `ee fa ${'00'.repeat(250)}`
  const decoded = decodeOpen(hex(`${FIXED} ff ff 0113 02 0110 ${capability} ${unknown}`))
  assert.deepEqual(decoded, { ok: true, value: { ...OPEN, capabilities } })
})

test('bgp/open: a peer with other families only does not offer IPv4', () => {
  // L2VPN EVPN.
  const open = decodeOpen(hex(`${FIXED} 08 0206 0104 0019 0046`))
  assert.deepEqual(open.ok && open.value.capabilities, { ...NO_CAPABILITIES, families: [] })
})

for (const [what, value, expected] of [
  ['IPv4 multicast', '0001 0002 0002', false],
  ['IPv4 VPN and unicast', '0001 0080 0002 0001 0001 0002', true],
  ['half an entry', '0001 0001', false],
] as const) {
  test(`bgp/open: IPv6 next hops for ${what}: ${expected ? '' : 'not '}for IPv4 unicast`, () => {
    const size = hex(value).length
    const [all, one, length] = [size + 4, size + 2, size].map((it) =>
      it.toString(16).padStart(2, '0'),
    )
    const open = decodeOpen(hex(`${FIXED} ${all} 02 ${one} 05 ${length} ${value}`))
    assert.equal(open.ok && open.value.capabilities.extendedNextHop, expected)
  })
}

for (const [what, bytes, reason] of [
  ['version 3', `03 fbf4 005a c000020a 00`, 'unsupportedVersion'],
  ['AS 0', `04 0000 005a c000020a 00`, 'badPeerAs'],
  ['hold time 2 s', `04 fbf4 0002 c000020a 00`, 'unacceptableHoldTime'],
  ['router ID 0.0.0.0', `04 fbf4 005a 00000000 00`, 'badRouterId'],
  ['the parameter for authentication', `${FIXED} 03 01 01 00`, 'unsupportedParameter'],
  ['parameters longer than the message', `${FIXED} 04 02 02`, 'openError'],
  ['parameters shorter than the message', `${FIXED} 00 02 02 02 00`, 'openError'],
  ['a parameter longer than all', `${FIXED} 04 02 03 02 00`, 'openError'],
  ['half a parameter', `${FIXED} 01 02`, 'openError'],
  ['a capability longer than its parameter', `${FIXED} 04 02 02 02 01`, 'openError'],
  ['an AS number of 3 bytes', `${FIXED} 07 02 05 41 03 000001`, 'openError'],
  ['half a capability', `${FIXED} 03 02 01 02`, 'openError'],
] as const) {
  test(`bgp/open: ${what} is ${reason}`, () => {
    assert.deepEqual(decodeOpen(hex(bytes)), { ok: false, reason })
  })
}
