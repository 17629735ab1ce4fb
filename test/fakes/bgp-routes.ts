/** Prefixes and routes from text, for tests of BGP. */
import type { Route } from '../../src/core/bgp/route.ts'
import { mergeRoutes, prefixKey } from '../../src/core/bgp/route-table.ts'
import type { PeerRoutes, RouteTable } from '../../src/core/bgp/route-table.ts'
import { changedKeys } from '../../src/core/config/config-changes.ts'
import type { IpPrefix } from '../../src/core/wire/bgp/prefix.ts'
import { ip } from './segment.ts'

/** `text`: such as `10.0.0.0/24`; without a length the prefix is one address. */
export function prefix(text: string): IpPrefix {
  const [address = '', length] = text.split('/')
  const parsed = ip(address)
  return { prefix: parsed, length: Number(length ?? (parsed.family === 4 ? 32 : 128)) }
}

export const route = (text: string, attributes: Partial<Route> = {}): Route => ({
  ...prefix(text),
  localPref: 100,
  communities: [],
  largeCommunities: [],
  ...attributes,
})

/** Merges the routes with the same prefix. */
export function toRouteTable(routes: readonly Route[]): RouteTable {
  const table = new Map<string, Route>()
  for (const it of routes) table.set(prefixKey(it), mergeRoutes(table.get(prefixKey(it)), it))
  return table
}

export const toPeerRoutes = (routes: Readonly<Record<string, readonly Route[]>>): PeerRoutes =>
  new Map(Object.entries(routes).map(([peer, list]) => [peer, toRouteTable(list)]))

/** Returns the changes that turn one table into the other. */
export const findChanges = (before: RouteTable | undefined, after: RouteTable) =>
  new Map([...changedKeys(before ?? new Map(), after)].map((key) => [key, after.get(key)]))
