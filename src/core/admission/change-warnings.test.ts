import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ALLOCATED_FROM_POOL, PREVIOUS_ADDRESSES } from '../config/annotations.ts'
import { EXCLUDE_LABEL } from '../election/candidates/eligibility.ts'
import { Allocator } from '../ipam/allocator.ts'
import { converge } from '../ipam/decision/converge.ts'
import { KEEP_INVALID_MS } from '../ipam/ledger/holds.ts'
import { restoreAllocation } from '../ipam/stored/restore.ts'
import { admit } from './admit.ts'
import type { ClusterObjects, ValidatedKind } from './cluster-objects.ts'
import { parseConfiguration } from './configuration.ts'
import { toReviewedService } from './reviewed-service.ts'

const namespace = 'metallb-system'
const named = (name: string, spec: object, metadata: object = {}) => ({
  metadata: { name, namespace, uid: name, ...metadata },
  spec,
})
const ADDRESSES = ['10.0.0.0/24', 'fd00::/64']
const pool = (spec: object = {}, metadata?: object) =>
  named('p', { addresses: ADDRESSES, ...spec }, metadata)
const peer = (spec: object = {}) =>
  named('r', {
    myASN: 1,
    peerASN: 2,
    peerAddress: '10.9.0.1',
    dualStackAddressFamily: true,
    ...spec,
  })
const inRack = (rack: string) => ({ nodeSelectors: [{ matchLabels: { rack } }] })
const LIMIT = 'bellwether.io/max-address-count'

function holder(key: string, ips: readonly string[], annotations: object = {}, labels = {}) {
  const [namespace, name] = key.split('/')
  const clusterIPs = ['10.96.0.1', ...(ips.some((it) => it.includes(':')) ? ['fd96::1'] : [])]
  const ipFamilyPolicy = clusterIPs.length > 1 ? 'PreferDualStack' : 'SingleStack'
  const object = {
    metadata: {
      namespace,
      name,
      labels,
      annotations: { [ALLOCATED_FROM_POOL]: 'p', ...annotations },
    },
    spec: { type: 'LoadBalancer', clusterIPs, ipFamilyPolicy, ports: [{ port: 80 }] },
    status: { loadBalancer: { ingress: ips.map((ip) => ({ ip })) } },
  }
  return toReviewedService(object) ?? assert.fail(key)
}

const CLUSTER: ClusterObjects = {
  IPAddressPool: [pool({}, { labels: { zone: 'lan' }, annotations: { [LIMIT]: '2' } })],
  L2Advertisement: [],
  BGPAdvertisement: [],
  BGPPeer: [],
  BFDProfile: [],
  Community: [],
  nodes: [{ rack: 'a' }, { rack: 'b' }, { rack: 'control', [EXCLUDE_LABEL]: '' }],
  nodeAddresses: [],
  serviceCidrs: [],
  namespaces: [{ name: 'a', labels: { team: 'a' } }],
  services: [
    holder('a/web', ['10.0.0.0', 'fd00::1'], {}, { tier: 'web' }),
    holder('b/dns', ['10.0.0.8', '10.0.0.9'], { 'bellwether.io/address-count': '2' }),
    holder('b/elsewhere', ['10.1.0.1']),
  ],
}
const WEB = '1 Service: a/web (10.0.0.0, fd00::1)'
const DNS = '1 Service: b/dns (10.0.0.8, 10.0.0.9)'
const BOTH = '2 Services: a/web (10.0.0.0, fd00::1), b/dns (10.0.0.8, 10.0.0.9)'

/** Replaces the first object of a kind, or deletes it. Returns the warnings about Services. */
function review(kind: ValidatedKind, object: object | null, objects: Partial<ClusterObjects> = {}) {
  const existing = { ...CLUSTER, ...objects }
  const oldObject = existing[kind][0] as ReturnType<typeof named>
  const { name } = oldObject.metadata
  const operation = object ? 'UPDATE' : 'DELETE'
  const result = admit({ kind, operation, name, namespace, object, oldObject }, existing, namespace)
  assert.equal(result.message, '')
  return result.warnings.filter((it) => it.startsWith('this change '))
}

const takes = (list: string) => `this change takes addresses from ${list}`
const moves = (list: string) =>
  `this change moves ${list.replace(':', ' as soon as other addresses are available:')}`
const leaves = (list: string) => `this change leaves ${list.replace(':', ' unannounced:')}`

const edit = (spec: object, count = '2') => pool(spec, { annotations: { [LIMIT]: count } })
const FOR_TEAM = { serviceAllocation: { namespaceSelectors: [{ matchLabels: { team: 'a' } }] } }
const FOR_TIER = { serviceAllocation: { serviceSelectors: [{ matchLabels: { tier: 'web' } }] } }

for (const [what, object, expected] of [
  ['a deletion', null, [takes(BOTH)]],
  ['a typo', edit({ addresses: ['10.0.9.0/24'] }), [takes(BOTH)]],
  ['a smaller range', edit({ addresses: ['10.0.0.0/29', 'fd00::/64'] }), [takes(DNS)]],
  ['avoidBuggyIPs', edit({ avoidBuggyIPs: true }), [moves('1 Service: a/web (10.0.0.0)')]],
  ['a namespace selector', edit(FOR_TEAM), [moves(DNS)]],
  ['a service selector', edit(FOR_TIER), [moves(DNS)]],
  ['a lower count', edit({}, '1'), [takes('1 Service: b/dns (10.0.0.9)')]],
  ['autoAssign', edit({ autoAssign: false }), []],
] as const) {
  test(`admission/change: names the Services that a pool moves by ${what}`, () => {
    assert.deepEqual(review('IPAddressPool', object), expected)
  })
}

const withPool = (name: string, range: string) => ({
  IPAddressPool: [
    ...CLUSTER.IPAddressPool,
    named(name, { addresses: [range] }, { annotations: { [LIMIT]: '2' } }),
  ],
})

test('admission/change: names no Service that keeps its address in another pool', () => {
  const smaller = edit({ addresses: ['10.0.0.0/29', 'fd00::/64'] })
  assert.deepEqual(review('IPAddressPool', smaller, withPool('split', '10.0.0.8/29')), [])
})

test('admission/change: names a Service that requests the former name of a renamed pool', () => {
  const services = [
    holder('a/any', ['10.0.0.1']),
    holder('a/named', ['10.0.0.2'], { 'metallb.io/address-pool': 'p' }),
  ]
  const L2Advertisement = [named('ad', { ipAddressPools: ['new'] })]
  const objects = { ...withPool('new', '10.0.0.0/24'), services, L2Advertisement }
  assert.deepEqual(review('IPAddressPool', null, objects), [moves('1 Service: a/named (10.0.0.2)')])
})

test('admission/change: names a displaced Service that returns, unless its address is taken', () => {
  const objects = withPool('public', '10.2.0.0/24')
  const allocator = new Allocator()
  allocator.setPools(parseConfiguration({ ...CLUSTER, ...objects }).config.pools)
  const before = holder('a/moved', ['10.0.1.1'])
  restoreAllocation(allocator, before, 0)
  const { ips, record } = converge(allocator, before, KEEP_INVALID_MS)
  const annotations = { [ALLOCATED_FROM_POOL]: 'public', [PREVIOUS_ADDRESSES]: record }
  const displaced = holder('a/moved', ips, annotations)
  const wider = edit({ addresses: ['10.0.0.0/23'] })
  assert.deepEqual(review('IPAddressPool', wider, { ...objects, services: [displaced] }), [
    'this change moves 1 Service back to former addresses: a/moved (10.0.1.1)',
  ])
  const services = [displaced, holder('b/other', ['10.0.1.1'])]
  assert.deepEqual(review('IPAddressPool', wider, { ...objects, services }), [])
  assert.deepEqual(review('IPAddressPool', edit({}), { ...objects, services: [displaced] }), [])
})

for (const kind of ['L2Advertisement', 'BGPAdvertisement'] as const) {
  const objects = (spec: object = {}) => ({ [kind]: [named('ad', spec)], BGPPeer: [peer()] })
  for (const [what, spec, expected] of [
    ['its deletion', null, [leaves(BOTH)]],
    ['a misspelled pool', { ipAddressPools: ['q'] }, [leaves(BOTH)]],
    ['a service selector', FOR_TIER.serviceAllocation, [leaves(DNS)]],
    ['a selector of no node', inRack('c'), [leaves(BOTH)]],
    ['a selector of an excluded node', inRack('control'), [leaves(BOTH)]],
    ['a selector of one node', inRack('b'), []],
  ] as const) {
    test(`admission/change: names the Services that an ${kind} silences by ${what}`, () => {
      assert.deepEqual(review(kind, spec && named('ad', spec), objects()), expected)
    })
  }

  test(`admission/change: a pool that loses the label for its ${kind} is not announced`, () => {
    const selecting = objects({ ipAddressPoolSelectors: [{ matchLabels: { zone: 'lan' } }] })
    assert.deepEqual(review('IPAddressPool', edit({}), selecting), [leaves(BOTH)])
    assert.deepEqual(review('IPAddressPool', null, selecting), [takes(BOTH)])
  })

  test(`admission/change: an ${kind} that follows a renamed pool silences nothing`, () => {
    const IPAddressPool = [...CLUSTER.IPAddressPool, named('new', { addresses: ADDRESSES })]
    const existing = { ...objects({ ipAddressPools: ['p'] }), IPAddressPool }
    assert.deepEqual(review(kind, named('ad', { ipAddressPools: ['new'] }), existing), [])
  })

  test(`admission/change: an ${kind} of only excluded nodes counts, one of no node does not`, () => {
    assert.deepEqual(review(kind, null, objects(inRack('control'))), [leaves(BOTH)])
    assert.deepEqual(review(kind, null, objects(inRack('c'))), [])
  })
}

for (const [what, object, expected] of [
  ['its deletion', null, [leaves(BOTH)]],
  ['a selector of no node', peer(inRack('c')), [leaves(BOTH)]],
  ['one family', peer({ dualStackAddressFamily: false }), [leaves('1 Service: a/web (fd00::1)')]],
  ['another AS number', peer({ peerASN: 3 }), []],
] as const) {
  test(`admission/change: names the Services that a BGPPeer silences by ${what}`, () => {
    const objects = { BGPPeer: [peer()], BGPAdvertisement: [named('ad', {})] }
    assert.deepEqual(review('BGPPeer', object, objects), expected)
  })
}

test('admission/change: names no Service that the other protocol announces', () => {
  const L2Advertisement = [named('ad', {})]
  const BGPAdvertisement = [named('ad', { serviceSelectors: [{ matchLabels: { tier: 'web' } }] })]
  const objects = { L2Advertisement, BGPAdvertisement, BGPPeer: [peer()] }
  assert.deepEqual(review('L2Advertisement', null, objects), [leaves(DNS)])
  assert.deepEqual(review('BGPPeer', null, objects), [])
  assert.deepEqual(review('BGPPeer', null, { ...objects, L2Advertisement: [] }), [leaves(WEB)])
})

test('admission/change: names no Service to a client that does not know the UID, or is denied', () => {
  const request = { kind: 'IPAddressPool', name: 'p', namespace } as const
  for (const change of [
    { operation: 'DELETE', oldObject: pool({}, { uid: 'guess' }) },
    { operation: 'UPDATE', oldObject: pool(), object: edit({ addresses: ['banana'] }) },
  ] as const) {
    assert.deepEqual(admit({ ...request, ...change }, CLUSTER, namespace).warnings, [])
  }
})

test('admission/change: keeps no large Service, and none without an address', () => {
  const build = (labels: object, ingress: readonly object[]) => ({
    metadata: { namespace, name: 'a', labels, annotations: { [ALLOCATED_FROM_POOL]: 'p' } },
    status: { loadBalancer: { ingress } },
  })
  const labels = Object.fromEntries(Array.from({ length: 1000 }, (_, i) => [`label-${i}`, 'x']))
  assert.ok(toReviewedService(build({}, [{ ip: '10.0.0.1' }])))
  assert.equal(toReviewedService(build(labels, [{ ip: '10.0.0.1' }])), undefined)
  assert.equal(toReviewedService(build({}, [])), undefined)
})
