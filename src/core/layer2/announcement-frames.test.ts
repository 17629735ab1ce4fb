import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeArp, decodeEthernet, decodeNeighbor } from '../../../test/fakes/frames.ts'
import { OWN_MAC, eth0, ip } from '../../../test/fakes/segment.ts'
import { BROADCAST_MAC } from '../net/mac.ts'
import { ALL_NODES, multicastMac } from '../wire/ndp.ts'
import { encodeGratuitousFrames, encodeProbe } from './announcement-frames.ts'

const V4 = { ip: ip('10.0.0.9'), text: '10.0.0.9', interfaces: 'all' } as const
const V6 = { ip: ip('fd00::9'), text: 'fd00::9', interfaces: 'all' } as const

function decode(bytes: Uint8Array) {
  const frame = decodeEthernet(bytes)
  assert.ok(frame.ok)
  return frame.value
}

test('layer2/announcement-frames: IPv4 is announced by a broadcast request and a broadcast reply', () => {
  const operations = encodeGratuitousFrames({ vip: V4, iface: eth0 }).map((frame) => {
    const { destination, payload } = decode(frame)
    assert.deepEqual(destination, BROADCAST_MAC)
    const packet = decodeArp(payload)
    return packet.ok && packet.value.operation
  })
  assert.deepEqual(operations, ['request', 'reply'])
})

test('layer2/announcement-frames: IPv6 is announced by an unsolicited, overriding advertisement to all nodes', () => {
  const [frame, ...others] = encodeGratuitousFrames({ vip: V6, iface: eth0 })
  assert.ok(frame)
  assert.deepEqual(others, [])
  const { destination, payload } = decode(frame)
  assert.deepEqual(destination, multicastMac(ALL_NODES))
  assert.deepEqual(decodeNeighbor(payload), {
    ok: true,
    value: {
      kind: 'advertisement',
      source: ip('fe80::1'),
      destination: ALL_NODES,
      target: ip('fd00::9'),
      linkLayerAddress: OWN_MAC,
      solicited: false,
      override: true,
    },
  })
})

test('layer2/announcement-frames: a probe has no sender address', () => {
  const arp = decodeArp(decode(encodeProbe({ vip: V4, iface: eth0 })).payload)
  assert.ok(arp.ok)
  assert.deepEqual(
    [arp.value.operation, arp.value.senderIp, arp.value.targetIp],
    ['request', ip('0.0.0.0'), ip('10.0.0.9')],
  )
  const nd = decodeNeighbor(decode(encodeProbe({ vip: V6, iface: eth0 })).payload)
  assert.ok(nd.ok)
  assert.deepEqual(
    [nd.value.kind, nd.value.source, nd.value.target],
    ['solicitation', ip('::'), ip('fd00::9')],
  )
})
