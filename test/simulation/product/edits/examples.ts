/**
 * The objects of a small cluster in which nearly each field has an effect. Edits go to the first object of each kind, unless
 * values.ts names another. The selector `tier: b` of an edit matches only others. The Services have their addresses already, so none is new.
 */
import * as keys from '../../../../src/core/config/annotations.ts'
import type { NewObject, Resource } from '../../../../src/ports/cluster.ts'
import * as kinds from '../../../../src/ports/resources.ts'
import { NAMESPACE, familyOf, podAddress } from '../world/objects.ts'

export interface Example {
  readonly resource: Resource
  readonly object: NewObject
}

export const NODES = ['w1', 'w2']
export const OTHER_CLASS = 'example.com/gateway'

const A = { labels: { tier: 'a' } }
const B = { labels: { tier: 'b' } }

/** Selects all objects without this label. */
const without = (key: string) => [{ matchExpressions: [{ key, operator: 'DoesNotExist' }] }]

const config = (resource: Resource, name: string, spec: object, metadata = {}): Example => ({
  resource,
  object: { metadata: { namespace: NAMESPACE, name, ...metadata }, spec },
})

const node = (name: string, i: number): Example => ({
  resource: kinds.NODES,
  object: {
    metadata: { name, ...(i === 0 ? A : B) },
    spec: { podCIDRs: [`10.244.${i + 1}.0/24`] },
    status: {
      addresses: ['10.0.0.', 'fd00::'].map((it) => ({ type: 'InternalIP', address: it + (i + 1) })),
      conditions: [{ type: 'Ready', status: 'True' }],
    },
  },
})

interface ServiceOptions {
  readonly namespace?: string
  readonly labels?: Readonly<Record<string, string>>
  readonly annotations?: Readonly<Record<string, string>>
  readonly spec?: object
  readonly pods?: readonly string[]
}

let serviceCount = 0

/** Returns the Service and its EndpointSlices. Without `ips`, it waits for an IPv4 address. */
export function service(
  name: string,
  ips: readonly string[],
  options: ServiceOptions = {},
): Example[] {
  const { namespace = 'red', annotations, spec, pods = NODES } = options
  const id = ++serviceCount
  const families = ips.length > 0 ? [...new Set(ips.map(familyOf))] : [4 as const]
  const object = {
    metadata: {
      namespace,
      name,
      labels: options.labels ?? (id === 1 ? A : B).labels,
      annotations: { ...annotations },
      creationTimestamp: `2025-01-${10 + id}T00:00:00Z`,
    },
    spec: {
      type: 'LoadBalancer',
      selector: { app: name },
      ports: [
        { name: 'http', protocol: 'TCP', port: 80 },
        { name: 'dns', protocol: 'UDP', port: 5300 + id },
      ],
      clusterIPs: families.map((it) => (it === 4 ? `10.96.0.${id}` : `fd96::${id}`)),
      ipFamilies: families.map((it) => `IPv${it}`),
      ipFamilyPolicy: families.length > 1 ? 'RequireDualStack' : 'SingleStack',
      ...spec,
    },
    status: { loadBalancer: { ingress: ips.map((ip) => ({ ip })) } },
  }
  const labels = {
    'kubernetes.io/service-name': name,
    'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io',
  }
  const slices = families.map((family) => ({
    metadata: { namespace, name: `${name}-${family}`, labels },
    addressType: `IPv${family}`,
    ports: [{ name: 'http', protocol: 'TCP', port: 8080 }],
    endpoints: pods.map((nodeName) => ({
      addresses: [podAddress(id, nodeName, family)],
      nodeName,
      conditions: { ready: true },
    })),
  }))
  return [
    { resource: kinds.SERVICES, object },
    ...slices.map((it) => ({ resource: kinds.ENDPOINT_SLICES, object: it })),
  ]
}

const IN_MAIN = { [keys.ADDRESS_POOL]: 'main' }
const SHARED = { ...IN_MAIN, [keys.ALLOW_SHARED_IP]: 'key' }
const ports = (port: number) => ({ ports: [{ name: 'http', protocol: 'TCP', port }] })

/** With it, a Service that names no pool finds another address. */
export const SPARE_POOL = config(kinds.IP_ADDRESS_POOLS, 'spare', {
  addresses: ['10.0.0.128/28', 'fd00::400/124'],
})

export const CLUSTER: readonly Example[] = [
  { resource: kinds.NAMESPACES, object: { metadata: { name: 'red', ...A } } },
  { resource: kinds.NAMESPACES, object: { metadata: { name: 'blue', ...B } } },
  ...NODES.map(node),
]

export const EXAMPLES: readonly Example[] = [
  ...CLUSTER,
  config(
    kinds.IP_ADDRESS_POOLS,
    'main',
    {
      addresses: ['10.0.0.32/28', '10.0.0.255/32', 'fd00::100/124'],
      autoAssign: false,
      serviceAllocation: {
        namespaceSelectors: without('no-address'),
        serviceSelectors: without('no-address'),
      },
    },
    { ...A, annotations: { 'bellwether.io/max-address-count': '2' } },
  ),
  config(
    kinds.IP_ADDRESS_POOLS,
    'other',
    { addresses: ['10.0.0.64/28', 'fd00::300/124'], autoAssign: false },
    { ...B, annotations: { 'bellwether.io/announce-classes': OTHER_CLASS } },
  ),
  config(kinds.IP_ADDRESS_POOLS, 'suffix', { addresses: ['::10:0/124'], autoAssign: false }),
  config(kinds.L2_ADVERTISEMENTS, 'main', {
    ipAddressPoolSelectors: [{ ...without('no-layer2')[0], matchLabels: A.labels }],
    nodeSelectors: without('no-layer2'),
    preferredNodeSelectors: [{ weight: 1, preference: without('not-preferred')[0] }],
  }),
  config(kinds.L2_ADVERTISEMENTS, 'other', { ipAddressPools: ['other'] }),
  config(kinds.BGP_ADVERTISEMENTS, 'main', {
    ipAddressPoolSelectors: [{ ...without('no-bgp')[0], matchLabels: A.labels }],
    nodeSelectors: without('no-bgp'),
    serviceSelectors: without('no-bgp'),
    communities: ['alias'],
  }),
  config(kinds.BGP_ADVERTISEMENTS, 'other', { ipAddressPools: ['other'] }),
  config(kinds.BGP_PEERS, 'external', {
    myASN: 64_500,
    peerASN: 64_510,
    peerAddress: '10.0.0.254',
    nodeSelectors: without('no-session'),
    dualStackAddressFamily: true,
  }),
  config(kinds.BGP_PEERS, 'internal', {
    myASN: 64_500,
    dynamicASN: 'internal',
    peerAddress: '10.0.0.253',
    bfdProfile: 'main',
  }),
  config(kinds.BFD_PROFILES, 'main', {}),
  config(kinds.COMMUNITIES, 'main', {
    communities: [{ name: 'alias', value: '64500:1' }],
  }),
  config(kinds.COMMUNITIES, 'unused', { communities: [{ name: 'unused', value: '64500:9' }] }),
  {
    resource: kinds.SECRETS,
    object: {
      metadata: { namespace: NAMESPACE, name: 'password' },
      type: 'kubernetes.io/basic-auth',
      data: { password: btoa('secret') },
    },
  },

  ...service('web', ['10.0.0.32', 'fd00::100'], {
    annotations: IN_MAIN,
    spec: { externalTrafficPolicy: 'Local' },
  }),
  // Egress needs an address without BGP.
  ...service('sender', ['10.0.0.35'], {
    labels: { 'no-bgp': '' },
    annotations: { ...IN_MAIN, [keys.EGRESS]: 'true' },
    spec: { externalTrafficPolicy: 'Local' },
    pods: ['w1'],
  }),
  ...service('pair', ['10.0.0.36', '10.0.0.37'], {
    annotations: { ...IN_MAIN, [keys.ADDRESS_COUNT]: '2' },
  }),
  ...service('spread', ['10.0.0.33'], { annotations: { ...IN_MAIN, [keys.ALL_NODES]: 'true' } }),
  ...service('shared', ['10.0.0.34'], { annotations: SHARED }),
  ...service('neighbor', ['10.0.0.34'], {
    namespace: 'blue',
    annotations: SHARED,
    spec: ports(81),
  }),
  // Waits for a port of `shared`.
  ...service('blocked', [], { annotations: SHARED, spec: { loadBalancerIP: '10.0.0.34' } }),
  ...service('waiting', []),
  ...service('last', ['10.0.0.255'], { annotations: IN_MAIN, pods: ['w2'] }),
  // It has no home node, so with a second candidate its owner would depend on the order of the starts.
  ...service('gateway', ['10.0.0.70'], {
    spec: { loadBalancerClass: OTHER_CLASS, externalTrafficPolicy: 'Local' },
    pods: ['w2'],
  }),
  ...service('elsewhere', ['10.0.0.64', 'fd00::300'], { namespace: 'blue' }),
]
