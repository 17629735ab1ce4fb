/** FRRConfiguration of a node, from BGPPeers and routes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { route, toPeerRoutes } from '../../../test/fakes/bgp-routes.ts'
import { parseNodeBgp } from '../bgp/node-config.ts'
import type { Route } from '../bgp/route.ts'
import { buildFrrConfiguration } from './frr-configuration.ts'

const peer = (name: string, spec: object = {}) => ({
  metadata: { name },
  spec: { myASN: 64500, peerASN: 64501, peerAddress: `10.9.0.${name.length}`, ...spec },
})
const FAST = { metadata: { name: 'fast' }, spec: { transmitInterval: 100, echoMode: false } }

function build(bgpPeers: readonly object[], routes: Readonly<Record<string, Route[]>> = {}) {
  const objects = { bgpPeers, bfdProfiles: [FAST] }
  const { config, problems } = parseNodeBgp(objects, [], {})
  assert.deepEqual(problems, [])
  const { spec, refused } = buildFrrConfiguration('w1.example', config.peers, toPeerRoutes(routes))
  return { ...spec, refused: Object.fromEntries(refused) }
}

const nothing = { allowed: { prefixes: [] } }

test('frr-k8s/frr-configuration: a peer without optional fields leaves the defaults to FRR', () => {
  const { nodeSelector, bgp, refused } = build([peer('p')])
  assert.deepEqual(nodeSelector, { matchLabels: { 'kubernetes.io/hostname': 'w1.example' } })
  assert.deepEqual(refused, {})
  const neighbor = { address: '10.9.0.1', asn: 64501, port: 179, toAdvertise: nothing }
  assert.deepEqual(bgp, {
    routers: [{ asn: 64500, neighbors: [neighbor], prefixes: [] }],
    bfdProfiles: [],
  })
})

test('frr-k8s/frr-configuration: passes all fields of a BGPPeer on', () => {
  const { bgp } = build([
    peer('p', {
      peerASN: undefined,
      dynamicASN: 'external',
      localASN: 64999,
      peerPort: 1179,
      keepaliveTime: '1s',
      connectTime: '1m',
      routerID: '1.2.3.4',
      sourceAddress: '10.9.0.99',
      vrf: 'red',
      passwordSecret: { name: 'secret', namespace: 'ignored' },
      ebgpMultiHop: true,
      enableGracefulRestart: true,
      dualStackAddressFamily: true,
      bfdProfile: 'fast',
    }),
  ])
  const neighbor = {
    address: '10.9.0.1',
    dynamicASN: 'external',
    localASN: 64999,
    port: 1179,
    sourceaddress: '10.9.0.99',
    passwordSecret: { name: 'secret' },
    holdTime: '3s',
    keepaliveTime: '1s',
    connectTime: '60s',
    ebgpMultiHop: true,
    enableGracefulRestart: true,
    dualStackAddressFamily: true,
    bfdProfile: 'fast',
    toAdvertise: nothing,
  }
  assert.deepEqual(bgp, {
    routers: [{ asn: 64500, id: '1.2.3.4', vrf: 'red', neighbors: [neighbor], prefixes: [] }],
    bfdProfiles: [{ name: 'fast', transmitInterval: 100, echoMode: false }],
  })
})

test('frr-k8s/frr-configuration: groups prefixes by community and local preference', () => {
  const { bgp } = build([peer('p'), peer('qq')], {
    p: [
      route('10.0.0.2', { communities: [0xffffff01], localPref: 200 }),
      route('10.0.0.1', { communities: [0x00010002], largeCommunities: [[1, 2, 3]] }),
      // Another Service shares the address.
      route('10.0.0.1', { communities: [0xffffff01] }),
    ],
    qq: [route('fd00::1'), route('10.0.0.1')],
  })
  const [router] = bgp?.routers ?? []
  assert.deepEqual(router?.prefixes, ['10.0.0.1/32', '10.0.0.2/32', 'fd00::1/128'])
  assert.deepEqual(router.neighbors?.[0]?.toAdvertise, {
    allowed: { prefixes: ['10.0.0.1/32', '10.0.0.2/32'] },
    withCommunity: [
      { community: '1:2', prefixes: ['10.0.0.1/32'] },
      { community: '65535:65281', prefixes: ['10.0.0.1/32', '10.0.0.2/32'] },
      { community: 'large:1:2:3', prefixes: ['10.0.0.1/32'] },
    ],
    withLocalPref: [{ localPref: 200, prefixes: ['10.0.0.2/32'] }],
  })
})

test('frr-k8s/frr-configuration: prepends only for peers in another AS', () => {
  const routes = [route('10.0.0.1', { asPathPrepend: 3 }), route('10.0.0.2')]
  const { bgp } = build(
    [
      peer('p'),
      peer('qq', { peerASN: 64500 }),
      peer('rrr', { peerASN: undefined, dynamicASN: 'internal' }),
    ],
    { p: routes, qq: routes, rrr: routes },
  )
  assert.deepEqual(
    bgp?.routers?.[0]?.neighbors?.map(({ toAdvertise }) => toAdvertise?.withAsPathPrepend),
    [[{ asPathPrepend: 3, prefixes: ['10.0.0.1/32'] }], undefined, undefined],
  )
})

for (const [what, spec, reason] of [
  ['a password in plain text', { password: 'secret' }, /passwordSecret/],
  ['localASN of a peer in the AS of the node', { peerASN: 64500, localASN: 1 }, /localASN/],
  ['localASN of a peer in that AS', { localASN: 64501 }, /localASN/],
  ['another AS number of the node', { myASN: 1 }, /myASN is 64500 in BGPPeer p/],
  [
    'a second peer with the address',
    { peerAddress: '10.9.0.1', peerPort: 1790 },
    /BGPPeer p has it/,
  ],
  ['another router ID', { routerID: '2.2.2.2' }, /routerID is 1\.1\.1\.1 in BGPPeer p/],
] as const) {
  test(`frr-k8s/frr-configuration: leaves out ${what}, which FRR would refuse`, () => {
    const { bgp, refused } = build([peer('p', { routerID: '1.1.1.1' }), peer('qq', spec)])
    assert.equal(bgp?.routers?.[0]?.neighbors?.length, 1)
    assert.deepEqual(Object.keys(refused), ['qq'])
    assert.match(refused['qq'] ?? '', reason)
  })
}

test('frr-k8s/frr-configuration: each VRF has its own AS number; its own one is no localASN', () => {
  const { bgp, refused } = build([
    peer('p', { localASN: 64500 }),
    peer('qq', { myASN: 1, vrf: 'red' }),
  ])
  assert.deepEqual(refused, {})
  const routers = bgp?.routers?.map(({ asn, vrf, neighbors }) => [
    asn,
    vrf,
    neighbors?.map(({ localASN }) => localASN),
  ])
  assert.deepEqual(routers, [
    [64500, undefined, [undefined]],
    [1, 'red', [undefined]],
  ])
})
