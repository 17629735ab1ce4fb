/** Mistakes that the objects show: the first hint names the cause, in all reports. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { web } from '../../../test/fakes/explain-cases.ts'
import {
  advertisement,
  healthy,
  pod,
  pool,
  service,
  slice,
  view,
} from '../../../test/fakes/snapshot.ts'
import type { Obj, Parts } from '../../../test/fakes/snapshot.ts'
import { findProblems } from '../problems.ts'
import { locate } from '../where.ts'
import { hasOnlyRemarks } from './check-result.ts'
import { explain, formatExplanation } from './explain.ts'

const explainWeb = (parts: Parts) => explain(healthy(parts), 'default/web')

const ETH0 = { name: 'eth0', mac: '', addresses: ['10.0.0.103/24'] }
const ETH1 = { name: 'eth1', mac: '', addresses: ['10.1.0.103/24'] }
const TUNNEL = { name: 'flannel.1', mac: '', addresses: ['10.244.0.0/32'] }
const owner = (interfaces: readonly Obj[], requestsReceived = 0) => ({
  views: {
    w3: view('w3', { interfaces, packet: { vips: [{ ip: '10.0.0.2', requestsReceived }] } }),
  },
})
const listing = (name: string) => ({
  l2Advertisements: [advertisement('all', { interfaces: [name] })],
})
const PORTS = [
  { name: 'a', port: 80, targetPort: 'web' },
  { name: 'b', port: 81, targetPort: 'admin' },
]
const podsWith = (...names: string[]) => ({
  services: [web({ ports: PORTS })],
  endpointSlices: [
    { ...slice('web', [{ node: 'w1' }]), ports: names.map((name) => ({ name, port: 1 })) },
  ],
})
const labeled = (labels: Obj) => ({ services: [web({}, { labels })] })
const FOR_OPENELB = { annotations: { 'lb.kubesphere.io/v1alpha1': 'openelb' } }

for (const [name, parts, hint] of [
  [
    'another interface',
    { ...owner([ETH0, ETH1]), ...listing('eth1') },
    /its subnet is on eth0: add eth0 /,
  ],
  ['a pool outside all subnets', owner([ETH1, TUNNEL]), /not in the network of the nodes/],
  ['no port has its name', podsWith(), /no pod has a port named web, admin: set .*targetPort/],
  ['one port lacks its name', podsWith('a'), /no pod has a port named admin: /],
  ['a label', labeled({ 'metallb.io/loadBalancerIPs': '10.0.0.5' }), /must be an annotation/],
  [
    'OpenELB is off',
    { pools: [], services: [service('web', {}, FOR_OPENELB)] },
    /BELLWETHER_OPENELB=true/,
  ],
] as const) {
  test(`first hint: ${name}`, () => {
    const [problem] = findProblems(healthy(parts))
    assert.match(`${problem?.reason}: ${problem?.remedy}`, hint)
    assert.equal(explainWeb(parts).advice, problem?.remedy)
  })
}

for (const [name, parts] of [
  ['the interface of the subnet', { ...owner([ETH0, ETH1]), ...listing('eth0') }],
  ['a router asks for the pool', owner([ETH1], 1)],
  ['named ports', podsWith('a', 'b')],
  ['a label for the selector of a pool', labeled({ 'metallb.io/address-pool': 'first' })],
] as const) {
  test(`first hint: none for a correct setup: ${name}`, () => {
    assert.deepEqual([findProblems(healthy(parts)), explainWeb(parts).remedies], [[], []])
  })
}

test('first hint: without a problem, explain names the test that remains, and no unrelated object', () => {
  const explanation = explainWeb({
    pools: [
      pool('first', ['10.0.0.0/28']),
      pool('unrelated', ['10.0.1.0/28'], { autoAssign: false }),
    ],
    l2Advertisements: [
      advertisement('all'),
      advertisement('unrelated', { ipAddressPools: ['unrelated'] }),
    ],
  })
  const text = JSON.stringify(formatExplanation(explanation))
  assert.match(text, /not checked: whether packets.*explain default\/web --connect/)
  assert.doesNotMatch(text, /unrelated/)
  const withDetails = explanation.checks.filter((it) => it.details?.join().includes('unrelated'))
  assert.deepEqual(
    withDetails.map(({ name }) => name),
    ['pools', 'advertisement'],
  )
})

test('first hint: a pool that may be routed is a remark, a wrong interface is not', () => {
  const remarks = [owner([ETH1]), { ...owner([ETH0, ETH1]), ...listing('eth1') }].map((parts) => [
    findProblems(healthy(parts))[0]?.remark,
    locate(healthy(parts), 'default/web').addresses[0]?.remark,
    hasOnlyRemarks(explainWeb(parts).checks),
  ])
  assert.deepEqual(remarks, [
    [true, true, true],
    [undefined, undefined, false],
  ])
})

test('first hint: a Service that works is not listed under the error of another one', () => {
  const pods = ['w1', 'w2', 'w3'].map((node) => pod('speaker', node))
  const problems = findProblems(healthy({ pods, services: [web(), service('new')] }))
  assert.deepEqual(
    problems.map(({ severity, services }) => `${severity} ${services.join()}`),
    ['error default/new', 'warning default/web'],
  )
})
