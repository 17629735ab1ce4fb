/** Routes of a host, from `/proc/net/route` or `/proc/net/ipv6_route`. Ignores lines of any other form. */
import { rangeContains } from './ip-range.ts'
import type { IpRange } from './ip-range.ts'
import { ADDRESS_BITS, isLinkLocal } from './ip.ts'
import type { Family, Ip } from './ip.ts'

export const ROUTE_FILES = { 4: '/proc/net/route', 6: '/proc/net/ipv6_route' } as const

export interface Route extends IpRange {
  readonly interface: string
  readonly metric: number
  readonly gateway?: Ip
}

const LINES = {
  4: /^(?<name>\S+)\s+(?<network>[\dA-F]{8})\s+(?<gateway>[\dA-F]{8})(?:\s+\S+){3}\s+(?<metric>\d+)\s+(?<mask>[\dA-F]{8})\s/gm,
  6: /^(?<network>[\da-f]{32}) (?<mask>[0-7][\da-f]|80)(?: \S+){2} (?<gateway>[\da-f]{32}) (?<metric>[\da-f]{8})(?: \S+){3} +(?<name>\S+)$/gm,
} as const

/** In the byte order of the host: all supported ones are little-endian. */
const toIpv4 = (hex: string): bigint => BigInt(`0x${hex.match(/../g)?.reverse().join('')}`)

/** Returns the routes that lead through an interface, in the order in which the kernel prefers them. */
export function parseRoutes(family: Family, table: string): Route[] {
  const allBits = (1n << BigInt(ADDRESS_BITS[family])) - 1n
  const toValue = (hex: string) => (family === 4 ? toIpv4(hex) : BigInt(`0x${hex}`))
  const routes = [...table.matchAll(LINES[family])].map(({ groups = {} }): Route => {
    const { name = '', network = '', metric = '', mask = '', gateway = '' } = groups
    const first = toValue(network)
    const hosts = family === 4 ? allBits ^ toIpv4(mask) : allBits >> BigInt(`0x${mask}`)
    const cost = Number.parseInt(metric, family === 4 ? 10 : 16)
    const route = { family, first, last: first | hosts, interface: name, metric: cost }
    return /[^0]/.test(gateway) ? { ...route, gateway: { family, value: toValue(gateway) } } : route
  })
  return routes
    .filter((it) => !['lo', '*'].includes(it.interface))
    .sort((a, b) => Number(a.last - a.first - (b.last - b.first)) || a.metric - b.metric)
}

/** Returns the interface through which a packet to the address leaves; undefined: there is no route. */
export const findInterfaceTo = (ip: Ip, routes: readonly Route[]): string | undefined =>
  routes.find((route) => rangeContains(route, ip))?.interface

const isDefault = ({ family, first, last }: Route): boolean =>
  last - first + 1n === 1n << BigInt(ADDRESS_BITS[family])

/** Takes the contents of both files. Leaves out link-local addresses, which no Service can have. */
export const parseDefaultGateways = (ipv4: string, ipv6: string): Ip[] =>
  [...parseRoutes(4, ipv4), ...parseRoutes(6, ipv6)]
    .filter(isDefault)
    .flatMap(({ gateway }) => (gateway && !isLinkLocal(gateway) ? gateway : []))

/** Returns the interfaces of the default routes with the lowest metric. */
export function parseDefaultInterfaces(family: Family, table: string): string[] {
  const routes = parseRoutes(family, table).filter(isDefault)
  return [...new Set(routes.flatMap((it) => (it.metric === routes[0]?.metric ? it.interface : [])))]
}
