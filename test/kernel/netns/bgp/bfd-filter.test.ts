/** Socket filter of the BFD ports, which only a network namespace has free for sure. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { inspect } from 'node:util'
import { BfdReceiver, BfdSender, bfdPort } from '../../../../src/adapters/sockets/bfd-socket.ts'
import {
  AF,
  IP_OPTIONS,
  encodeSockaddr,
  setOption,
} from '../../../../src/adapters/sockets/open-socket.ts'
import {
  ERRNO,
  SOL_SOCKET,
  bind,
  close,
  must,
  socket,
} from '../../../../src/adapters/sockets/libc.ts'
import { formatIp } from '../../../../src/core/net/ip.ts'
import { BfdReceivers } from '../../../../src/speaker/bgp-thread/bfd-receivers.ts'
import type { BfdEndpoint } from '../../../../src/speaker/bgp-thread/bfd-receivers.ts'
import { ip } from '../../../fakes/segment.ts'
import { reading } from '../../../support/lab/timing/readings.ts'
import { until } from '../../../support/lab/timing/until.ts'
import { createHosts, inNetns, ipv4Of, ipv6Of, netnsOf, removeHosts } from './bgp-network.ts'

before(() => createHosts({ w1: 3 }))
after(removeHosts)

for (const [family, own, loopback] of [
  [4, ipv4Of(3), '127.0.0.1'],
  [6, ipv6Of(3), '::1'],
] as const) {
  test(`netns/bfd-filter: accepts packets only from peers, with enough TTL: IPv${family}`, async () => {
    const received: string[] = []
    const isMultihop = true
    const receiver = inNetns(netnsOf('w1'), () =>
      BfdReceiver.open(family, undefined, isMultihop, (bytes, from) =>
        received.push(`${String(Buffer.from(bytes))} from ${formatIp(from)}`),
      ),
    )
    assert.ok(typeof receiver !== 'number', inspect(receiver))
    /** Sends from one address of the host to itself. */
    const send = (text: string, address: string, ttl: number) => {
      const options = { address: ip(address), isMultihop, random: Math.random }
      const sender = inNetns(netnsOf('w1'), () => BfdSender.open(options))
      assert.ok(typeof sender !== 'number', inspect(sender))
      const { level, ttl: name } = IP_OPTIONS[family]
      must(setOption(level, name, ttl)(sender.fd), 'setsockopt')
      sender.send(Buffer.from(text))
      sender.close()
    }
    send('before the peers', own, 255)
    receiver.setPeers([
      { address: ip(loopback), minimumTtl: 255 },
      { address: ip(own), minimumTtl: 250 },
    ])
    send('low TTL', own, 249)
    send('lowest TTL', own, 250)
    send('low TTL', loopback, 254)
    send('full TTL', loopback, 255)
    receiver.setPeers([{ address: ip(loopback), minimumTtl: 255 }])
    send('no peer any more', own, 255)
    send('end', loopback, 255)
    await until('the last packet', () =>
      reading('received', received).some((text) => text.startsWith('end')),
    )
    assert.deepEqual(received, [
      `lowest TTL from ${own}`,
      `full TTL from ${loopback}`,
      `end from ${loopback}`,
    ])
    receiver.close()
  })
}

test('netns/bfd-filter: a VRF and the default one share the port; other programs do not get it', () => {
  const open = (device?: string, others: readonly BfdReceiver[] = []) =>
    inNetns(netnsOf('w1'), () => BfdReceiver.open(4, device, false, () => undefined, others))
  const own = open()
  assert.ok(typeof own !== 'number', inspect(own))
  const inVrf = open('eth0', [own])
  assert.ok(typeof inVrf !== 'number', inspect(inVrf))
  assert.equal(open('lo'), -ERRNO.EADDRINUSE)
  assert.equal(open('no-such-device', [own, inVrf]), -ERRNO.ENODEV)
  for (const receiver of [own, inVrf]) receiver.close()
})

const [SOCK_DGRAM, SO_REUSEADDR] = [2, 2]

/** Opens the port as FRR does at its start; returns 0 or the negative errno. */
const openLikeFrr = (whileOpen = () => {}) =>
  inNetns(netnsOf('w1'), () => {
    const fd = must(socket(AF[4], SOCK_DGRAM, 0), 'socket')
    must(setOption(SOL_SOCKET, SO_REUSEADDR, 1)(fd), 'setsockopt')
    const result = bind(fd, encodeSockaddr(ip('0.0.0.0'), bfdPort(false)))
    whileOpen()
    close(fd)
    return result
  })

test('netns/bfd-filter: FRR gets the port unless a peer has a BFDProfile', (t) => {
  const receiver = inNetns(netnsOf('w1'), () =>
    BfdReceiver.open(4, undefined, false, () => undefined),
  )
  assert.ok(typeof receiver !== 'number', inspect(receiver))
  t.after(() => receiver.close())
  const peer = { address: ip('127.0.0.1'), minimumTtl: 255 }
  const former = { ...peer, isFormer: true } as const
  receiver.setPeers([former])
  assert.equal(openLikeFrr(), 0)
  const other = inNetns(netnsOf('w1'), () =>
    BfdReceiver.open(4, 'eth0', false, () => undefined, [receiver]),
  )
  assert.ok(typeof other !== 'number', inspect(other))
  other.close()
  assert.equal(openLikeFrr(), 0)
  receiver.setPeers([former, peer])
  assert.equal(openLikeFrr(), -ERRNO.EADDRINUSE)
})

test('netns/bfd-filter: FRR keeps the port if a peer gets its BFDProfile back', (t) => {
  const receivers = new BfdReceivers()
  const endpoint = (address: string, isFormer?: true): BfdEndpoint => ({
    address: ip(address),
    minimumTtl: 255,
    isFormer,
    isMultihop: false,
    received: () => undefined,
  })
  const add = (it: BfdEndpoint) => {
    t.after(() => receivers.remove(it))
    return inNetns(netnsOf('w1'), () => receivers.add(it))
  }
  assert.equal(add(endpoint('127.0.0.1', true)), 0)
  assert.equal(add(endpoint('127.0.0.2', true)), 0)
  const errno = openLikeFrr(() => assert.equal(add(endpoint('127.0.0.1')), -ERRNO.EADDRINUSE))
  assert.equal(errno, 0)
  assert.equal(add(endpoint('127.0.0.1')), 0)
  assert.equal(openLikeFrr(), -ERRNO.EADDRINUSE)
})
