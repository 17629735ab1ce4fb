import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bgpPeerSpec } from '../config/crd/bgp-peer.ts'
import { findCollision, parsePluginPeers } from './plugin-peers.ts'

const ROUTER = '10.9.0.1'

function collide(ours: object, theirs: object) {
  const spec = bgpPeerSpec.parse({ myASN: 1, peerASN: 2, peerAddress: ROUTER, ...ours })
  const peers = parsePluginPeers('Kind', { metadata: { name: 'tor' }, spec: theirs })
  return findCollision({ spec }, peers, ['10.9.0.3'])
}

test('bgp/plugin-peers: finds the router in each form of Calico and Cilium', () => {
  for (const [peerAddress, theirs, plugin] of [
    [ROUTER, { peerIP: ROUTER }, 'Calico'],
    [ROUTER, { peerIP: `${ROUTER}:179` }, 'Calico'],
    ['fd00::1', { peerIP: 'FD00:0::1' }, 'Calico'],
    ['fd00::1', { peerIP: '[fd00::1]:179' }, 'Calico'],
    [ROUTER, { bgpInstances: [{}, { peers: [{}, { peerAddress: ROUTER }] }] }, 'Cilium'],
    [ROUTER, { virtualRouters: [{ neighbors: [{ peerAddress: `${ROUTER}/32` }] }] }, 'Cilium'],
  ] as const) {
    const { text = '' } = collide({ peerAddress }, theirs) ?? {}
    assert.ok(text.startsWith(`${plugin} also peers with ${peerAddress} (Kind tor)`), text)
  }
})

test('bgp/plugin-peers: a mesh, another router and a second address of the node do not collide', () => {
  assert.equal(collide({}, { peerSelector: 'all()' }), undefined)
  assert.equal(collide({}, { peerIP: '10.9.0.2' }), undefined)
  assert.equal(collide({ sourceAddress: '10.9.0.103' }, { peerIP: ROUTER }), undefined)
  assert.ok(collide({ sourceAddress: '10.9.0.3' }, { peerIP: ROUTER }))
})

test('bgp/plugin-peers: the collision is not certain if both sides select nodes', () => {
  const ours = { nodeSelectors: [{ matchLabels: { rack: 'a' } }] }
  assert.equal(collide(ours, { peerIP: ROUTER, nodeSelector: 'all()' })?.isCertain, true)
  assert.equal(collide({}, { peerIP: ROUTER, node: 'w1' })?.isCertain, true)
  assert.equal(collide(ours, { peerIP: ROUTER, nodeSelector: 'has(b)' })?.isCertain, false)
})
