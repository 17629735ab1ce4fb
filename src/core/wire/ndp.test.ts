/** Neighbor discovery, with frames recorded between two Linux kernels on a veth pair. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { decodeEthernet, decodeNeighbor } from '../../../test/fakes/frames.ts'
import { CLIENT_MAC, OWN_MAC, ip } from '../../../test/fakes/segment.ts'
import type { Ip } from '../net/ip.ts'
import {
  ALL_NODES,
  encodeDadProbe,
  encodeNeighbor,
  multicastMac,
  solicitedNodeGroup,
} from './ndp.ts'
import type { NeighborMessage } from './ndp.ts'

const hex = (text: string) => new Uint8Array(Buffer.from(text.replaceAll(/\s/g, ''), 'hex'))

const payloadOf = (frame: Uint8Array): Uint8Array => {
  const ethernet = decodeEthernet(frame)
  assert.ok(ethernet.ok)
  return ethernet.value.payload
}

const SOLICITATION = `3333ff000002 020000000001 86dd 60000000 0020 3a ff
  fd000000000000000000000000000001 ff0200000000000000000001ff000002
  87 00 7d97 00000000 fd000000000000000000000000000002 01 01 020000000001`
const solicitation: NeighborMessage = {
  kind: 'solicitation',
  source: ip('fd00::1'),
  destination: ip('ff02::1:ff00:2'),
  target: ip('fd00::2'),
  linkLayerAddress: OWN_MAC,
  solicited: false,
  override: false,
}
const ADVERTISEMENT = `020000000001 020000000002 86dd 60000000 0020 3a ff
  fd000000000000000000000000000002 fd000000000000000000000000000001
  88 00 1c9a 60000000 fd000000000000000000000000000002 02 01 020000000002`
const advertisement: NeighborMessage = {
  kind: 'advertisement',
  source: ip('fd00::2'),
  destination: ip('fd00::1'),
  target: ip('fd00::2'),
  linkLayerAddress: CLIENT_MAC,
  solicited: true,
  override: true,
}

for (const [what, frame, message, source, destination] of [
  ['solicitation', SOLICITATION, solicitation, OWN_MAC, multicastMac(ip('ff02::1:ff00:2'))],
  ['advertisement', ADVERTISEMENT, advertisement, CLIENT_MAC, OWN_MAC],
] as const) {
  test(`wire/ndp: decodes and encodes a kernel's ${what}`, () => {
    assert.deepEqual(decodeNeighbor(payloadOf(hex(frame))), { ok: true, value: message })
    assert.deepEqual(encodeNeighbor(message, source, destination), hex(frame))
  })
}

const packet = payloadOf(hex(SOLICITATION))

/** Changes one byte of the packet and corrects the checksum. */
function patch(offset: number, value: number): Uint8Array {
  const changed = packet.with(offset, value).with(42, 0).with(43, 0)
  let sum = changed.length - 40 + 58
  for (let i = 8; i < changed.length; i += 2) {
    sum += ((changed[i] ?? 0) << 8) | (changed[i + 1] ?? 0)
  }
  while (sum > 0xffff) sum = (sum & 0xffff) + (sum >>> 16)
  return changed.with(42, (~sum >> 8) & 0xff).with(43, ~sum & 0xff)
}

for (const [what, payload, reason] of [
  ['a truncated header', packet.subarray(0, 39), 'ipv6Truncated'],
  ['a truncated message', packet.subarray(0, 71), 'ndTruncated'],
  ['IP version 4', packet.with(0, 0x40), 'notIpv6'],
  ['UDP', packet.with(6, 17), 'notIcmpv6'],
  ['a hop-by-hop header', packet.with(6, 0), 'notIcmpv6'],
  ['a hop limit of 254 (the packet was routed)', packet.with(7, 254), 'ndHopLimit'],
  ['a length of 23', packet.with(5, 23), 'ndTruncated'],
  ['an echo request', patch(40, 128), 'ndUnknownType'],
  ['a router advertisement', patch(40, 134), 'ndUnknownType'],
  ['code 1', patch(41, 1), 'ndCode'],
  ['one wrong bit', packet.with(63, 3), 'ndChecksum'],
  ['a multicast target', patch(48, 0xff), 'ndTargetMulticast'],
  ['a multicast source', patch(8, 0xff), 'ndSourceMulticast'],
  ['an option of length 0', patch(65, 0), 'ndOption'],
  ['an option longer than the packet', patch(65, 2), 'ndOption'],
] as const) {
  test(`wire/ndp: ${what} is ${reason}`, () => {
    assert.deepEqual(decodeNeighbor(payload), { ok: false, reason })
  })
}

test('wire/ndp: ignores an option of unknown type', () => {
  const value = { ...solicitation, linkLayerAddress: undefined }
  assert.deepEqual(decodeNeighbor(patch(64, 14)), { ok: true, value })
})

for (const [what, solicited, expected] of [
  ['a solicited advertisement to all nodes is ndBadFlags', true, 'ndBadFlags'],
  ['an unsolicited advertisement to all nodes is valid', false, true],
] as const) {
  test(`wire/ndp: ${what}`, () => {
    const message = { ...advertisement, destination: ALL_NODES, solicited }
    const decoded = decodeNeighbor(payloadOf(encodeNeighbor(message, CLIENT_MAC, OWN_MAC)))
    assert.equal(decoded.ok || decoded.reason, expected)
  })
}

test("wire/ndp: encodes a DAD probe like a kernel's", () => {
  assert.deepEqual(
    encodeDadProbe(ip('fd00::2'), OWN_MAC),
    hex(`3333ff000002 020000000001 86dd 60000000 0018 3a ff
      00000000000000000000000000000000 ff0200000000000000000001ff000002
      87 00 7da3 00000000 fd000000000000000000000000000002`),
  )
})

const dadProbe = { ...solicitation, source: ip('::') }
for (const [what, changes, expected] of [
  ['to the group, without link-layer address, is valid', { linkLayerAddress: undefined }, true],
  ['with a link-layer address is ndBadProbe', {}, 'ndBadProbe'],
  [
    'to one node is ndBadProbe',
    { linkLayerAddress: undefined, destination: ip('fd00::2') },
    'ndBadProbe',
  ],
] as const) {
  test(`wire/ndp: a DAD probe ${what}`, () => {
    const frame = encodeNeighbor({ ...dadProbe, ...changes }, OWN_MAC, CLIENT_MAC)
    const decoded = decodeNeighbor(payloadOf(frame))
    assert.equal(decoded.ok || decoded.reason, expected)
  })
}

test('wire/ndp: the solicited-node group and its MAC end like the address', () => {
  assert.deepEqual(solicitedNodeGroup(ip('fd00::12:3456:789a')), ip('ff02::1:ff56:789a'))
  assert.deepEqual(multicastMac(ip('ff02::1:ff56:789a')), hex('3333ff56789a'))
})

const mac = fc.uint8Array({ minLength: 6, maxLength: 6 })
const unicast = fc.bigInt(1n, (0xffn << 120n) - 1n).map((value): Ip => ({ family: 6, value }))

test('wire/ndp: decodes what it encodes', async () => {
  const messages = fc.record(
    {
      kind: fc.constant('advertisement' as const),
      source: unicast,
      destination: unicast,
      target: unicast,
      linkLayerAddress: fc.option(mac, { nil: undefined }),
      solicited: fc.boolean(),
      override: fc.boolean(),
    },
    { noNullPrototype: true },
  )
  await fc.assert(
    fc.property(messages, mac, mac, (value, source, destination) => {
      const decoded = decodeNeighbor(payloadOf(encodeNeighbor(value, source, destination)))
      assert.deepEqual(decoded, { ok: true, value })
    }),
  )
})

test('wire/ndp: any bytes and any damaged packet give a message or a drop reason', async () => {
  const offset = fc.nat(packet.length - 1)
  const damaged = fc
    .tuple(offset, fc.nat(255), fc.nat(packet.length))
    .map(([at, value, length]) => patch(at, value).subarray(0, length))
  await fc.assert(
    fc.property(fc.oneof(fc.uint8Array({ maxLength: 120 }), damaged), (bytes) => {
      const decoded = decodeNeighbor(bytes)
      assert.ok(decoded.ok || decoded.reason.length > 0)
    }),
  )
})
