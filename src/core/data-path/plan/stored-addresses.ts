/** Turns the routes that the previous process has left in the kernel into records of addresses. */
import { BUCKETS, MAX_PREVIOUS } from '../forwarding-table.ts'
import type { StoredRoutes } from '../rules/stored-routes.ts'

/** The elements of one address, with names of nodes. */
export interface StoredAddress {
  readonly ip: string
  /** Other owners, the latest first. */
  readonly previous: readonly string[]
  /** Addresses of nodes whose names are not known yet: only their speakers publish those in a second network. */
  readonly unnamed?: readonly string[]
  /** The nodes of each bucket, the current one first. */
  readonly buckets?: readonly (readonly string[])[]
}

/** `names`: the nodes by address. */
export function groupByAddress(
  { previous, buckets }: StoredRoutes,
  self: string,
  names: ReadonlyMap<string, string>,
): StoredAddress[] {
  const previousOf = (key: string) => (previous[key] ?? []).flatMap((it) => names.get(it) ?? [])
  const nodesOf = (key: string) => [names.get(buckets[key] ?? '') ?? self, ...previousOf(key)]
  const findUnnamed = (keys: readonly string[]) => {
    const hops = new Set(keys.flatMap((key) => [buckets[key] ?? [], previous[key] ?? []].flat()))
    const unnamed = [...hops].filter((it) => !names.has(it))
    // The buckets together can have more next hops than the rules can ask. Those would displace the owners of the address.
    return unnamed.length > 0 && hops.size <= MAX_PREVIOUS && { unnamed }
  }
  const all = [...Object.keys(previous), ...Object.keys(buckets)]
  return [...Map.groupBy(all, (key) => key.split(' ')[0] ?? key)].map(([ip, keys]) => ({
    ip,
    previous: previousOf(ip),
    ...findUnnamed(keys),
    ...(keys.some((key) => key !== ip) && {
      buckets: Array.from({ length: BUCKETS }, (_, i) => nodesOf(`${ip} ${i}`)),
    }),
  }))
}
