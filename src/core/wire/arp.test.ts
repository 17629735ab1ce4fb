/** ARP, with frames recorded between two Linux kernels on a veth pair. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { decodeArp, decodeEthernet } from '../../../test/fakes/frames.ts'
import { CLIENT_MAC, OWN_MAC, ZERO_MAC, ip } from '../../../test/fakes/segment.ts'
import type { Ip } from '../net/ip.ts'
import { BROADCAST_MAC } from '../net/mac.ts'
import { encodeArp, encodeArpAnnouncement, encodeArpProbe } from './arp.ts'
import type { ArpPacket } from './arp.ts'
import { ETHERTYPE } from './ethernet.ts'

const hex = (text: string) => new Uint8Array(Buffer.from(text.replaceAll(/\s/g, ''), 'hex'))

const payloadOf = (frame: Uint8Array): Uint8Array => {
  const ethernet = decodeEthernet(frame)
  assert.ok(ethernet.ok)
  return ethernet.value.payload
}

const REQUEST = `ffffffffffff 020000000001 0806 0001 0800 06 04 0001
  020000000001 0a000001 000000000000 0a000002`
const request: ArpPacket = {
  operation: 'request',
  senderMac: OWN_MAC,
  senderIp: ip('10.0.0.1'),
  targetMac: ZERO_MAC,
  targetIp: ip('10.0.0.2'),
}
const REPLY = `020000000001 020000000002 0806 0001 0800 06 04 0002
  020000000002 0a000002 020000000001 0a000001`
const reply: ArpPacket = {
  operation: 'reply',
  senderMac: CLIENT_MAC,
  senderIp: ip('10.0.0.2'),
  targetMac: OWN_MAC,
  targetIp: ip('10.0.0.1'),
}

for (const [what, frame, packet, destination] of [
  ['request', REQUEST, request, BROADCAST_MAC],
  ['reply', REPLY, reply, OWN_MAC],
] as const) {
  test(`wire/arp: decodes and encodes a kernel's ${what}`, () => {
    const ethernet = decodeEthernet(hex(frame))
    assert.ok(ethernet.ok)
    assert.equal(ethernet.value.type, ETHERTYPE.arp)
    assert.deepEqual(decodeArp(ethernet.value.payload), { ok: true, value: packet })
    assert.deepEqual(encodeArp(packet, destination), hex(frame))
  })
}

const packet = payloadOf(hex(REQUEST))
for (const [what, payload, reason] of [
  ['a truncated packet', packet.subarray(0, 27), 'arpTruncated'],
  ['another hardware type', packet.with(1, 6), 'arpNotEthernetIpv4'],
  ['another protocol', packet.with(2, 0x86), 'arpNotEthernetIpv4'],
  ['longer hardware addresses', packet.with(4, 8), 'arpNotEthernetIpv4'],
  ['longer protocol addresses', packet.with(5, 16), 'arpNotEthernetIpv4'],
  ['a reverse request', packet.with(7, 3), 'arpUnknownOperation'],
] as const) {
  test(`wire/arp: ${what} is ${reason}`, () => {
    assert.deepEqual(decodeArp(payload), { ok: false, reason })
  })
}

test('wire/arp: ignores padding', () => {
  const payload = payloadOf(hex(`${REQUEST}${'00'.repeat(18)}`))
  assert.deepEqual(decodeArp(payload), { ok: true, value: request })
})

test('wire/arp: an announcement has the address as sender and target', () => {
  assert.deepEqual(
    encodeArpAnnouncement('reply', ip('10.0.0.2'), CLIENT_MAC),
    hex(`ffffffffffff 020000000002 0806 0001 0800 06 04 0002
         020000000002 0a000002 ffffffffffff 0a000002`),
  )
})

test('wire/arp: a probe has no sender address', () => {
  assert.deepEqual(
    encodeArpProbe(ip('10.0.0.2'), CLIENT_MAC),
    hex(`ffffffffffff 020000000002 0806 0001 0800 06 04 0001
         020000000002 00000000 000000000000 0a000002`),
  )
})

const mac = fc.uint8Array({ minLength: 6, maxLength: 6 })
const ipv4 = fc.bigInt(0n, 2n ** 32n - 1n).map((value): Ip => ({ family: 4, value }))

test('wire/arp: decodes what it encodes', async () => {
  const operation = fc.constantFrom('request' as const, 'reply' as const)
  const packets = fc.record(
    { operation, senderMac: mac, senderIp: ipv4, targetMac: mac, targetIp: ipv4 },
    { noNullPrototype: true },
  )
  await fc.assert(
    fc.property(packets, mac, (value, destination) => {
      assert.deepEqual(decodeArp(payloadOf(encodeArp(value, destination))), { ok: true, value })
    }),
  )
})

test('wire/arp: any bytes give a packet or a drop reason', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 120 }), (noise) => {
      for (const decoded of [decodeEthernet(noise), decodeArp(noise)]) {
        assert.ok(decoded.ok || decoded.reason.length > 0)
      }
    }),
  )
})
