/** Routes of a host, from `/proc/net/route` or `/proc/net/ipv6_route`. Ignores lines of any other form. */
import { rangeContains } from './ip-range.ts'
import type { IpRange } from './ip-range.ts'
import { ADDRESS_BITS } from './ip.ts'
import type { Family, Ip } from './ip.ts'

export const ROUTE_FILES = { 4: '/proc/net/route', 6: '/proc/net/ipv6_route' } as const

export interface Route extends IpRange {
  readonly interface: string
  readonly metric: number
  /** Only of IPv4. */
  readonly hasGateway?: true
}

const LINES = {
  4: /^(?<name>\S+)\s+(?<network>[\dA-F]{8})\s+(?<gateway>\S+)(?:\s+\S+){3}\s+(?<metric>\d+)\s+(?<mask>[\dA-F]{8})\s/gm,
  6: /^(?<network>[\da-f]{32}) (?<mask>[0-7][\da-f]|80)(?: \S+){3} (?<metric>[\da-f]{8})(?: \S+){3} +(?<name>\S+)$/gm,
} as const

/** In the byte order of the host: all supported ones are little-endian. */
const toIpv4 = (hex: string): bigint => BigInt(`0x${hex.match(/../g)?.reverse().join('')}`)

/** Returns the routes that lead through an interface, in the order in which the kernel prefers them. */
export function parseRoutes(family: Family, table: string): Route[] {
  const allBits = (1n << BigInt(ADDRESS_BITS[family])) - 1n
  const routes = [...table.matchAll(LINES[family])].map(({ groups = {} }): Route => {
    const { name = '', network = '', metric = '', mask = '', gateway = '' } = groups
    const first = family === 4 ? toIpv4(network) : BigInt(`0x${network}`)
    const hosts = family === 4 ? allBits ^ toIpv4(mask) : allBits >> BigInt(`0x${mask}`)
    const cost = Number.parseInt(metric, family === 4 ? 10 : 16)
    const route = { family, first, last: first | hosts, interface: name, metric: cost }
    return /[^0]/.test(gateway) ? { ...route, hasGateway: true } : route
  })
  return routes
    .filter((it) => !['lo', '*'].includes(it.interface))
    .sort((a, b) => Number(a.last - a.first - (b.last - b.first)) || a.metric - b.metric)
}

/** Returns the interface through which a packet to the address leaves; undefined: there is no route. */
export const findInterfaceTo = (ip: Ip, routes: readonly Route[]): string | undefined =>
  routes.find((route) => rangeContains(route, ip))?.interface

/** Returns the interfaces of the default routes with the lowest metric. */
export function parseDefaultInterfaces(family: Family, table: string): string[] {
  const last = (1n << BigInt(ADDRESS_BITS[family])) - 1n
  const routes = parseRoutes(family, table).filter((it) => it.first === 0n && it.last === last)
  return [...new Set(routes.flatMap((it) => (it.metric === routes[0]?.metric ? it.interface : [])))]
}
