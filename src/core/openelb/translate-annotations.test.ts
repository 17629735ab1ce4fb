/** Which address a Service with annotations of OpenELB gets. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createAllocator, preferDualStack, service } from '../../../test/fakes/services.ts'
import { EIP_LABEL, buildRuleLabels } from '../config/eip-labels.ts'
import type { Service } from '../config/model.ts'
import { translateOpenElbAnnotations } from './translate-annotations.ts'

const EIP = 'eip.openelb.kubesphere.io/v1alpha2'
const ADDRESS = 'eip.openelb.kubesphere.io/v1alpha1'
const PROTOCOL = 'protocol.openelb.kubesphere.io/v1alpha1'

/** `annotations`: in addition to the one that asks OpenELB for an address. */
const openElb = (name: string, annotations = {}, over: Partial<Service> = {}): Service =>
  translateOpenElbAnnotations(
    service(name, {
      ...over,
      annotations: { 'lb.kubesphere.io/v1alpha1': 'openelb', ...annotations },
    }),
  )

const eip = (protocol = 'layer2', disabled = false) => ({
  [EIP_LABEL]: 'x',
  ...buildRuleLabels({ protocol, disabled }),
})

/** Pools of: a default Eip, two bound to a namespace, plain ones, a disabled one; and a pool of a user. */
function createCluster() {
  const bound = (priority: number, namespace = 'default') => ({
    serviceAllocation: { priority, namespaces: [namespace] },
  })
  return createAllocator(
    {
      default: [['10.0.0.0/31']],
      second: [['10.0.1.0/31'], bound(2)],
      first: [['10.0.2.0/32'], bound(1)],
      other: [['10.0.3.0/31'], bound(1, 'other')],
      plain: [['10.0.4.0/31'], { autoAssign: false }],
      routed: [['10.0.5.0/31'], { autoAssign: false }],
      off: [['10.0.6.0/31'], { autoAssign: false }],
      user: [['10.0.7.0/31'], { autoAssign: false, ...bound(1, 'other') }],
    },
    {
      default: eip(),
      second: eip(),
      first: eip(),
      other: eip(),
      plain: eip(),
      routed: eip('bgp'),
      off: eip('layer2', true),
    },
  )
}

test('openelb: Eips of the namespace by priority, then the default Eip, then those of the protocol', () => {
  const { run } = createCluster()
  const addresses = Array.from({ length: 9 }, (_, index) =>
    run(openElb(`s${index}`, { [PROTOCOL]: 'layer2' })).ips.join(),
  )
  const expected = ['10.0.2.0', '10.0.1.0', '10.0.1.1', '10.0.0.0', '10.0.0.1']
  assert.deepEqual(addresses, [...expected, '10.0.4.0', '10.0.4.1', '', ''])
})

test('openelb: other pools come after all Eips, and a Service keeps an address of them', () => {
  const { run } = createAllocator(
    {
      a: [['10.0.0.0/30']],
      default: [['10.0.1.0/32']],
      plain: [['10.0.2.0/32'], { autoAssign: false }],
    },
    { default: eip(), plain: eip() },
  )
  const layer2 = { [PROTOCOL]: 'layer2' }
  for (const now of [0, 60_000]) {
    assert.deepEqual(run(openElb('old', layer2, { ingress: ['10.0.0.3'] }), {}, now).ips, [
      '10.0.0.3',
    ])
  }
  assert.deepEqual(run(service('of-metallb')).ips, ['10.0.0.0'])
  const addresses = ['x', 'y', 'z'].flatMap((name) => run(openElb(name, layer2)).ips)
  assert.deepEqual(addresses, ['10.0.1.0', '10.0.2.0', '10.0.0.1'])
})

test('openelb: a Service without protocol gets no address of an Eip that it does not name', () => {
  const { run } = createAllocator(
    { plain: [['10.0.4.0/31'], { autoAssign: false }] },
    { plain: eip() },
  )
  const { ips, events } = run(openElb('s'))
  assert.deepEqual(ips, [])
  assert.match(events[0]?.message ?? '', /pool "plain": only for Services that name this Eip/)
})

for (const [what, annotations, expected] of [
  ['a named Eip', { [EIP]: 'plain' }, '10.0.4.0'],
  ['a named Eip of another namespace', { [EIP]: 'other' }, '10.0.3.0'],
  ['a requested address', { [ADDRESS]: '10.0.5.1' }, '10.0.5.1'],
  ['a requested address of its Eip', { [ADDRESS]: '10.0.5.1', [EIP]: 'routed' }, '10.0.5.1'],
  ['no address of another Eip', { [ADDRESS]: '10.0.5.1', [EIP]: 'plain' }, ''],
  ['no address of a disabled Eip', { [EIP]: 'off' }, ''],
  ['no requested address of a disabled Eip', { [ADDRESS]: '10.0.6.1' }, ''],
  ['no address of an unknown Eip', { [EIP]: 'unknown' }, ''],
  ['no address of a user pool for another namespace', { [EIP]: 'user' }, ''],
  ['the pool of metallb.io', { [EIP]: 'plain', 'metallb.io/address-pool': 'routed' }, '10.0.5.0'],
  [
    'the address of metallb.io',
    { [ADDRESS]: '10.0.4.1', 'metallb.io/loadBalancerIPs': '10.0.4.0' },
    '10.0.4.0',
  ],
] as const) {
  test(`openelb: a Service gets ${what}`, () => {
    assert.equal(createCluster().run(openElb('s', annotations)).ips.join(), expected)
  })
}

test('openelb: a Service keeps an address that it could not get now', () => {
  for (const [ip, annotations] of [
    ['10.0.3.1', { [EIP]: 'other' }],
    ['10.0.6.1', { [EIP]: 'off' }],
    ['10.0.3.1', {}],
    ['10.0.4.1', { [EIP]: 'off' }],
    ['10.0.4.1', { [EIP]: 'unknown' }],
    // Releases of OpenELB differ in which request they prefer.
    ['10.0.4.1', { [ADDRESS]: '10.0.4.0' }],
  ] as const) {
    const { run } = createCluster()
    const over = { ingress: [ip], loadBalancerIP: ip }
    for (const now of [0, 60_000]) {
      assert.deepEqual(run(openElb('s', annotations, over), {}, now).ips, [ip])
    }
  }
})

test('openelb: a Service moves to another Eip when that has a free address', () => {
  const { run, allocator } = createCluster()
  run(openElb('a', { [EIP]: 'first' }))
  run(openElb('b', { [EIP]: 'plain' }))
  const waiting = run(openElb('b', { [EIP]: 'first' }))
  assert.deepEqual([waiting.ips, waiting.waiting], [['10.0.4.0'], true])
  assert.match(waiting.events[0]?.message ?? '', /it keeps 10\.0\.4\.0/)
  allocator.ledger.release('default/a')
  assert.deepEqual(run(openElb('b', { [EIP]: 'first' })).ips, ['10.0.2.0'])
})

const port = (number: number) => ({ ports: [{ protocol: 'TCP', port: number }] })

test('openelb: Services share an address without a key only if one requests it', () => {
  const { run } = createCluster()
  const requested = { [ADDRESS]: '10.0.4.0' }
  assert.deepEqual(run(openElb('a', { [EIP]: 'plain' }, port(80))).ips, ['10.0.4.0'])
  assert.deepEqual(run(openElb('b', { [EIP]: 'plain' }, port(81))).ips, ['10.0.4.1'])
  assert.deepEqual(run(openElb('c', requested, port(82))).ips, ['10.0.4.0'])
  const refused = run(openElb('d', requested, port(80)))
  assert.deepEqual(refused.ips, [])
  assert.match(refused.events[0]?.message ?? '', /in use by default\/a: port TCP\/80 is in use/)
  assert.deepEqual(run(service('plain', { loadBalancerIP: '10.0.4.0' })).ips, [])
})

test('openelb: Services keep an address that they share on the same port, with a warning', () => {
  const { run } = createCluster()
  const over = { ingress: ['10.0.4.0'] }
  run(openElb('a', {}, over))
  for (const now of [0, 60_000]) {
    const { ips, events } = run(openElb('b', {}, over), {}, now)
    assert.deepEqual(ips, ['10.0.4.0'])
    assert.ok(events.some(({ reason }) => reason === 'AddressShared'))
  }
})

test('openelb: an Eip is not the pool of a user with the same name', () => {
  const { run, allocator } = createAllocator(
    { office: [['10.0.0.0/31']], 'office-openelb': [['10.0.1.0/31'], { autoAssign: false }] },
    { 'office-openelb': eip() },
  )
  allocator.setAliases(new Map([['office', 'office-openelb']]))
  const pool = { 'metallb.io/address-pool': 'office' }
  assert.deepEqual(run(openElb('a', { [EIP]: 'office' }, { ingress: ['10.0.1.1'] })).ips, [
    '10.0.1.1',
  ])
  assert.deepEqual(run(openElb('b', { [EIP]: 'office' })).ips, ['10.0.1.0'])
  assert.deepEqual(run(openElb('c', { ...pool, [EIP]: 'office' })).ips, ['10.0.0.0'])
  assert.deepEqual(run(service('d', { annotations: pool })).ips, ['10.0.0.1'])
})

test('openelb: metallb.io/loadBalancerIPs moves a Service away from its address', () => {
  const { run } = createCluster()
  const annotations = { [ADDRESS]: '10.0.4.0', 'metallb.io/loadBalancerIPs': '10.0.4.1' }
  const over = { ingress: ['10.0.4.0'], loadBalancerIP: '10.0.4.0' }
  assert.deepEqual(run(openElb('s', annotations, over)).ips, ['10.0.4.1'])
})

test('openelb: warns of annotations that disagree or have no effect', () => {
  const mixed = { [EIP]: 'a', 'metallb.io/address-pool': 'b', [ADDRESS]: 'x' }
  const nodeProxy = { 'node-proxy.openelb.kubesphere.io/type': 'deployment' }
  const { openelb } = openElb('s', { ...mixed, ...nodeProxy })
  assert.deepEqual(
    openelb?.warnings.map(({ reason, message }) => `${reason}: ${message}`),
    [
      'NodeProxyUnsupported: node-proxy.openelb.kubesphere.io/type has no effect: the Service gets an address of a pool',
      `MixedAnnotations: metallb.io/address-pool "b" takes precedence over ${EIP} "a"`,
    ],
  )
  const { events } = createCluster().run(openElb('s', mixed))
  assert.equal(
    events.find(({ reason }) => reason === 'InvalidAnnotation')?.message,
    `${ADDRESS}: expected an IP address, got "x". The Service keeps its addresses`,
  )
})

test('openelb: other Services are unchanged', () => {
  for (const value of ['porter', '', 'other']) {
    const annotations = { 'lb.kubesphere.io/v1alpha1': value, [EIP]: 'plain' }
    const plain = service('s', { annotations })
    assert.equal(translateOpenElbAnnotations(plain), plain)
  }
})

test('openelb/annotations: a dual-stack Service of OpenELB gets the one address that it requests', () => {
  const { run } = createAllocator({ p: [['10.0.0.0/30', 'fd00::/126']] })
  const annotations = { 'lb.kubesphere.io/v1alpha1': 'openelb' }
  const request = { ...preferDualStack, annotations, loadBalancerIP: '10.0.0.2' }
  assert.deepEqual(run(translateOpenElbAnnotations(service('web', request))).ips, ['10.0.0.2'])
})

test('openelb/annotations: a misspelled "openelb" requests nothing, and takes no address away', () => {
  const { run } = createCluster()
  const wrong = { 'lb.kubesphere.io/v1alpha1': 'openlb' }
  assert.deepEqual(run(openElb('new', { ...wrong, [EIP]: 'plain' })).ips, ['10.0.2.0'])
  // Only Services of OpenELB share without a key, and have addresses of the Eip of another namespace.
  const ingress = ['10.0.3.0']
  const request = { [ADDRESS]: '10.0.3.0' }
  const own = { ports: [{ protocol: 'TCP', port: 81 }], loadBalancerIP: '10.0.0.1' }
  run(openElb('a', request))
  assert.deepEqual(run(openElb('b', request, own)).ips, ingress)
  const { ips, deadline } = run(openElb('b', { ...request, ...wrong }, { ...own, ingress }))
  assert.deepEqual([ips, deadline], [ingress, Infinity])
})
