import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { toFrameBuffer } from '../../../test/fakes/frames.ts'
import { OTHER_MAC, OWN_MAC, ZERO_MAC, eth0, ip, mac } from '../../../test/fakes/segment.ts'
import { BROADCAST_MAC, formatMac } from '../net/mac.ts'
import { encodeArp, encodeArpAnnouncement, encodeArpProbe } from '../wire/arp.ts'
import { ALL_NODES, encodeDadProbe, encodeNeighbor, multicastMac } from '../wire/ndp.ts'
import { encodeGratuitousFrames } from './announcement-frames.ts'
import {
  copySenderMac,
  findVipUsedBySender,
  isAnnouncement,
  isSenderMac,
} from './conflict-detection.ts'
import { VipTable } from './vip-table.ts'

const FOREIGN_MAC = mac('99')
const vips = new VipTable([
  { ip: '10.0.0.9', interfaces: 'all' },
  { ip: 'fd00::9', interfaces: 'all' },
  { ip: '10.0.0.8', interfaces: ['eth1'] },
])
const findUsed = (frame: Uint8Array) =>
  findVipUsedBySender(toFrameBuffer(frame), 'eth0', vips)?.text

/** The VIP that another host announces, as the packet thread determines it. */
const findAnnounced = (bytes: Uint8Array) => {
  const frame = toFrameBuffer(bytes)
  const vip = findVipUsedBySender(frame, 'eth0', vips)
  return vip && !isSenderMac(frame, OWN_MAC) && isAnnouncement(frame) ? vip.text : undefined
}

const arp = (changes: object) =>
  encodeArp(
    {
      operation: 'request',
      senderMac: FOREIGN_MAC,
      senderIp: ip('10.0.0.9'),
      targetMac: ZERO_MAC,
      targetIp: ip('10.0.0.1'),
      ...changes,
    },
    BROADCAST_MAC,
  )
const advertisement = (changes: object) =>
  encodeNeighbor(
    {
      kind: 'advertisement',
      source: ip('fd00::9'),
      destination: ip('fd00::1'),
      target: ip('fd00::9'),
      linkLayerAddress: FOREIGN_MAC,
      solicited: true,
      override: true,
      ...changes,
    },
    OTHER_MAC,
    multicastMac(ALL_NODES),
  )
const solicitation = (changes: object) =>
  advertisement({
    kind: 'solicitation',
    target: ip('fd00::1'),
    solicited: false,
    override: false,
    ...changes,
  })
const toAllNodes = { destination: ALL_NODES, solicited: false }
const announcement = (text: string, from = FOREIGN_MAC) =>
  encodeArpAnnouncement('request', ip(text), from)

for (const [what, frame, vip, sender = FOREIGN_MAC] of [
  ['an ARP request', arp({}), '10.0.0.9'],
  ['an ARP reply', arp({ operation: 'reply' }), '10.0.0.9'],
  ['gratuitous ARP', announcement('10.0.0.9'), '10.0.0.9'],
  ['an advertisement', advertisement({}), 'fd00::9'],
  ['an advertisement to all nodes', advertisement(toAllNodes), 'fd00::9'],
  [
    'an advertisement without the option: its Ethernet source',
    advertisement({ linkLayerAddress: undefined }),
    'fd00::9',
    OTHER_MAC,
  ],
  ['a solicitation', solicitation({}), 'fd00::9'],
] as const) {
  test(`layer2/conflict-detection: finds the VIP and MAC of the sender in ${what}`, () => {
    assert.equal(findUsed(frame), vip)
    assert.ok(isSenderMac(toFrameBuffer(frame), sender))
    assert.equal(formatMac(copySenderMac(toFrameBuffer(frame))), formatMac(sender))
  })
}

for (const [what, frame] of [
  ['an ARP request for a VIP', arp({ senderIp: ip('10.0.0.2'), targetIp: ip('10.0.0.9') })],
  ['an ARP probe', encodeArpProbe(ip('10.0.0.9'), FOREIGN_MAC)],
  ['a DAD probe', encodeDadProbe(ip('fd00::9'), FOREIGN_MAC)],
  ['a VIP of another interface', arp({ senderIp: ip('10.0.0.8') })],
  ['a solicitation for a VIP', solicitation({ source: ip('fd00::2'), target: ip('fd00::9') })],
  ['a wrong checksum', advertisement({}).with(60, 1)],
  ['a truncated frame', arp({}).subarray(0, 41)],
] as const) {
  test(`layer2/conflict-detection: finds no VIP of the sender in ${what}`, () => {
    assert.equal(findUsed(frame), undefined)
  })
}

for (const vip of vips) {
  if (vip.interfaces !== 'all') continue
  test(`layer2/conflict-detection: each announcement of ${vip.text} by another speaker is one`, () => {
    const iface = { ...eth0, mac: OTHER_MAC, linkLocal: ip('fe80::3') }
    for (const frame of encodeGratuitousFrames({ vip, iface })) {
      assert.equal(findAnnounced(frame), vip.text)
    }
  })
}

for (const [what, frame] of [
  ['our own announcement, received on another port', announcement('10.0.0.9', OWN_MAC)],
  ['an announcement of another address', announcement('10.0.0.7')],
  ['an announcement of a VIP of another interface', announcement('10.0.0.8')],
  ['an ARP request from the VIP', arp({})],
  ['an ARP probe', arp({ senderIp: ip('0.0.0.0'), targetIp: ip('10.0.0.9') })],
  ['an answer to a solicitation', advertisement({ override: false })],
  [
    'an unsolicited advertisement without override',
    advertisement({ ...toAllNodes, override: false }),
  ],
  ['our own advertisement', advertisement({ ...toAllNodes, linkLayerAddress: OWN_MAC })],
  ['an advertisement without a MAC', advertisement({ ...toAllNodes, linkLayerAddress: undefined })],
  ['a truncated frame', announcement('10.0.0.9').subarray(0, 30)],
] as const) {
  test(`layer2/conflict-detection: not an announcement: ${what}`, () => {
    assert.equal(findAnnounced(frame), undefined)
  })
}

test('layer2/conflict-detection: accepts any bytes', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 120 }), (bytes) => {
      findAnnounced(bytes)
    }),
  )
})
