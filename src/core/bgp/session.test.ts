/** BGP session with a simulated peer, in virtual time: connecting, timers and errors. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BgpLink, SETTINGS } from '../../../test/fakes/bgp-link.ts'
import { route } from '../../../test/fakes/bgp-routes.ts'
import { ip } from '../../../test/fakes/segment.ts'
import { NO_CAPABILITIES, encodeCapabilities } from '../wire/bgp/capabilities.ts'
import { encodeMessage } from '../wire/bgp/message.ts'
import { encodeNotification } from '../wire/bgp/notification.ts'
import type { NotificationName } from '../wire/bgp/notification.ts'
import { encodeOpen } from '../wire/bgp/open.ts'
import type { Open } from '../wire/bgp/open.ts'
import { encodeEndOfRib } from '../wire/bgp/update.ts'
import { describeNoOpen } from './session-errors.ts'

const notification = (name: NotificationName, data?: Uint8Array) =>
  encodeMessage('notification', encodeNotification(name, data))
function openOf(asn: number, holdTimeSeconds = 90): Uint8Array {
  const capabilities = { ...NO_CAPABILITIES, fourOctetAsn: asn }
  return encodeMessage('open', encodeOpen({ asn, holdTimeSeconds, routerId: 1, capabilities }))
}
const keepalive = encodeMessage('keepalive')

/** A connection to a peer that reads and sends nothing by itself. */
function silentPeer(): BgpLink {
  const link = new BgpLink({}, 'silence')
  link.isReading = false
  link.accept({ asn: 64501 })
  assert.equal(link.session.status.state, 'openSent')
  return link
}

test('bgp/session: waits in OpenConfirm for the KEEPALIVE of the peer', () => {
  const link = silentPeer()
  link.receive(openOf(64501))
  link.setRoutes(route('10.0.0.1'))
  link.run((session) => session.connection?.written(1000))
  assert.equal(link.session.status.state, 'openConfirm')
  assert.equal(link.session.view.sent.update, 0)
  link.receive(keepalive)
  assert.equal(link.session.status.state, 'established')
  assert.equal(link.session.view.sent.update, 1)
})

for (const [peerAsn, asn, error] of [
  [64501, 64501, undefined],
  [64501, 64502, 'unexpected AS of the peer: it is 64502, but peerASN is 64501'],
  ['internal', 64500, undefined],
  ['internal', 64501, 'unexpected AS of the peer: it is 64501, but dynamicASN is internal (64500)'],
  ['external', 4_200_000_000, undefined],
  [
    'external',
    64500,
    'unexpected AS of the peer: it is 64500, but dynamicASN is external (not 64500)',
  ],
] as const) {
  test(`bgp/session: peerAsn ${peerAsn}, AS ${asn}: ${error ?? 'established'}`, () => {
    const link = new BgpLink({ peerAsn }, { asn })
    assert.equal(link.session.status.lastError?.text, error)
    assert.equal(link.session.status.state, error ? 'idle' : 'established')
    if (error) assert.equal(link.peer?.received.at(-1), 'bad peer AS')
  })
}

test('bgp/session: a silent peer is lost after the hold time', () => {
  const link = new BgpLink({ holdTimeMs: 90_000 }, { asn: 64501, holdTimeSeconds: 30 })
  link.isReading = false
  link.pass(29_999)
  assert.equal(link.session.status.state, 'established')
  link.network = 'silence'
  link.pass(1)
  const { state, since, lastError } = link.session.status
  assert.deepEqual([state, since], ['idle', 30_000])
  assert.equal(
    lastError?.text,
    'hold timer expired: no message from the peer for 30 s: it is down or overloaded, or its packets are lost',
  )
  assert.equal(link.peer?.received.at(-1), 'hold timer expired')
})

for (const [keepaliveMs, holdTimeSeconds, interval] of [
  [undefined, 90, 30_000],
  [undefined, 9, 3000],
  [10_000, 90, 10_000],
  [60_000, 90, 30_000],
] as const) {
  test(`bgp/session: keepaliveMs ${keepaliveMs}, hold time ${holdTimeSeconds} s: every ${interval} ms`, () => {
    const link = new BgpLink(keepaliveMs ? { keepaliveMs } : {}, { asn: 64501, holdTimeSeconds })
    const before = link.session.view.sent.keepalive
    link.pass(10 * interval)
    assert.equal(link.session.view.sent.keepalive - before, 10)
  })
}

test('bgp/session: hold time 0 means no timers', () => {
  const link = new BgpLink({}, { asn: 64501, holdTimeSeconds: 0 })
  assert.equal(link.session.nextDeadline, Infinity)
  link.pass(1e9)
  assert.equal(link.session.status.state, 'established')
})

test('bgp/session: after a process pause, waiting messages are read before timers fire', () => {
  const link = new BgpLink({ holdTimeMs: 3000 })
  link.now += 10_000
  link.run((session) => session.tick(link.now))
  link.receive(keepalive)
  link.pass(1000)
  assert.equal(link.session.status.state, 'established')
})

test('bgp/session: reports after 10 s that no host answers, and goes on', () => {
  const link = new BgpLink({}, 'silence')
  link.pass(9999)
  assert.equal(link.session.status.state, 'connect')
  link.takeKinds()
  link.pass(1)
  assert.deepEqual(link.takeKinds(), ['close', 'connect', 'changed'])
  const expected = {
    text: 'no answer to SYN: TCP MD5 mismatch or firewall, or no such host',
    since: 10_000,
  }
  assert.deepEqual(link.session.status.lastError, expected)
  // The next attempt fails for the same reason.
  link.pass(11_000)
  assert.deepEqual(link.session.status.lastError, expected)
  link.network = 'ECONNREFUSED'
  link.pass(12_000)
  assert.match(link.session.status.lastError?.text ?? '', /^connection refused/)
  assert.notEqual(link.session.status.lastError?.since, 10_000)
  link.network = { asn: 64501 }
  link.pass(12_000)
  assert.equal(link.session.status.lastError, undefined)
})

for (const [what, act, error] of [
  [
    'a peer that sends no OPEN',
    (link) => link.pass(10_000),
    'no OPEN message from the peer within 10 s: is it more than one hop away? If so, set ebgp-multihop for this node on the router',
  ],
  [
    'a connection closed before OPEN',
    (link) => link.run((session) => session.connection?.closed(undefined, 0)),
    'closed before OPEN: is 192.0.2.10 configured as a neighbor of the router? If so, the router may require BFD',
  ],
  [
    'a peer that reads nothing',
    (link) => link.run((session) => session.connection?.closed('ETIMEDOUT', 0)),
    'the peer has read nothing for 8 minutes or longer: it hangs, or the link to it is down',
  ],
  [
    'a wrong localAsn',
    (link) => link.receive(notification('badPeerAs')),
    'peer says: bad peer AS: it expects another AS number of this node than 64500',
  ],
  [
    'a second BGP daemon on this node',
    (link) => link.receive(notification('connectionCollision')),
    'peer says: connection collision: it has another session with this address: one of Calico, Cilium or FRR on this node, or an old one that times out',
  ],
  [
    'an operator with a reason',
    (link) =>
      link.receive(notification('administrativeShutdown', Buffer.from('\x07upgrade, ignored'))),
    'peer says: administrative shutdown "upgrade"',
  ],
  ...(
    [
      ['an unknown notification', [9, 8], 'error 9/8: the log of the router has the cause'],
      [
        'an unknown subcode',
        [2, 99],
        'malformed OPEN message (error 2/99): the log of the router has the cause',
      ],
      [
        'a node that does not read',
        [8, 0],
        'send hold timer expired: the log of the router has the cause',
      ],
      [
        'a router that requires a role',
        [2, 11],
        'role mismatch: remove the role of this neighbor on the router (RFC 9234)',
      ],
    ] as const
  ).map(
    ([what, code, error]) =>
      [
        what,
        (link: BgpLink) => link.receive(encodeMessage('notification', Uint8Array.from(code))),
        `peer says: ${error}`,
      ] as const,
  ),
  [
    'another protocol',
    (link) => link.receive(Buffer.from('SSH-2.0-OpenSSH')),
    'malformed message from the peer: connection not synchronized: another program listens on its port, or its BGP daemon has a fault',
  ],
  [
    'an unacceptable hold time',
    (link) => link.receive(openOf(64501, 2)),
    'malformed message from the peer: unacceptable hold time: another program listens on its port, or its BGP daemon has a fault',
  ],
  [
    'a KEEPALIVE before OPEN',
    (link) => link.receive(keepalive),
    'unexpected keepalive message from the peer: its BGP daemon has a fault',
  ],
] as const satisfies readonly (readonly [string, (link: BgpLink) => void, string])[]) {
  test(`bgp/session: ${what}: ${error}`, () => {
    const link = silentPeer()
    link.network = 'silence'
    act(link)
    assert.equal(link.session.status.lastError?.text, error)
    assert.equal(link.session.status.state, 'idle')
  })
}

test('bgp/session: a router that closes new connections after a session may still have it', () => {
  const link = new BgpLink()
  link.network = 'silence'
  link.run((session) => session.connection?.closed('ETIMEDOUT', 0))
  link.pass(1000)
  link.isReading = false
  link.accept({ asn: 64501 })
  link.run((session) => session.connection?.closed(undefined, link.now))
  assert.match(link.session.status.lastError?.text ?? '', /then: closed before OPEN: the router/)
})

test('bgp/session: keepalives are at least a second apart', () => {
  const link = new BgpLink({ holdTimeMs: 3000 }, { asn: 64501 }, () => 0.99)
  const before = link.session.view.sent.keepalive
  link.pass(10_000)
  assert.equal(link.session.view.sent.keepalive - before, 10)
})

test('bgp/session: names its BGP version to a peer with another one', () => {
  const link = silentPeer()
  const open = openOf(64501)
  open[19] = 3
  link.receive(open)
  const last = link.effects.findLast((effect) => effect.kind === 'send')
  assert.deepEqual(last?.kind === 'send' && [...last.bytes.slice(-4)], [2, 1, 0, 4])
})

for (const [code, settings, error] of [
  ['ECONNREFUSED', {}, /no BGP daemon listens on port 179/],
  ['EHOSTUNREACH', {}, /no route to the peer/],
  ['ENETUNREACH', {}, /no route to the peer .* set vrf$/],
  [
    'ENETUNREACH',
    { vrf: 'red' },
    /no route to the peer \(ENETUNREACH\): red is down, or has no route to it$/,
  ],
  [
    'EADDRNOTAVAIL',
    { sourceAddress: ip('192.0.2.9') },
    /sourceAddress 192.0.2.9 is not an address/,
  ],
  ['ENODEV', { vrf: 'red' }, /no VRF red: create its device/],
  ['ENODEV', { vrf: 'red', interface: 'eth1' }, /no interface eth1/],
  ['ENOPROTOOPT', {}, /does not support TCP MD5/],
  ['EMFILE', {}, /EMFILE/],
] as const) {
  test(`bgp/session: ${code} is explained`, () => {
    assert.match(new BgpLink(settings, code).session.status.lastError?.text ?? '', error)
  })
}

test('bgp/session: counts malformed UPDATEs and goes on', () => {
  const link = new BgpLink()
  link.receive(encodeMessage('update', encodeEndOfRib(4)))
  link.receive(encodeMessage('update', Uint8Array.of(0, 9, 0, 0)))
  link.receive(encodeMessage('update', Uint8Array.of(0, 9, 0, 0)))
  assert.deepEqual(link.session.view.malformed, { updateLength: 2 })
  assert.equal(link.session.status.state, 'established')
})

for (const [what, refuse] of [
  [
    'IPv6',
    ({ capabilities }: Open) =>
      capabilities.families?.includes(6)
        ? encodeNotification(
            'unsupportedCapability',
            encodeCapabilities({ ...NO_CAPABILITIES, families: [6] }),
          )
        : undefined,
  ],
  [
    'all capabilities',
    ({ capabilities }: Open) =>
      capabilities.routeRefresh ? encodeNotification('unsupportedParameter') : undefined,
  ],
] as const) {
  test(`bgp/session: connects again without ${what} after the peer refused them`, () => {
    const link = new BgpLink({ families: [4, 6] }, { asn: 64501, refuse })
    assert.match(link.session.status.lastError?.text ?? '', /^peer says: unsupported/)
    link.pass(1000)
    assert.equal(link.session.status.state, 'established')
    const { fourOctetAsn, families } = link.peer?.open?.capabilities ?? NO_CAPABILITIES
    assert.deepEqual(
      [fourOctetAsn, families],
      what === 'IPv6' ? [64500, [4]] : [undefined, undefined],
    )
  })
}

for (const [what, reasons] of [
  ['refuses to have none', ['unsupportedCapability', 'unsupportedCapability']],
  ['refuses AS_TRANS', ['unsupportedParameter', 'badPeerAs']],
] as const) {
  test(`bgp/session: a peer that ${what} gets all capabilities again`, () => {
    const offered: number[] = []
    const refuse = ({ capabilities }: Open) => {
      offered.push(capabilities.families?.length ?? 0)
      const reason = reasons[offered.length - 1]
      return reason && encodeNotification(reason)
    }
    const link = new BgpLink({ families: [4, 6] }, { asn: 64501, refuse })
    link.pass(3000)
    assert.deepEqual(offered, [2, 0, 2])
    assert.equal(link.session.status.state, 'established')
  })
}

for (const [what, settings, ipv4, routerId] of [
  ['the configured one', { routerId: ip('1.2.3.4') }, ip('192.0.2.10'), 0x01020304],
  ['the local IPv4 address', {}, ip('192.0.2.10'), 0xc000020a],
  // CRC-32 of "w1" is 0x7079fdf4; 244.253.121.112 would be a multicast address.
  ["a hash of the node's name", {}, undefined, 0xf4fd7970 - 0xe0000000 + 1],
] as const) {
  test(`bgp/session: router ID: ${what}`, () => {
    const link = new BgpLink(settings, 'silence')
    link.network = { asn: 64501 }
    link.nextHops = { 4: ipv4, 6: ip('2001:db8::10') }
    link.pass(11_000)
    assert.equal(link.peer?.open?.routerId, routerId)
  })
}

test('bgp/session: a new hold time comes into force with a new session', () => {
  const link = new BgpLink({}, { asn: 64501, holdTimeSeconds: 30 })
  const before = link.peer
  assert.equal(link.session.status.holdTimeMs, 30_000)
  link.run((session) => session.setSettings({ ...SETTINGS, holdTimeMs: 9000 }, 0))
  assert.equal(before?.received.at(-1), 'configuration change')
  assert.equal(link.session.status.holdTimeMs, undefined)
  link.pass(1000)
  assert.equal(link.session.status.holdTimeMs, 9000)
})

test('bgp/session: a new connect time does not end the session, a new password does', () => {
  const link = new BgpLink()
  link.setRoutes(route('10.0.0.1'))
  link.takeKinds()
  link.run((session) => session.setSettings({ ...SETTINGS, connectRetryMs: 1000 }, 0))
  assert.deepEqual(link.takeKinds(), [])
  const before = link.peer
  link.run((session) => session.setSettings({ ...SETTINGS, password: 'new' }, 0))
  assert.deepEqual(before?.received.slice(-2), ['update', 'configuration change'])
  link.pass(1000)
  assert.notEqual(link.peer, before)
  assert.deepEqual(link.peer?.prefixes, ['10.0.0.1/32'])
})

test('bgp/session: withdraws all routes before it stops for good', () => {
  const link = new BgpLink({ families: [4, 6] })
  link.setRoutes(route('10.0.0.1'), route('2001:db8:1::1'))
  link.takeKinds()
  link.run((session) => session.stop('administrativeShutdown', 0))
  assert.deepEqual(link.takeKinds(), ['send', 'send', 'send', 'close', 'changed'])
  const last = link.peer?.received.slice(-3)
  assert.deepEqual(last, ['update', 'update', 'administrative shutdown'])
  assert.equal(link.session.nextDeadline, Infinity)
  assert.equal(link.session.status.lastError, undefined)
})

test('bgp/session: BFD ends the session that it has confirmed, and no later one', () => {
  const link = new BgpLink()
  link.now = 1000
  const { since } = link.session.status
  link.run((session) => session.peerLost('BFD: lost', since - 1, link.now))
  assert.equal(link.session.status.state, 'established')
  link.run((session) => session.peerLost('BFD: lost', since + 1, link.now))
  assert.equal(link.session.status.state, 'idle')
  assert.equal(link.session.status.lastError?.text, 'BFD: lost')
})

test('bgp/session: does not ask for the hops to a silent peer in iBGP, which has no such limit', () => {
  for (const peerAsn of ['internal', SETTINGS.localAsn] as const) {
    assert.match(describeNoOpen(10_000, { ...SETTINGS, peerAsn }), /10 s: its BGP daemon hangs/)
  }
})
