/** The pools of the workload, and their addresses. */
import type { Announced, Layout, PoolRule, Prefix, Protocols } from './steps.ts'

const numbered = (prefix: string, first: number, count: number): string[] =>
  Array.from({ length: count }, (_, i) => `${prefix}${first + i}`)

/** Few, so that pools run full. */
export const IPV4 = numbered('10.0.0.', 101, 9)
const IPV6 = numbered('fd00::', 101, 6)
const MISTYPED = [...numbered('10.0.0.', 121, 9), ...numbered('fd00::', 121, 6)]
const EXTRA = numbered('10.0.0.', 201, 2)
export const EIP = numbered('10.0.0.', 211, 3)
/** One for each name of a Service. */
export const GATEWAYS = numbered('10.0.0.', 221, 6)
export const LARGE = [...numbered('10.0.0.', 31, 64), ...numbered('fd00::', 1001, 64)]

export const PREFIXES = [1, 2, 3] as const
/** Returns the beginning of the addresses in a prefix of the nodes. */
export const networkIn = (prefix: Prefix): string => `2001:db8:${prefix}::`
export const withoutPrefix = (ip: string): string => ip.replace(/^2001:db8:\d::/, '::')
/** Returns the address in each prefix that it can follow. */
export const inAllPrefixes = (ip: string): string[] =>
  withoutPrefix(ip) === ip
    ? [ip]
    : PREFIXES.map((it) => withoutPrefix(ip).replace('::', networkIn(it)))
const inPrefix = (prefix: Prefix): string[] => numbered(networkIn(prefix), 101, 6)

export const ALL_ADDRESSES = [IPV4, IPV6, MISTYPED, EXTRA, EIP, GATEWAYS, LARGE]
  .concat(PREFIXES.map(inPrefix))
  .flat()

/** It has its own advertisement. */
export const EXTRA_POOL = 'extra'
export const LARGE_POOL = 'large'
/** The controller creates it for the Eip with this name. */
export const EIP_POOL = 'eip'
/** For the Services of OTHER_CLASS. */
export const GATEWAY_POOL = 'gateway'
export const OTHER_CLASS = 'example.com/gateway'

/** Only for Services that request them. They are announced by layer 2. */
const ON_REQUEST = [EXTRA_POOL, LARGE_POOL, EIP_POOL, GATEWAY_POOL]

export const assignsAutomatically = (pool = ''): boolean => !ON_REQUEST.includes(pool)

export interface PoolSettings {
  readonly layout: Layout
  /** 0: the pools retain no addresses. */
  readonly retainMs: number
  readonly rule?: PoolRule
  readonly announced: Announced
  /** That of the nodes. */
  readonly prefix: Prefix
  readonly hasEip: boolean
  readonly hasLimits: boolean
}

/** Addresses by pool. */
export type Pools = Readonly<Record<string, readonly string[]>>

const LAYOUTS: Readonly<Record<Exclude<Layout, 'prefixed'>, Pools>> = {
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
  mistyped: { main: MISTYPED },
}

export const poolsOf = ({ layout, prefix, hasEip }: PoolSettings): Pools => ({
  ...(layout === 'prefixed' ? { main: IPV4, six: inPrefix(prefix) } : LAYOUTS[layout]),
  [EXTRA_POOL]: EXTRA,
  [LARGE_POOL]: LARGE,
  [GATEWAY_POOL]: GATEWAYS,
  ...(hasEip && { [EIP_POOL]: EIP }),
})

export function protocolsOf({ announced: { by, six } }: PoolSettings, pool = ''): Protocols {
  if (!assignsAutomatically(pool)) return 'layer2'
  return pool === 'six' ? (six ?? by) : by
}

export const RESERVED = '10.0.0.103'

export const RETAIN_MS = { true: 24 * 3_600_000, briefly: 100_000, false: 0 }

export const MAX_COUNT = 2

export const isLimited = ({ hasLimits }: PoolSettings, pool?: string): boolean =>
  hasLimits && assignsAutomatically(pool)

/** Returns a merge patch. The advertisements select pools by their labels. */
export function buildPool(settings: PoolSettings, name: string) {
  const protocols = protocolsOf(settings, name)
  const hasPrefix = settings.layout === 'prefixed' && name === 'six'
  const limit = (value: string) => (isLimited(settings, name) ? value : null)
  const ips = poolsOf(settings)[name] ?? []
  return {
    metadata: {
      labels: {
        group: name === EXTRA_POOL ? EXTRA_POOL : 'usual',
        layer2: `${protocols !== 'bgp'}`,
        bgp: `${protocols !== 'layer2'}`,
      },
      annotations: {
        'bellwether.io/retain-addresses':
          settings.retainMs > 0 ? `${settings.retainMs / 1000}s` : null,
        'bellwether.io/reserved-addresses':
          settings.rule === 'reserved' && ips.includes(RESERVED) ? RESERVED : null,
        'bellwether.io/share-within-namespace': settings.rule === 'sharing' ? 'true' : null,
        'bellwether.io/prefix-from': hasPrefix ? 'eth0' : null,
        'bellwether.io/announce-classes': name === GATEWAY_POOL ? OTHER_CLASS : null,
        'bellwether.io/max-address-count': limit(`${MAX_COUNT}`) ?? '16',
        'bellwether.io/allow-egress': limit('false'),
        'bellwether.io/allow-all-nodes': limit('false'),
      },
    },
    spec: {
      addresses: ips.map(withoutPrefix).map((ip) => `${ip}-${ip}`),
      autoAssign: assignsAutomatically(name),
      ...(settings.rule === 'namespace' &&
        name === EXTRA_POOL && { serviceAllocation: { namespaces: ['red'] } }),
    },
  }
}
