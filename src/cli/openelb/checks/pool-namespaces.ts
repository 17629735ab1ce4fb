/**
 * OpenELB uses the namespaces of an Eip as a default, an IPAddressPool as a boundary. Finds the Services that
 * would lose their address at that boundary.
 */
import { parsePool } from '../../../core/config/parse/pool.ts'
import { checkServiceAllocation } from '../../../core/ipam/pools/candidate-pools.ts'
import { indexRanges } from '../../../core/net/sorted-ranges.ts'
import { isManaged } from '../../../report/snapshot/services.ts'
import type { Snapshot } from '../../../report/snapshot/snapshot.ts'

/** By namespace: the Services with an address of a pool that excludes it. */
export type ExcludedNamespaces = ReadonlyMap<string, readonly string[]>

/** Returns only the pools that exclude a namespace. */
export function findExcludedNamespaces(
  poolObjects: readonly unknown[],
  snapshot: Snapshot,
): ReadonlyMap<unknown, ExcludedNamespaces> {
  const pools = poolObjects.flatMap((object) => {
    const pool = parsePool(object, [])
    return pool?.serviceAllocation ? { object, pool } : []
  })
  const poolsAt = indexRanges(pools, ({ pool }) => pool.ranges)
  const excluded = new Map<unknown, Map<string, string[]>>()
  for (const service of snapshot.services.filter((it) => isManaged(snapshot, it))) {
    const { key, namespace, ips } = service
    const labels = snapshot.namespaces.get(namespace) ?? {}
    for (const { object, pool } of new Set(ips.flatMap(poolsAt))) {
      if (checkServiceAllocation(pool, service, labels)?.cause !== 'namespace') continue
      const byNamespace = excluded.getOrInsertComputed(object, () => new Map())
      if (!byNamespace.get(namespace)?.push(key)) byNamespace.set(namespace, [key])
    }
  }
  return excluded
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
