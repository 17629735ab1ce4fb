/** Routes that a BGP session advertises to a simulated peer. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BgpLink } from '../../../test/fakes/bgp-link.ts'
import { encodeRouteRefresh } from '../../../test/fakes/bgp-messages.ts'
import { route } from '../../../test/fakes/bgp-routes.ts'
import { ip } from '../../../test/fakes/segment.ts'
import { NO_CAPABILITIES } from '../wire/bgp/capabilities.ts'
import { encodeMessage } from '../wire/bgp/message.ts'

const updates = (link: BgpLink) => link.session.view.sent.update
const DUAL_STACK = { families: [4, 6] } as const

test('bgp/session: advertises once it knows all routes, and then only differences', () => {
  const link = new BgpLink()
  assert.equal(updates(link), 0)
  link.setRoutes(route('10.0.0.1'), route('10.0.0.2'))
  assert.deepEqual(link.peer?.prefixes, ['10.0.0.1/32', '10.0.0.2/32'])
  assert.equal(updates(link), 1)
  link.setRoutes(route('10.0.0.2'), route('10.0.0.1'))
  assert.equal(updates(link), 1)
  link.setRoutes(route('10.0.0.2', { communities: [1] }), route('10.0.0.3'))
  assert.deepEqual(link.peer.prefixes, ['10.0.0.2/32', '10.0.0.3/32'])
  assert.deepEqual(link.peer.routes.get('10.0.0.2/32')?.communities, [1])
  // Two sets of attributes, and a withdrawal.
  assert.equal(updates(link), 4)
})

test('bgp/session: sends End-of-RIB once, after all routes, to peers with graceful restart', () => {
  const capabilities = { ...DUAL_STACK, fourOctetAsn: 64501, gracefulRestart: true }
  const link = new BgpLink(DUAL_STACK, { asn: 64501, capabilities })
  assert.deepEqual(link.peer?.endOfRib, [])
  link.setRoutes(route('10.0.0.1'))
  link.setRoutes()
  assert.deepEqual(link.peer.endOfRib, [4, 6])
  const other = new BgpLink(DUAL_STACK)
  other.setRoutes()
  assert.equal(updates(other), 0)
})

for (const [what, asn, asPath, localPref] of [
  ['a peer in the same AS gets localPref', 64500, [], 200],
  ['a peer in another AS does not', 64501, [64500], undefined],
] as const) {
  test(`bgp/session: ${what}`, () => {
    const link = new BgpLink({ peerAsn: asn }, { asn })
    link.setRoutes(route('10.0.0.1', { localPref: 200 }))
    const attributes = link.peer?.routes.get('10.0.0.1/32')
    assert.deepEqual([attributes?.asPath, attributes?.localPref], [asPath, localPref])
    link.setRoutes(route('10.0.0.1', { localPref: 300 }))
    assert.equal(updates(link), asn === 64500 ? 2 : 1)
  })
}

test('bgp/session: a large AS number is AS_TRANS for a peer that knows only small ones', () => {
  const link = new BgpLink({ localAsn: 70_000 }, { asn: 64501, capabilities: NO_CAPABILITIES })
  link.setRoutes(route('10.0.0.1'))
  assert.deepEqual(link.peer?.routes.get('10.0.0.1/32')?.asPath, [23_456])
})

for (const [what, asn, lengths] of [
  ['lengthens the path for a peer in another AS', 64501, [3, 11, 1]],
  ['has no effect on a peer in the same AS', 64500, [0, 0, 0]],
] as const) {
  test(`bgp/session: asPathPrepend ${what}`, () => {
    const link = new BgpLink({ peerAsn: asn }, { asn })
    const paths = [{ asPathPrepend: 2 }, { asPathPrepend: 10 }, {}].map((attributes) => {
      link.setRoutes(route('10.0.0.2'), route('10.0.0.1', attributes))
      return link.peer?.routes.get('10.0.0.1/32')?.asPath
    })
    assert.deepEqual(
      paths,
      lengths.map((length) => Array.from({ length }, () => 64500)),
    )
  })
}

test('bgp/session: the longest path fits in a message beside the most communities', () => {
  const capabilities = { ...NO_CAPABILITIES, families: [6] } as const
  const link = new BgpLink({ localAsn: 70_000, families: [6] }, { asn: 64501, capabilities })
  const communities = Array.from({ length: 975 }, (_, i) => i)
  link.setRoutes(
    route('fd00::1', { asPathPrepend: 10, communities, endpointCount: 1, isLeaving: true }),
  )
  assert.equal(link.peer?.routes.get('fd00::1/128')?.asPath.length, 12)
})

test('bgp/session: merges routes with the same prefix', () => {
  const link = new BgpLink({ peerAsn: 64500 }, { asn: 64500 })
  const large = [[1, 2, 3]] as const
  link.setRoutes(
    route('10.0.0.0/24', { communities: [2, 5], largeCommunities: large, localPref: 1 }),
    route('10.0.0.0/24', { communities: [1, 2], largeCommunities: [[0, 9, 9], ...large] }),
  )
  const attributes = link.peer?.routes.get('10.0.0.0/24')
  assert.deepEqual(attributes?.communities, [1, 2, 5])
  assert.deepEqual(attributes?.largeCommunities, [
    [0, 9, 9],
    [1, 2, 3],
  ])
  assert.equal(attributes?.localPref, 1)
})

test('bgp/session: endpoints behind a prefix are added up and sent as link bandwidth', () => {
  const link = new BgpLink()
  link.setRoutes(
    route('10.0.0.0/24', { endpointCount: 2 }),
    route('10.0.0.0/24', { endpointCount: 3 }),
    route('10.0.0.0/24'),
    route('10.0.1.0/24'),
  )
  const bandwidth = (prefix: string) => link.peer?.routes.get(prefix)?.linkBandwidth
  assert.deepEqual(bandwidth('10.0.0.0/24'), { asn: 64500, bytesPerSecond: 625_000 })
  assert.equal(bandwidth('10.0.1.0/24'), undefined)
  const before = updates(link)
  link.setRoutes(route('10.0.0.0/24', { endpointCount: 5 }), route('10.0.1.0/24'))
  assert.equal(updates(link), before)
  link.setRoutes(route('10.0.0.0/24', { endpointCount: 4 }), route('10.0.1.0/24'))
  assert.equal(updates(link), before + 1)
})

test('bgp/session: a leaving route has the community GRACEFUL_SHUTDOWN and the lowest preference', () => {
  const link = new BgpLink({ peerAsn: 64500 }, { asn: 64500 })
  const leaving = { communities: [1], isLeaving: true } as const
  link.setRoutes(
    route('10.0.0.1', leaving),
    // Another Service stays at this address.
    route('10.0.0.2', leaving),
    route('10.0.0.2', { communities: [2] }),
  )
  const attributes = ['10.0.0.1/32', '10.0.0.2/32'].map((prefix) => {
    const { communities, localPref } = link.peer?.routes.get(prefix) ?? assert.fail(prefix)
    return [communities, localPref]
  })
  assert.deepEqual(attributes, [
    [[1, 0xffff_0000], 0],
    [[2], 100],
  ])
})

test('bgp/session: with eBGP, a leaving route has a longer path than any backup', () => {
  const link = new BgpLink()
  link.setRoutes(route('10.0.0.1', { isLeaving: true }), route('10.0.0.2', { asPathPrepend: 10 }))
  const lengthOf = (prefix: string) => link.peer?.routes.get(prefix)?.asPath.length
  assert.deepEqual(['10.0.0.1/32', '10.0.0.2/32'].map(lengthOf), [12, 11])
})

test('bgp/session: a family without a next hop is a problem until it has one', () => {
  const link = new BgpLink(DUAL_STACK, 'silence')
  link.nextHops = { 4: ip('192.0.2.10'), 6: undefined }
  link.accept({ asn: 64501 })
  link.setRoutes(route('10.0.0.1'), route('2001:db8:1::1'))
  assert.deepEqual(link.peer?.prefixes, ['10.0.0.1/32'])
  assert.match(link.session.status.problems.join(), /IPv6 routes .* no global IPv6 address/)
  assert.equal(link.session.view.pendingPrefixes, 1)

  const nextHops = { 4: ip('192.0.2.10'), 6: ip('2001:db8::10') }
  link.run((session) => session.connection?.setNextHops(nextHops))
  assert.deepEqual(link.peer.routes.get('2001:db8:1::1/128')?.nextHop, nextHops[6])
  assert.deepEqual(link.session.status.problems, [])
  assert.equal(updates(link), 2)

  link.run((session) => session.connection?.setNextHops({ ...nextHops, 4: ip('192.0.2.11') }))
  assert.deepEqual(link.peer.routes.get('10.0.0.1/32')?.nextHop, ip('192.0.2.11'))
  assert.equal(updates(link), 3)
})

test('bgp/session: a family that the peer does not offer is a problem, one not configured is none', () => {
  const capabilities = { families: [4], fourOctetAsn: 64501 } as const
  const routes = [route('10.0.0.1'), route('2001:db8:1::1')]
  const link = new BgpLink(DUAL_STACK, { asn: 64501, capabilities })
  link.setRoutes(...routes)
  assert.deepEqual(link.peer?.prefixes, ['10.0.0.1/32'])
  assert.match(link.session.status.problems.join(), /the peer did not offer IPv6 unicast/)
  link.setRoutes(route('10.0.0.1'))
  assert.deepEqual(link.session.status.problems, [])
  const ipv4Only = new BgpLink({ families: [4] })
  ipv4Only.setRoutes(...routes)
  assert.deepEqual(ipv4Only.session.status.problems, [])
  assert.equal(ipv4Only.session.view.pendingPrefixes, 0)
})

test('bgp/session: a route with too many communities is withdrawn and reported', () => {
  const link = new BgpLink()
  link.setRoutes(route('10.0.0.1'))
  const communities = Array.from({ length: 1000 }, (_, i) => i)
  link.setRoutes(route('10.0.0.1', { communities }))
  assert.deepEqual(link.peer?.prefixes, [])
  assert.match(link.session.status.problems.join(), /communities/)
  link.setRoutes(route('10.0.0.1', { communities: communities.slice(0, 975) }))
  assert.deepEqual(link.peer.prefixes, ['10.0.0.1/32'])
})

test('bgp/session: sends a family again when the peer asks for it, even a withdrawn route', () => {
  const link = new BgpLink(DUAL_STACK)
  link.setRoutes(route('10.0.0.1'), route('10.0.0.2'), route('2001:db8:1::1'))
  const before = updates(link)
  link.peer?.routes.delete('10.0.0.1/32')
  link.receive(encodeMessage('routeRefresh', encodeRouteRefresh(4)))
  assert.equal(updates(link), before + 1)
  assert.deepEqual(link.peer?.prefixes, ['10.0.0.1/32', '10.0.0.2/32', '2001:db8:1::1/128'])
})

test('bgp/session: a peer that reads nothing gets the latest routes later, from bounded memory', () => {
  const link = new BgpLink()
  const sentBytes = () =>
    link.effects.reduce((sum, it) => sum + (it.kind === 'send' ? it.bytes.length : 0), 0)
  link.isReading = false
  const refresh = encodeMessage('routeRefresh', encodeRouteRefresh(4))
  for (let i = 0; i < 1000; i++) {
    link.setRoutes(route('10.0.0.1', { communities: [i] }), route(`10.0.${i % 256}.2`))
    link.receive(refresh)
  }
  assert.ok(sentBytes() < 300, `${sentBytes()} bytes`)
  assert.equal(link.session.view.pendingPrefixes, 3)
  link.read()
  assert.deepEqual(link.peer?.prefixes, ['10.0.0.1/32', '10.0.231.2/32'])
  assert.deepEqual(link.peer.routes.get('10.0.0.1/32')?.communities, [999])
  assert.equal(link.session.view.pendingPrefixes, 0)
})
