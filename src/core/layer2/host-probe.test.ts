import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { ip, mac } from '../../../test/fakes/segment.ts'
import { formatIp } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import type { Link, LinkAddress } from '../net/links.ts'
import { PendingHostProbes, createHostProbe, decodeProbeReply } from './host-probe.ts'

const hex = (text: string) => new Uint8Array(Buffer.from(text.replaceAll(/\s/g, ''), 'hex'))

const UP = 0x1 | 0x2 | 0x40
const eth0: Link = { index: 2, name: 'eth0', mac: mac('01'), flags: UP, master: 0 }
const eth1: Link = { index: 3, name: 'eth1', mac: mac('03'), flags: UP, master: 0 }
const address = ({ index }: Link, cidr: string, flags = 0): LinkAddress => {
  const [text = '', length] = cidr.split('/')
  return { index, ip: ip(text), prefixLength: Number(length), flags }
}
const V4 = address(eth0, '10.0.0.1/24')
const V6 = address(eth0, 'fd00::1/64')
const LINK_LOCAL = address(eth0, 'fe80::1/64')

/** From 10.0.0.1 to all hosts: who has 10.0.0.2? */
const REQUEST = `
  ffffffffffff 020000000001 0806
  0001 0800 06 04 0001 020000000001 0a000001 000000000000 0a000002`
/** From fd00::1 to ff02::1:ff00:2: who has fd00::2? */
const SOLICITATION = `
  3333ff000002 020000000001 86dd
  60000000 0020 3a ff fd000000000000000000000000000001 ff0200000000000000000001ff000002
  87 00 7d97 00000000 fd000000000000000000000000000002 0101 020000000001`

for (const [what, target, frame] of [
  ['a broadcast ARP request', '10.0.0.2', REQUEST],
  ['a multicast solicitation', 'fd00::2', SOLICITATION],
] as const) {
  test(`layer2/host-probe: the probe of ${target} is ${what}`, () => {
    const probe = createHostProbe(ip(target), {
      links: [eth0, eth1],
      addresses: [LINK_LOCAL, V4, V6],
    })
    assert.deepEqual(probe, { ifindex: 2, frame: hex(frame) })
  })
}

const probedOn = (target: string, links: Link[], addresses: LinkAddress[]) =>
  createHostProbe(ip(target), { links, addresses })?.ifindex

for (const [what, changes, own, expected] of [
  ['an interface that is up: yes', {}, V4, 2],
  ['a port of a bond, bridge or VRF, if it has an address: yes', { master: 7 }, V4, 2],
  ['another subnet: no', {}, address(eth0, '10.0.1.1/24'), undefined],
  ['a /32 address, as VIPs have: no', {}, address(eth0, '10.0.0.1/32'), undefined],
  ['without a carrier: no', { flags: UP & ~0x40 }, V4, undefined],
  ['down: no', { flags: UP & ~0x1 }, V4, undefined],
  ['loopback: no', { flags: UP | 0x8 }, V4, undefined],
  ['without ARP: no', { flags: UP | 0x80 }, V4, undefined],
  ['without a MAC: no', { mac: undefined }, V4, undefined],
  ['with a duplicate address: no', {}, { ...V4, flags: 0x08 }, undefined],
  ['with the address on another interface: no', { index: 9 }, V4, undefined],
] as const) {
  test(`layer2/host-probe: is sent on ${what}`, () => {
    assert.equal(probedOn('10.0.0.2', [{ ...eth0, ...changes }], [own]), expected)
  })
}

test('layer2/host-probe: is sent to the subnet with the longest prefix', () => {
  const wide = address(eth0, '10.0.0.1/16')
  const narrow = address(eth1, '10.0.0.3/24')
  for (const addresses of [
    [wide, narrow],
    [narrow, wide],
  ]) {
    assert.equal(probedOn('10.0.0.2', [eth0, eth1], addresses), 3)
    assert.equal(probedOn('10.0.1.2', [eth0, eth1], addresses), 2)
  }
})

const REPLY = `
  020000000001 020000000002 0806
  0001 0800 06 04 0002 020000000002 0a000002 020000000001 0a000001 ${'00'.repeat(18)}`
const ADVERTISEMENT = `
  020000000001 020000000002 86dd
  60000000 0020 3a ff fd000000000000000000000000000002 fd000000000000000000000000000001
  88 00 1c9a 60000000 fd000000000000000000000000000002 0201 020000000002`

for (const [what, frame, expected] of [
  ['an ARP reply', REPLY, '10.0.0.2'],
  ['an advertisement', ADVERTISEMENT, 'fd00::2'],
  ['an ARP request', REQUEST, 'arpRequest'],
  ['a solicitation', SOLICITATION, 'ndSolicitation'],
  ['an unsolicited advertisement', ADVERTISEMENT.replace('1c9a 60', '5c9a 20'), 'ndUnsolicited'],
  ['a truncated reply', REPLY.replace(`0a000001 ${'00'.repeat(18)}`, ''), 'arpTruncated'],
  ['a wrong checksum', ADVERTISEMENT.replace('1c9a', '1c9b'), 'ndChecksum'],
  ['another EtherType', REPLY.replace('0806', '0800'), 'ethernetUnknownType'],
  ['a truncated header', '020000000001', 'ethernetTruncated'],
] as const) {
  test(`layer2/host-probe: decodes ${what}: ${expected}`, () => {
    const host = decodeProbeReply(hex(frame))
    assert.equal(host.ok ? formatIp(host.value) : host.reason, expected)
  })
}

test('layer2/host-probe: any bytes are a reply or have a drop reason', async () => {
  const damaged = [REPLY, ADVERTISEMENT].map(hex).flatMap((good) => [
    fc
      .tuple(
        fc.array(fc.tuple(fc.nat(good.length - 1), fc.nat(255)), { maxLength: 4 }),
        fc.nat(good.length),
      )
      .map(([damage, length]) => {
        const bytes = good.slice()
        for (const [offset, value] of damage) bytes[offset] = value
        return bytes.subarray(0, length)
      }),
  ])
  await fc.assert(
    fc.property(fc.oneof(fc.uint8Array({ maxLength: 120 }), ...damaged), (bytes) => {
      const host = decodeProbeReply(bytes)
      assert.ok(host.ok || host.reason.length > 0)
    }),
  )
})

test('layer2/host-probe: a probe accepts one reply, within its timeout', () => {
  const pending = new PendingHostProbes()
  const host = ip('10.0.0.2')
  assert.equal(pending.complete(host, 0), false)
  pending.add(host, 0)
  assert.equal(pending.complete(ip('10.0.0.3'), 1), false)
  assert.equal(pending.complete(host, 1), true)
  assert.equal(pending.complete(host, 2), false)
  pending.add(host, 3)
  assert.equal(pending.complete(host, 2004), false)
})

test('layer2/host-probe: only the latest 1024 probes are pending', () => {
  const pending = new PendingHostProbes()
  const nth = (n: number): Ip => ({ family: 4, value: BigInt(n) })
  for (let n = 0; n < 5000; n++) pending.add(nth(n), n / 1000)
  const completed = Array.from({ length: 5000 }, (_, n) => n).filter((n) =>
    pending.complete(nth(n), 5),
  )
  assert.equal(completed.length, 1024)
  assert.equal(completed[0], 5000 - 1024)
})
