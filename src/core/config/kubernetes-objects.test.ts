/** Services, Nodes and EndpointSlices, their annotations and label selectors. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { formatIp } from '../net/ip.ts'
import { findDeprecatedAnnotations } from '../ipam/messages/service-warnings.ts'
import { ADDRESS_POOL, readAnnotation } from './annotations.ts'
import { parseEndpointSlice } from './endpoint-slice.ts'
import { parseNode, parsePod, parseService } from './kubernetes-objects.ts'
import { selectorMatches } from './label-selector.ts'

const metadata = { namespace: 'default', name: 'nginx', uid: 'u' }

test('config/service: parses the fields that allocation and election need', () => {
  const service = parseService({
    metadata,
    spec: {
      type: 'LoadBalancer',
      loadBalancerIP: '172.18.0.20',
      clusterIPs: ['10.96.0.7', 'fd00:96::7'],
      ipFamilies: ['IPv4', 'IPv6'],
      ipFamilyPolicy: 'PreferDualStack',
      ports: [{ port: 80, nodePort: 30000 }],
      loadBalancerSourceRanges: ['192.0.2.0/24'],
      selector: { app: 'nginx' },
    },
    status: { loadBalancer: { ingress: [{ ip: '172.18.0.20' }, { hostname: 'x.example' }] } },
  })
  assert.ok(service)
  assert.equal(service.key, 'default/nginx')
  assert.deepEqual(
    service.clusterIPs.map(({ family }) => family),
    [4, 6],
  )
  assert.deepEqual(service.ipFamilies, [4, 6])
  assert.deepEqual(service.ports, [{ protocol: 'TCP', port: 80 }])
  assert.deepEqual(service.ingress, ['172.18.0.20', 'x.example'])
  assert.equal(service.externalTrafficPolicy, 'Cluster')
  assert.deepEqual(service.sourceRanges, ['192.0.2.0/24'])
})

test('config/service: drops the annotations of other programs', () => {
  const relevant = {
    'metallb.io/address-pool': 'a',
    'metallb.universe.tf/address-pool': 'a',
    'bellwether.io/previous-addresses': 'a',
    'eip.openelb.kubesphere.io/v1alpha2': 'a',
  }
  const others = { 'kubectl.kubernetes.io/last-applied-configuration': '{}', note: 'a' }
  const annotations = { ...relevant, ...others }
  const service = parseService({ metadata: { ...metadata, annotations } })
  assert.deepEqual(service?.annotations, relevant)
})

test('config/service: treats a cluster IP "None" and an empty loadBalancerIP as unset', () => {
  assert.deepEqual(parseService({ metadata, spec: { clusterIP: 'None' } })?.clusterIPs, [])
  assert.deepEqual(parseService({ metadata })?.ingress, [])
  const empty = parseService({ metadata, spec: { loadBalancerIP: '' } })
  assert.equal(empty?.loadBalancerIP, undefined)
})

test('config/service: unknown values of a newer API have the meaning of absent ones', () => {
  const clusterIPs = ['10.96.0.7']
  const unknown = { ipFamilies: ['IPv8'], ipFamilyPolicy: 'x', externalTrafficPolicy: 'x' }
  const service = parseService({ metadata, spec: { clusterIPs, ...unknown } })
  assert.ok(service)
  assert.deepEqual(service, parseService({ metadata, spec: { clusterIPs } }))
})

for (const [conditions, ...expected] of [
  [{}, 'ready', 'serving'],
  [{ ready: true }, 'ready', 'serving'],
  [{ ready: null }, 'ready', 'serving'],
  [{ ready: false }],
  [{ ready: false, serving: false, terminating: true }, 'terminating'],
  [{ ready: false, serving: true, terminating: true }, 'serving', 'terminating'],
  // Of other controllers than that of Kubernetes.
  [{ ready: false, terminating: true }, 'serving', 'terminating'],
  [{ ready: false, serving: true }],
  [{ ready: true, serving: false, terminating: true }, 'ready', 'serving', 'terminating'],
] as const) {
  test(`config/endpoint-slice: ${JSON.stringify(conditions)} means [${expected.join(', ')}]`, () => {
    const slice = parseEndpointSlice({
      metadata: { namespace: 'default', labels: { 'kubernetes.io/service-name': 'nginx' } },
      addressType: 'IPv6',
      endpoints: [{ nodeName: 'w1', conditions }],
    })
    const states = new Set<string>(expected)
    const endpoint = {
      nodeName: 'w1',
      family: 6,
      isUnmanaged: true,
      ready: states.has('ready'),
      serving: states.has('serving'),
      terminating: states.has('terminating'),
    }
    assert.deepEqual(slice, { service: 'default/nginx', endpoints: [endpoint] })
  })
}

test('config/endpoint-slice: ignores a slice without a Service or with host names, accepts one without endpoints', () => {
  const addressType = 'IPv4'
  const labels = { 'kubernetes.io/service-name': 'x' }
  const parse = (object: object) => parseEndpointSlice({ endpoints: null, ...object })
  assert.equal(parse({ metadata: { namespace: 'd', labels: {} }, addressType }), undefined)
  assert.equal(parse({ metadata: { namespace: 'd', labels }, addressType: 'FQDN' }), undefined)
  assert.deepEqual(parse({ metadata: { namespace: 'd', labels }, addressType })?.endpoints, [])
})

test('config/endpoint-slice: every field of the reference to a pod is optional', () => {
  const slice = parseEndpointSlice({
    metadata: { namespace: 'default', labels: { 'kubernetes.io/service-name': 'x' } },
    addressType: 'IPv4',
    endpoints: [{ addresses: ['10.0.0.1'], targetRef: { name: 'vm' } }],
  })
  assert.equal(slice?.endpoints.length, 1)
})

test('config/endpoint-slice: pods without the ports of the Service do not serve it', () => {
  const isServing = (ports: unknown) =>
    parseEndpointSlice({
      metadata: { namespace: 'default', labels: { 'kubernetes.io/service-name': 'x' } },
      addressType: 'IPv4',
      ports,
      endpoints: [{ addresses: ['10.0.0.1'], conditions: { ready: true, serving: true } }],
    })?.endpoints[0]?.serving
  assert.deepEqual([null, [], [{ name: 'http', port: 80 }]].map(isServing), [false, false, true])
})

test('config/node: cluster autoscalers mark the nodes that they are about to remove', () => {
  const problemOf = (...keys: string[]) =>
    parseNode({ metadata: { name: 'w1' }, spec: { taints: keys.map((key) => ({ key })) } })?.problem
  assert.equal(problemOf('node.kubernetes.io/unschedulable'), undefined)
  assert.equal(problemOf('other', 'ToBeDeletedByClusterAutoscaler'), 'removal')
  assert.equal(problemOf('karpenter.sh/disrupted'), 'removal')
})

test('config/node: the network is unavailable only if the condition is True', () => {
  const node = (status: string) =>
    parseNode({
      metadata: { name: 'w1', labels: { zone: 'a' } },
      status: { conditions: [{ type: 'NetworkUnavailable', status }] },
    })
  const w1 = { name: 'w1', labels: { zone: 'a' }, addresses: [], networkUnavailable: true }
  assert.deepEqual(node('True'), w1)
  assert.equal(node('False')?.networkUnavailable, false)
  assert.equal(parseNode({ metadata: { name: 'w1' } })?.networkUnavailable, false)
})

test('config/node: has its IP addresses, but not its host names', () => {
  const addresses = [
    { type: 'InternalIP', address: '172.18.0.5' },
    { type: 'ExternalIP', address: 'fd00:18::5' },
    { type: 'Hostname', address: '10.0.0.1' },
  ]
  const node = parseNode({ metadata: { name: 'w1' }, status: { addresses } })
  assert.deepEqual(node?.addresses.map(formatIp), ['172.18.0.5', 'fd00:18::5'])
})

test('config/annotations: the current prefix has precedence, even with an empty value', () => {
  const old = { 'metallb.universe.tf/address-pool': 'old' }
  assert.equal(readAnnotation(old, ADDRESS_POOL), 'old')
  assert.equal(readAnnotation({ ...old, 'metallb.io/address-pool': '' }, ADDRESS_POOL), '')
  assert.equal(readAnnotation({}, ADDRESS_POOL), undefined)
  assert.deepEqual(findDeprecatedAnnotations(old), Object.keys(old))
})

for (const [selector, labels, expected] of [
  [{}, {}, true],
  [{ matchLabels: { a: '1' } }, { a: '1', b: '2' }, true],
  [{ matchLabels: { a: '1' } }, { a: '2' }, false],
  [{ matchExpressions: [{ key: 'a', operator: 'In', values: ['1', '2'] }] }, { a: '2' }, true],
  [{ matchExpressions: [{ key: 'a', operator: 'In', values: ['1'] }] }, {}, false],
  [{ matchExpressions: [{ key: 'a', operator: 'NotIn', values: ['1'] }] }, {}, true],
  [{ matchExpressions: [{ key: 'a', operator: 'NotIn', values: ['1'] }] }, { a: '1' }, false],
  // Invalid: Kubernetes would reject it.
  [{ matchExpressions: [{ key: 'a', operator: 'NotIn', values: [] }] }, {}, false],
  [{ matchExpressions: [{ key: 'a', operator: 'Exists' }] }, { a: '' }, true],
  [{ matchExpressions: [{ key: 'toString', operator: 'Exists' }] }, {}, false],
  [{ matchExpressions: [{ key: 'a', operator: 'DoesNotExist' }] }, { a: '' }, false],
  [
    { matchLabels: { a: '1' }, matchExpressions: [{ key: 'b', operator: 'Exists' }] },
    { a: '1' },
    false,
  ],
] as const) {
  test(`config/selector: ${JSON.stringify(selector)} ${expected ? 'matches' : 'does not match'} ${JSON.stringify(labels)}`, () => {
    assert.equal(selectorMatches(selector, labels), expected)
  })
}

test('config: the parsers never throw, whatever the input', async () => {
  await fc.assert(
    fc.property(fc.anything(), (object) => {
      parseService(object)
      parseNode(object)
      parseEndpointSlice(object)
    }),
  )
})

test('config/kubernetes-objects: a pod is pending until its first container runs', () => {
  const isPending = (phase: string, ...states: string[]) => {
    const containerStatuses = states.map((it) => ({ state: { [it]: {} } }))
    return parsePod({ metadata: { name: 'a' }, status: { phase, containerStatuses } })?.pending
  }
  assert.equal(isPending('Pending', 'waiting', 'waiting'), true)
  assert.equal(isPending('Pending', 'running', 'waiting'), undefined)
  assert.equal(isPending('Running', 'waiting'), undefined)
})
