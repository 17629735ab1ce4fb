/** Faults that keep a Service from getting an address. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testExplain, web } from '../../../test/fakes/explain-cases.ts'
import { advertisement, healthy, pod, pool, service, state } from '../../../test/fakes/snapshot.ts'
import type { Obj } from '../../../test/fakes/snapshot.ts'
import { findProblems } from '../problems.ts'
import { explain } from './explain.ts'

const pending = (spec = {}, extra = {}) => service('web', spec, extra)
const other = (extra = {}) => service('other', {}, { ips: ['10.0.0.1'], ...extra })
const annotations = { 'bellwether.io/announce-classes': 'example.com/gateway' }
const GATEWAYS = { ...pool('first', ['10.0.0.1/32']), metadata: { name: 'first', annotations } }
const DELETING = {
  ...web(),
  metadata: {
    ...(web()['metadata'] as Obj),
    deletionTimestamp: '2026-01-02T03:00:00Z',
    finalizers: ['example.com/cleanup'],
  },
}
const OVERWRITTEN = {
  involvedObject: { kind: 'Service', namespace: 'default', name: 'web' },
  reason: 'StatusOverwritten',
  lastTimestamp: '2026-01-02T03:04:00Z',
}

testExplain([
  {
    name: 'no pool selects the namespace',
    parts: {
      services: [pending()],
      pools: [
        pool('first', ['10.0.0.1-10.0.0.9'], { serviceAllocation: { namespaces: ['prod'] } }),
      ],
    },
    check: 'pools',
    fix: 'IPAddressPool',
    advice:
      /^create an IPAddressPool for namespace default; only if .*, add default to spec\.serviceAllocation\.namespaces of IPAddressPool first$/,
  },
  {
    name: 'the only pool has autoAssign: false',
    parts: {
      services: [pending()],
      pools: [pool('first', ['10.0.0.1-10.0.0.9'], { autoAssign: false })],
    },
    check: 'pools',
    fix: 'Service/default/web',
    advice: /^annotate Service default\/web with metallb\.io\/address-pool: first, or set /,
  },
  {
    name: 'the requested pool does not exist',
    parts: { services: [pending({}, { annotations: { 'metallb.io/address-pool': 'frist' } })] },
    check: 'pools',
    fix: 'Service/default/web',
    advice: /^change .* to an existing pool, or create IPAddressPool "frist" in the namespace /,
  },
  {
    name: 'a misspelled annotation, although the Service has an address',
    parts: { services: [web({}, { annotations: { 'metallb.io/loadbalancerips': '10.0.0.9' } })] },
    check: 'annotations',
    status: 'warning',
    fix: 'Service/default/web',
    advice:
      /^rename the annotation metallb\.io\/loadbalancerips .* to metallb\.io\/loadBalancerIPs,/,
  },
  {
    name: 'a misspelled annotation led to a pool without an advertisement',
    parts: {
      services: [web({}, { annotations: { 'address-pool': 'second' } })],
      pools: [pool('first', ['10.0.0.1-10.0.0.9']), pool('second', ['10.1.0.1/32'])],
      l2Advertisements: [advertisement('ad', { ipAddressPools: ['second'] })],
      l2Statuses: [],
    },
    check: 'annotations',
    fix: 'Service/default/web',
    advice: /^rename the annotation address-pool .* to metallb\.io\/address-pool,/,
  },
  {
    name: 'there is no pool',
    parts: { services: [pending()], pools: [] },
    check: 'pools',
    fix: 'IPAddressPool',
    advice: /^create an IPAddressPool/,
  },
  {
    name: 'the pool is full',
    parts: { services: [pending(), other()], pools: [pool('first', ['10.0.0.1/32'])] },
    check: 'address',
    fix: 'IPAddressPool/first',
    advice: /^add addresses to spec\.addresses of IPAddressPool first, or delete unused Services$/,
  },
  {
    name: 'the pool has no address of the family',
    parts: { services: [pending()], pools: [pool('first', ['fd00::/120'])] },
    check: 'address',
    fix: 'IPAddressPool/first',
    advice: /^add IPv4 addresses to spec\.addresses of IPAddressPool first$/,
  },
  {
    name: 'another Service has the requested address',
    parts: { services: [pending({ loadBalancerIP: '10.0.0.1' }), other()] },
    check: 'address',
    fix: 'Service/default/web',
    advice: /^request another address than 10\.0\.0\.1 .* another one for Service default\/other$/,
  },
  {
    name: 'another Service has the requested address, with other ports',
    parts: {
      services: [
        pending({ loadBalancerIP: '10.0.0.1', ports: [{ protocol: 'TCP', port: 8080 }] }),
        other(),
      ],
    },
    check: 'address',
    fix: 'Service/default/web',
    advice:
      /^give Services default\/web and default\/other the same value of .* to share 10\.0\.0\.1;/,
  },
  {
    name: 'the requested address is in no pool',
    parts: { services: [pending({ loadBalancerIP: '192.0.2.1' })] },
    check: 'pools',
    fix: 'Service/default/web',
    advice: /^request an address of an IPAddressPool .* or add 192\.0\.2\.1 to a pool$/,
  },
  {
    name: 'the requested address is invalid',
    parts: { services: [pending({ loadBalancerIP: '10.0.0.256' })] },
    check: 'pools',
    fix: 'Service/default/web',
    advice: /^correct the requested address of Service default\/web: metallb/,
  },
  {
    name: 'the sharing keys are different',
    parts: {
      services: [
        pending(
          { loadBalancerIP: '10.0.0.1' },
          { annotations: { 'metallb.io/allow-shared-ip': 'a' } },
        ),
        other({ annotations: { 'metallb.io/allow-shared-ip': 'b' } }),
      ],
    },
    check: 'sharing',
    fix: 'Service/default/web',
    advice:
      /^give Services default\/web and default\/other the same value of .* and different ports /,
  },
  {
    name: 'the Service has another class',
    parts: { services: [pending({ loadBalancerClass: 'example.com/other' })] },
    check: 'class',
    fix: 'Service/default/web',
    advice: /^recreate Service default\/web without it: spec\.loadBalancerClass is immutable$/,
  },
  {
    name: 'the Service has no class, but --lb-class is set',
    parts: {
      services: [pending()],
      pods: [pod('controller', 'w1', true, ['--lb-class=metallb.io/metallb'])],
    },
    check: 'class',
    fix: 'Service/default/web',
    advice: /^recreate .* with spec\.loadBalancerClass: metallb\.io\/metallb/,
  },
  {
    name: 'another load balancer serves the class of the Service',
    parts: { services: [web({ loadBalancerClass: 'example.com/other' })] },
    check: 'class',
    fix: 'Service/default/web',
    advice: /^see the load balancer that assigned 10\.0\.0\.1 to Service default\/web$/,
  },
  {
    name: 'another controller assigned an address on which one of our Services has the same port',
    parts: {
      services: [web({ loadBalancerClass: 'example.com/gateway' }), other()],
      pools: [GATEWAYS],
    },
    check: 'class',
    fix: 'Service/default/web',
    advice:
      /^let the load balancer that assigned 10\.0\.0\.1 to Service default\/web assign another/,
    reason: 'portTaken',
  },
  {
    name: 'no endpoint is ready for an address that another controller assigned',
    parts: {
      services: [web({ loadBalancerClass: 'example.com/gateway' })],
      pools: [GATEWAYS],
      endpointSlices: [],
    },
    check: 'endpoints',
    fix: 'Service/default/web',
    advice: /^start pods with the labels app=web/,
  },
  {
    name: 'no node announces an external IP',
    parts: { services: [web({ externalIPs: ['10.0.0.2'] })] },
    check: 'externalIPs',
    status: 'warning',
    fix: 'Service/default/web',
    advice: /^request 10\.0\.0\.2 for Service default\/web with the annotation metallb\.io/,
  },
  {
    name: 'the Service is not a LoadBalancer',
    parts: { services: [pending({ type: 'ClusterIP' })] },
    check: 'type',
    fix: 'Service/default/web',
    advice: /^set spec\.type of Service default\/web to LoadBalancer$/,
  },
  {
    name: 'there is no such Service',
    parts: { services: [] },
    check: 'service',
    fix: 'Service/default/web',
    advice: /kubectl get services -A/,
  },
  {
    name: 'the pools overlap, and the Service has no address',
    parts: {
      services: [pending()],
      pools: [pool('first', ['10.0.0.1-10.0.0.9']), pool('second', ['10.0.0.5/32'])],
    },
    check: 'configuration',
    fix: 'IPAddressPool/second',
    advice: /^correct IPAddressPool\/second spec\.addresses: CIDR .* overlaps/,
  },
  {
    name: 'a ConfigurationState is invalid, and the Service has no address',
    parts: {
      services: [pending()],
      configurationStates: [state('controller', 'IPAddressPool/x spec.addresses: expected …')],
    },
    check: 'configuration',
    fix: 'IPAddressPool/x',
    advice: /^correct IPAddressPool\/x spec\.addresses/,
  },
  {
    name: 'a ConfigurationState is invalid, but the Service works',
    parts: { configurationStates: [state('speaker-w1', 'BGPPeer/x: wrong')] },
    check: 'configuration',
    status: 'warning',
    fix: 'BGPPeer/x',
    advice: /^correct BGPPeer\/x: wrong/,
  },
  {
    name: 'the controller does not run',
    parts: { services: [pending()], pods: [pod('controller', 'w1', false)] },
    check: 'controller',
    fix: 'Deployment/metallb-system/controller',
    advice: /^find out why the controller is not ready: kubectl -n metallb-system describe pod /,
  },
  {
    name: 'the controller has not assigned an address yet',
    parts: { services: [pending()] },
    check: 'address',
    fix: 'Service/default/web',
    advice: /^wait a moment; if nothing changes, see kubectl -n metallb-system logs /,
  },
  {
    name: 'another program clears the status',
    parts: { services: [pending()], events: [OVERWRITTEN] },
    check: 'address',
    fix: 'Service/default/web',
    advice: /^stop the other program, or separate/,
  },
  {
    name: 'the Service is being deleted, and still announced',
    parts: { services: [DELETING] },
    check: 'deletion',
    status: 'warning',
    fix: 'Service/default/web',
    advice: /^remove the finalizer example\.com\/cleanup of Service default\/web, /,
  },
  {
    name: 'the Service is being deleted, and its pods are gone',
    parts: { services: [DELETING], endpointSlices: [], l2Statuses: [] },
    check: 'deletion',
    fix: 'Service/default/web',
    advice: /kubectl -n default edit service web$/,
  },
  {
    name: 'the address is in no pool any more',
    parts: { pools: [pool('first', ['10.1.0.0/24'])] },
    check: 'address',
    fix: 'Service/default/web',
    advice: /^add 10\.0\.0\.1 to spec\.addresses of an IPAddressPool/,
    reason: 'noPool',
  },
  {
    name: 'the pool does not allow the Service any more',
    parts: {
      services: [web()],
      pools: [
        pool('first', ['10.0.0.1-10.0.0.9'], { serviceAllocation: { namespaces: ['prod'] } }),
      ],
    },
    check: 'pools',
    fix: 'IPAddressPool/first',
    advice:
      /^correct .* by mistake: add default to spec\.serviceAllocation\.namespaces of IPAddressPool first;/,
  },
])

test('explain: a pool that is taken out of use is no problem for the Services that have its addresses', () => {
  const pools = [pool('first', ['10.0.0.1-10.0.0.9'], { autoAssign: false })]
  const { status, checks } = explain(healthy({ pools }), 'default/web')
  assert.equal(status, 'ok')
  const text = 'no pool is allowed for this Service, but it keeps its address'
  assert.equal(checks.find(({ name }) => name === 'pools')?.text, text)
  assert.deepEqual(findProblems(healthy({ pools })), [])
})

test('explain: names the clients that may connect', () => {
  const services = [web({ loadBalancerSourceRanges: ['10.0.0.0/8'] })]
  const { advice, checks } = explain(healthy({ services }), 'default/web')
  const text = 'only 10.0.0.0/8 (loadBalancerSourceRanges)'
  assert.equal(checks.find(({ name }) => name === 'clients')?.text, text)
  assert.equal(advice, `nothing to fix; clients can connect from ${text}`)
})

/** As `kubectl get --show-managed-fields` prints them. */
const managedFields = ['bellwether-controller', 'cloud-controller-manager'].map((manager, i) => ({
  manager,
  operation: 'Update',
  subresource: 'status',
  time: `2026-01-02T03:04:0${i}Z`,
  fieldsV1: { 'f:status': { 'f:loadBalancer': { 'f:ingress': {} } } },
}))

for (const [what, ip, events] of [
  ['address of a node', '172.18.0.2', []],
  ['address that changes all the time', '10.0.0.1', [OVERWRITTEN]],
] as const) {
  test(`explain: names the other load balancer of an ${what}`, () => {
    const object = service('web', {}, { ips: [ip] })
    const metadata = { ...(object['metadata'] as object), managedFields }
    const snapshot = healthy({ services: [{ ...object, metadata }], events })
    const { checks, advice } = explain(snapshot, 'default/web')
    const text = `${ip}: another load balancer (cloud-controller-manager) writes the status, too`
    assert.equal(checks.find(({ name }) => name === 'address')?.text, text)
    assert.match(advice, /^stop the other program, or separate/)
  })
}

for (const [what, controller] of [
  ['flag', pod('controller', 'w1', true, ['--openelb'])],
  [
    'variable',
    {
      ...pod('controller', 'w1'),
      spec: { containers: [{ env: [{ name: 'BELLWETHER_OPENELB', value: 'true' }] }] },
    },
  ],
] as const) {
  test(`explain: a Service of OpenELB, served because of the ${what}`, () => {
    const annotations = {
      'lb.kubesphere.io/v1alpha1': 'openelb',
      'eip.openelb.kubesphere.io/v1alpha2': 'office',
      'metallb.io/ip-allocated-from-pool': 'first',
    }
    const pools = [pool('first', ['10.0.0.1-10.0.0.9'], { autoAssign: false })]
    const parts = { services: [pending({}, { annotations })], pools }
    const statusOf = (pods: readonly Obj[]) =>
      explain(healthy({ ...parts, pods }), 'default/web').checks.find(
        ({ name }) => name === 'pools',
      )?.status
    const speakers = ['w1', 'w2', 'w3'].map((name) => pod('speaker', name))
    assert.equal(statusOf([controller, ...speakers]), 'ok')
    assert.equal(statusOf([pod('controller', 'w1'), ...speakers]), 'error')
  })
}

const LOCAL = { externalTrafficPolicy: 'Local' }
const OTHER_PORT = { ports: [{ protocol: 'TCP', port: 81 }] }
for (const [what, own, others, key, status] of [
  ['another key', {}, OTHER_PORT, 'b', 'warning'],
  ['policy Local on the other Service', {}, { ...OTHER_PORT, ...LOCAL }, 'a', 'warning'],
  ['policy Local on this Service', LOCAL, OTHER_PORT, 'a', 'error'],
  ['the same port', {}, {}, 'a', 'error'],
] as const) {
  test(`explain: ${status} for an address that is shared despite ${what}`, () => {
    const shared = (key: string) => ({
      ips: ['10.0.0.1'],
      annotations: { 'metallb.io/allow-shared-ip': key },
    })
    const services = [service('web', own, shared('a')), service('other', others, shared(key))]
    const { checks } = explain(healthy({ services }), 'default/web')
    assert.equal(checks.find(({ name }) => name === 'sharing')?.status, status)
  })
}

test('explain: a Service with both families that may no longer share an address gets the conflict as the reason', () => {
  const both = {
    clusterIPs: ['10.96.0.7', 'fd00:96::7'],
    ipFamilies: ['IPv4', 'IPv6'],
    ipFamilyPolicy: 'RequireDualStack',
  }
  const shared = { annotations: { 'metallb.io/allow-shared-ip': 'k' }, ips: ['10.0.0.1'] }
  const snapshot = healthy({
    pools: [pool('first', ['10.0.0.1/32', 'fd00::1/128'])],
    services: [
      service('other', { ports: [{ protocol: 'TCP', port: 443 }] }, shared),
      service('web', both, { ips: ['10.0.0.1', 'fd00::1'] }),
    ],
  })
  const check = explain(snapshot, 'default/web').checks.find(({ name }) => name === 'address')
  assert.match(check?.text ?? '', /is not allowed any more: .* is in use by default\/other/)
})
