/** The objects that users write, and the addresses of their pools. */
import {
  ADDRESS_COUNT,
  ADDRESS_POOL,
  ALLOW_SHARED_IP,
  ALL_NODES,
  EGRESS,
  LOAD_BALANCER_IPS,
  NODE_AFFINITY,
} from '../../src/core/config/annotations.ts'
import type { Family } from '../../src/core/net/ip.ts'
import type { Layout, ServiceOptions } from './steps.ts'

export const NAMESPACE = 'metallb-system'
export const USER_NAMESPACES = ['red', 'blue']

const numbered = (prefix: string, first: number, count: number): string[] =>
  Array.from({ length: count }, (_, i) => `${prefix}${first + i}`)

/** Few, so that pools run full. */
export const IPV4 = numbered('10.0.0.', 101, 9)
const IPV6 = numbered('fd00::', 101, 6)
const EXTRA = numbered('10.0.0.', 201, 2)
const LARGE = [...numbered('10.0.0.', 11, 64), ...numbered('fd00::', 1001, 64)]
export const ALL_ADDRESSES = [...IPV4, ...IPV6, ...EXTRA, ...LARGE]

/** Only for Services that request it. It has its own advertisement. */
export const EXTRA_POOL = 'extra'
/** Only for Services that request it. */
export const LARGE_POOL = 'large'

export const assignsAutomatically = (pool: string | undefined): boolean =>
  pool !== EXTRA_POOL && pool !== LARGE_POOL

/** Addresses by pool. */
export type Pools = Readonly<Record<string, readonly string[]>>

const LAYOUTS: Readonly<Record<Layout, Pools>> = {
  one: { main: [...IPV4, ...IPV6] },
  renamed: { other: [...IPV4, ...IPV6] },
  byFamily: { main: IPV4, six: IPV6 },
  // Neighbors are in different pools, and so are the addresses of one Service.
  split: {
    main: IPV4.filter((_, i) => i % 3 === 0),
    second: IPV4.filter((_, i) => i % 3 === 1),
    third: IPV4.filter((_, i) => i % 3 === 2),
    six: IPV6,
  },
  shrunk: { main: [...IPV4.slice(2), ...IPV6.slice(1)] },
}

export const poolsOf = (layout: Layout): Pools => ({
  ...LAYOUTS[layout],
  [EXTRA_POOL]: EXTRA,
  [LARGE_POOL]: LARGE,
})

export const familyOf = (ip: string): Family => (ip.includes(':') ? 6 : 4)

export function familiesOf({ families }: ServiceOptions): readonly Family[] {
  if (families === 'both') return [4, 6]
  return families === 'IPv6' ? [6] : [4]
}

export const podAddress = (id: number, node: string, family: Family): string =>
  family === 4 ? `10.244.${node.slice(1)}.${id}` : `fd44:${node.slice(1)}::${id}`

/** Returns a merge patch. `id`: number of the Service, which gives it its own port and clusterIPs. */
export function buildService(id: number, options: ServiceOptions) {
  const families = familiesOf(options)
  const annotations = {
    [ADDRESS_POOL]: options.pool,
    [LOAD_BALANCER_IPS]: options.ip,
    [ALLOW_SHARED_IP]: options.sharingKey,
    [ADDRESS_COUNT]: options.count,
    [ALL_NODES]: options.allNodes,
    [EGRESS]: options.egress,
    [NODE_AFFINITY]: options.affinity && 'service-endpoints',
  }
  const entries = Object.entries(annotations).map(([key, it]) => [key, it?.toString() ?? null])
  return {
    metadata: { annotations: Object.fromEntries(entries) as Record<string, string | null> },
    spec: {
      type: 'LoadBalancer',
      selector: { app: `app-${id}` },
      ports: [{ protocol: 'TCP', port: 8000 + id }],
      clusterIPs: families.map((it) => (it === 4 ? `10.96.0.${id}` : `fd96::${id}`)),
      ipFamilies: families.map((it) => `IPv${it}`),
      ipFamilyPolicy: families.length > 1 ? 'RequireDualStack' : 'SingleStack',
      externalTrafficPolicy: options.local ? 'Local' : 'Cluster',
    },
  }
}

export function buildSlice(id: number, service: string, pods: readonly string[], family: Family) {
  return {
    metadata: { labels: { 'kubernetes.io/service-name': service } },
    addressType: `IPv${family}`,
    endpoints: pods.map((nodeName) => ({
      addresses: [podAddress(id, nodeName, family)],
      nodeName,
      conditions: { ready: true },
    })),
  }
}
