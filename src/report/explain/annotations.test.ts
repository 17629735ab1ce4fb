/** Annotations in `explain` and `status`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { healthy, node, pod, service, slice } from '../../../test/fakes/snapshot.ts'
import type { Obj, Parts } from '../../../test/fakes/snapshot.ts'
import { findProblems } from '../problems.ts'
import { explain } from './explain.ts'

const web = (annotations: Obj): Parts => ({
  services: [service('web', {}, { ips: ['10.0.0.1'], annotations })],
})

test('explain/annotations: each wrong value and key has its remedy, in status, too', () => {
  const snapshot = healthy(
    web({ 'bellwether.io/address-count': '20', 'bellwether.io/egres': '', 'metallb.io/color': '' }),
  )
  const { status, remedies } = explain(snapshot, 'default/web')
  assert.equal(status, 'warning')
  assert.deepEqual(remedies, [
    'rename the annotation bellwether.io/egres of Service default/web to bellwether.io/egress, or remove it',
    'remove the annotation metallb.io/color of Service default/web',
    'correct the annotation bellwether.io/address-count of Service default/web: expected a number from 1 to 16, got "20"',
  ])
  assert.deepEqual(
    findProblems(snapshot).map(({ remedy }) => remedy),
    remedies,
  )
})

test('explain/annotations: status names those of all other kinds', () => {
  const named = (name: string, key: string, spec: Obj = {}) => ({
    metadata: { name, annotations: { [`bellwether.io/${key}`]: 'maybe' } },
    spec,
  })
  const snapshot = healthy({
    pools: [named('first', 'list-holders', { addresses: ['10.0.0.1-10.0.0.9'] })],
    l2Advertisements: [named('all', 'allnodes')],
    bgpAdvertisements: [named('ad', 'ttl-security', { ipAddressPools: ['other'] })],
    bgpPeers: [named('p', 'ttl', { myASN: 1, peerASN: 2, peerAddress: '10.1.0.1' })],
    nodes: [node('w1'), { ...node('w2'), ...named('w2', 'egress') }, node('w3')],
    namespaces: [named('default', 'dead-nodes')],
  })
  const problems = findProblems(snapshot).filter((it) => it.reason === 'an annotation is wrong')
  assert.deepEqual(
    problems.map(({ object }) => object),
    [
      'BGPAdvertisement/ad',
      'BGPPeer/p',
      'IPAddressPool/first',
      'L2Advertisement/all',
      'Namespace/default',
      'Node/w2',
    ],
  )
})

const EGRESS = { 'bellwether.io/egress': 'true' }
const FORWARDING = ['w1', 'w2', 'w3'].map((name) =>
  pod('speaker', name, true, ['--connection-forwarding']),
)

const findCheck = (name: string, parts: Parts) =>
  explain(healthy(parts), 'default/web').checks.find((it) => it.name === name)

test('explain/annotations: says whether egress works', () => {
  assert.equal(findCheck('egress', {}), undefined)
  const off = findCheck('egress', web(EGRESS))
  assert.match(off?.text ?? '', /connection forwarding is off/)
  assert.match(off?.fix?.remedy ?? '', /^install manifests/)
  const enabled = { ...web(EGRESS), pods: FORWARDING }
  assert.equal(
    findCheck('egress', enabled)?.text,
    'the pods on w1 have the address of their node as source',
  )
  const endpointSlices = [slice('web', [{ node: 'w3' }])]
  assert.equal(findCheck('egress', { ...enabled, endpointSlices })?.status, 'ok')
})

test('explain/annotations: egress does not work where Cilium replaces kube-proxy', () => {
  const endpointSlices = [slice('web', [{ node: 'w3' }])]
  const snapshot = healthy({ ...web(EGRESS), pods: FORWARDING, endpointSlices })
  const clues = { ciliumConfig: { 'kube-proxy-replacement': 'true' } }
  const check = explain({ ...snapshot, clues }, 'web').checks.find((it) => it.name === 'egress')
  assert.equal(check?.status, 'warning')
  assert.match(check.text, /Cilium has replaced kube-proxy/)
})

test('explain/annotations: names what the pool forbids', () => {
  const metadata = { name: 'first', annotations: { 'bellwether.io/allow-egress': 'false' } }
  const parts = { ...web(EGRESS), pools: [{ metadata, spec: { addresses: ['10.0.0.0/24'] } }] }
  assert.deepEqual(explain(healthy(parts), 'default/web').remedies, [
    'change the annotation bellwether.io/egress of Service default/web, or bellwether.io/allow-egress of IPAddressPool first',
  ])
  assert.equal(findCheck('egress', parts), undefined)
})
