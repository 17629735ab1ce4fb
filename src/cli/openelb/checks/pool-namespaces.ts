/**
 * OpenELB uses the namespaces of an Eip as a default, an IPAddressPool as a boundary. Finds the Services that
 * would lose their address at that boundary.
 */
import { parsePool } from '../../../core/config/parse/pool.ts'
import { checkServiceAllocation } from '../../../core/ipam/candidate-pools.ts'
import { rangeContains } from '../../../core/net/ip-range.ts'
import { isManaged } from '../../../report/snapshot/services.ts'
import type { Snapshot } from '../../../report/snapshot/snapshot.ts'

/** Returns the Services with an address of the pool whose namespace it excludes, by namespace. */
export function findExcludedNamespaces(
  poolObject: unknown,
  snapshot: Snapshot,
): ReadonlyMap<string, readonly string[]> {
  const pool = parsePool(poolObject, [])
  const excluded = snapshot.services.filter((service) => {
    if (!pool?.serviceAllocation || !isManaged(snapshot, service)) return false
    const labels = snapshot.namespaces.get(service.namespace) ?? {}
    const ips = service.ips
    return (
      ips.some((ip) => pool.ranges.some((range) => rangeContains(range, ip))) &&
      checkServiceAllocation(pool, service, labels)?.cause === 'namespace'
    )
  })
  const byNamespace = Map.groupBy(excluded, ({ namespace }) => namespace)
  return new Map([...byNamespace].map(([name, its]) => [name, its.map(({ key }) => key)]))
}

/** `spec` of an IPAddressPool. */
export interface BoundPool {
  readonly serviceAllocation?: { readonly namespaces?: readonly string[] }
}

/** Returns `spec` of the pool with more namespaces. */
export const addNamespaces = (spec: BoundPool, namespaces: Iterable<string>): BoundPool => ({
  ...spec,
  serviceAllocation: {
    ...spec.serviceAllocation,
    namespaces: [...(spec.serviceAllocation?.namespaces ?? []), ...namespaces],
  },
})
