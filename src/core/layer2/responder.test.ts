import assert from 'node:assert/strict'
import { test } from 'node:test'
import { getHeapStatistics } from 'node:v8'
import * as fc from 'fast-check'
import {
  decodeArp,
  decodeEthernet,
  decodeNeighbor,
  toFrameBuffer,
} from '../../../test/fakes/frames.ts'
import { CLIENT_MAC, OTHER_MAC, OWN_MAC, ZERO_MAC, eth0, ip } from '../../../test/fakes/segment.ts'
import { BROADCAST_MAC } from '../net/mac.ts'
import { encodeArp } from '../wire/arp.ts'
import { ALL_NODES, encodeNeighbor, multicastMac, solicitedNodeGroup } from '../wire/ndp.ts'
import { Responder } from './responder.ts'
import { VipTable } from './vip-table.ts'

const VIPS = [
  { ip: '10.0.0.9', interfaces: 'all' },
  { ip: 'fd00::9', interfaces: 'all' },
  { ip: '10.0.0.8', interfaces: ['eth1'] },
  { ip: 'fd00::8', interfaces: ['eth1'] },
] as const
const vips = new VipTable(VIPS)

/** The same for all tests: a reply must not contain anything of the one before. */
const responder = new Responder()

const request = (target: string, changes: object = {}, destination = BROADCAST_MAC) =>
  encodeArp(
    {
      operation: 'request',
      senderMac: CLIENT_MAC,
      senderIp: ip('10.0.0.2'),
      targetMac: ZERO_MAC,
      targetIp: ip(target),
      ...changes,
    },
    destination,
  )
const solicit = (
  target: string,
  changes: object = {},
  destination = multicastMac(solicitedNodeGroup(ip(target))),
  source = CLIENT_MAC,
) =>
  encodeNeighbor(
    {
      kind: 'solicitation',
      source: ip('fd00::2'),
      destination: solicitedNodeGroup(ip(target)),
      target: ip(target),
      linkLayerAddress: CLIENT_MAC,
      solicited: false,
      override: false,
      ...changes,
    },
    source,
    destination,
  )

const gratuitous = { senderIp: ip('10.0.0.9') }
const fromBroadcast = { linkLayerAddress: BROADCAST_MAC }
const withoutArp = { ...eth0, arp: false }
const withoutIpv6 = { ...eth0, linkLocal: undefined }
for (const [what, frame, reason, iface = eth0] of [
  ['a request for another address', request('10.0.0.7'), 'notAnnounced'],
  ['a request for a VIP of eth1', request('10.0.0.8'), 'notOnThisInterface'],
  ['a request to another MAC', request('10.0.0.9', {}, OTHER_MAC), 'notForUs'],
  ['a reply', request('10.0.0.9', { operation: 'reply' }), 'arpReply'],
  ['gratuitous ARP', request('10.0.0.9', gratuitous), 'arpAnnouncement'],
  ['a request from our own MAC', request('10.0.0.9', { senderMac: OWN_MAC }), 'senderIsSelf'],
  ['a broadcast sender', request('10.0.0.9', { senderMac: BROADCAST_MAC }), 'senderMulticast'],
  [
    'a request on an interface without ARP',
    request('10.0.0.9'),
    'interfaceNotAnnouncing',
    withoutArp,
  ],
  ['a truncated request', request('10.0.0.9').subarray(0, 41), 'arpTruncated'],
  ['a truncated header', request('10.0.0.9').subarray(0, 13), 'ethernetTruncated'],
  ['an IPv4 packet', request('10.0.0.9').with(13, 0), 'ethernetUnknownType'],
  ['a solicitation for another address', solicit('fd00::7'), 'notAnnounced'],
  ['a solicitation for a VIP of eth1', solicit('fd00::8'), 'notOnThisInterface'],
  ['a solicitation to another MAC', solicit('fd00::9', {}, OTHER_MAC), 'notForUs'],
  ['an advertisement', solicit('fd00::9', { kind: 'advertisement' }), 'ndAdvertisement'],
  [
    'a solicitation from our own MAC',
    solicit('fd00::9', { linkLayerAddress: OWN_MAC }),
    'senderIsSelf',
  ],
  ['a multicast sender', solicit('fd00::9', fromBroadcast), 'senderMulticast'],
  [
    'a solicitation on an interface without IPv6',
    solicit('fd00::9'),
    'interfaceNotAnnouncing',
    withoutIpv6,
  ],
] as const) {
  test(`layer2/responder: drops ${what}: ${reason}`, () => {
    assert.equal(responder.respond(toFrameBuffer(frame), iface, vips), reason)
  })
}

test('layer2/responder: drops a request on an excluded interface: interfaceNotAnnouncing', () => {
  const frame = toFrameBuffer(request('10.0.0.9'))
  assert.equal(responder.respond(frame, undefined, vips), 'interfaceNotAnnouncing')
})

function replyTo(frame: Uint8Array, table = vips) {
  assert.equal(responder.respond(toFrameBuffer(frame), eth0, table), undefined)
  const reply = decodeEthernet(Uint8Array.from(responder.reply))
  assert.ok(reply.ok)
  assert.deepEqual(reply.value.source, OWN_MAC)
  return { vip: responder.vip?.text, kind: responder.requestKind, ...reply.value }
}

for (const [what, frame, senderIp, expectedKind] of [
  ['a broadcast request', request('10.0.0.9'), '10.0.0.2', 'arpRequest'],
  ['a unicast request', request('10.0.0.9', {}, OWN_MAC), '10.0.0.2', 'arpRequest'],
  ['an ARP probe', request('10.0.0.9', { senderIp: ip('0.0.0.0') }), '0.0.0.0', 'arpProbe'],
] as const) {
  test(`layer2/responder: answers the sender of ${what}`, () => {
    const { destination, payload, vip, kind } = replyTo(frame)
    assert.deepEqual([vip, kind], ['10.0.0.9', expectedKind])
    assert.deepEqual(destination, CLIENT_MAC)
    assert.deepEqual(decodeArp(payload), {
      ok: true,
      value: {
        operation: 'reply',
        senderMac: OWN_MAC,
        senderIp: ip('10.0.0.9'),
        targetMac: CLIENT_MAC,
        targetIp: ip(senderIp),
      },
    })
  })
}

const unicast = { destination: ip('fd00::9') }
const dadProbe = { source: ip('::'), linkLayerAddress: undefined }
const toSender = { destination: ip('fd00::2'), solicited: true, override: true }
const toAllNodes = { destination: ALL_NODES, solicited: false, override: true }
for (const [what, frame, expectedMac, expected] of [
  ['a multicast solicitation: to the sender', solicit('fd00::9'), CLIENT_MAC, toSender],
  [
    'a unicast solicitation: to the sender',
    solicit('fd00::9', unicast, OWN_MAC),
    CLIENT_MAC,
    toSender,
  ],
  [
    'a solicitation without link-layer address: to its Ethernet source',
    solicit('fd00::9', { ...unicast, linkLayerAddress: undefined }, OWN_MAC, OTHER_MAC),
    OTHER_MAC,
    toSender,
  ],
  ['a DAD probe: to all nodes', solicit('fd00::9', dadProbe), multicastMac(ALL_NODES), toAllNodes],
] as const) {
  test(`layer2/responder: answers ${what}`, () => {
    const { destination, payload, vip, kind } = replyTo(frame)
    const expectedKind = expected === toAllNodes ? 'dadProbe' : 'solicitation'
    assert.deepEqual([vip, kind], ['fd00::9', expectedKind])
    assert.deepEqual(destination, expectedMac)
    assert.deepEqual(decodeNeighbor(payload), {
      ok: true,
      value: {
        kind: 'advertisement',
        source: ip('fd00::9'),
        target: ip('fd00::9'),
        linkLayerAddress: OWN_MAC,
        ...expected,
      },
    })
  })
}

test('layer2/responder: for a VIP in handover only the answer to a DAD probe overrides', () => {
  const releasing = new VipTable([{ ...VIPS[1], releasing: true }])
  for (const [frame, override] of [
    [solicit('fd00::9'), false],
    [solicit('fd00::9', dadProbe), true],
  ] as const) {
    const advertisement = decodeNeighbor(replyTo(frame, releasing).payload)
    assert.ok(advertisement.ok)
    assert.equal(advertisement.value.override, override)
  }
})

test('layer2/responder: any bytes get a reply or a drop reason', async () => {
  const body = fc.uint8Array({ maxLength: 120 })
  await fc.assert(
    fc.property(body, fc.constantFrom(0x0806, 0x86dd), (noise, type) => {
      const frame = Uint8Array.of(...OWN_MAC, ...CLIENT_MAC, type >> 8, type & 0xff, ...noise)
      const reason = responder.respond(toFrameBuffer(frame), eth0, vips)
      assert.equal(reason === undefined, responder.vip !== undefined)
    }),
  )
})

test('layer2/responder: does not read the buffer beyond the frame', () => {
  for (const frame of [request('10.0.0.9'), solicit('fd00::9')]) {
    for (let length = 0; length < frame.length; length++) {
      const truncated = { ...toFrameBuffer(frame), length }
      const reason = responder.respond(truncated, eth0, vips)
      assert.ok(reason, `answers ${length} of ${frame.length} bytes`)
    }
  }
})

test('layer2/responder: answers for the requested one of many VIPs', async () => {
  const many = Array.from({ length: 500 }, (_, i) => [`10.9.${i >> 8}.${i & 255}`, `fd09::${i}`])
  const table = new VipTable(many.flat().map((ip) => ({ ip, interfaces: 'all' })))
  const index = fc.nat(many.length - 1)
  await fc.assert(
    fc.property(index, fc.boolean(), (i, isIpv4) => {
      const [ipv4 = '', ipv6 = ''] = many[i] ?? []
      const requested = isIpv4 ? ipv4 : ipv6
      const frame = isIpv4 ? request(ipv4) : solicit(ipv6)
      assert.equal(responder.respond(toFrameBuffer(frame), eth0, table), undefined)
      assert.equal(responder.vip?.text, requested)
      const reply = decodeEthernet(responder.reply)
      assert.ok(reply.ok)
      const { payload } = reply.value
      const packet = isIpv4 ? decodeArp(payload) : decodeNeighbor(payload)
      assert.ok(packet.ok)
      const answered = 'senderIp' in packet.value ? packet.value.senderIp : packet.value.target
      assert.deepEqual(answered, ip(requested))
    }),
  )
})

test('layer2/responder: allocates nothing per frame, answered or dropped', () => {
  const [FRAMES, ROUNDS, TRIES] = [500, 100, 50]
  const buffers = [
    request('10.0.0.9'),
    solicit('fd00::9'),
    solicit('fd00::9', dadProbe),
    request('10.0.0.7'),
    solicit('fd00::7'),
    request('10.0.0.9').subarray(0, 40),
  ].map(toFrameBuffer)
  const bytesPerFrame = () => {
    const before = getHeapStatistics().used_heap_size
    for (let i = 0; i < FRAMES; i++) {
      for (const buffer of buffers) responder.respond(buffer, eth0, vips)
    }
    return (getHeapStatistics().used_heap_size - before) / (FRAMES * buffers.length)
  }
  // The median ignores rounds in which other garbage is collected.
  const median = () =>
    Array.from({ length: ROUNDS }, bytesPerFrame).sort((a, b) => a - b)[ROUNDS / 2] ?? NaN
  // The functions allocate until they are optimized, by a thread that other processes may delay.
  let bytes = median()
  for (let tries = 1; tries < TRIES && bytes >= 2; tries++) bytes = median()
  // A single number on the heap would take 8 bytes.
  assert.ok(bytes < 2, `${bytes} bytes per frame`)
})
