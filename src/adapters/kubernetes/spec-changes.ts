/** Finds the changes that matter for the configuration: our own status writes come back as changes, too. */
import { isDeepStrictEqual } from 'node:util'
import type { Change, KubeObject } from '../../ports/cluster.ts'

/**
 * The returned function returns false if only the status of an object differs from its last change, but not the prefix of a pool.
 * It keeps each object in `known` as it was at its last other change, so that what was parsed from it stays valid.
 */
export function specChanges(known = new Map<string, KubeObject>()): (change: Change) => boolean {
  return (change) => {
    if (change.kind === 'synced') return true
    const { kind, key, object } = change
    const before = known.get(key)
    if (kind === 'delete') known.delete(key)
    else if (before && isDeepStrictEqual(relevantPart(before), relevantPart(object))) return false
    else known.set(key, object)
    return true
  }
}

function relevantPart({ metadata, spec, status }: KubeObject): unknown {
  const { uid, deletionTimestamp, labels, annotations } = metadata
  // Of an IPAddressPool: a part of its addresses (core/config/parse/pool-prefix.ts).
  const { prefix } = (status ?? {}) as { readonly prefix?: unknown }
  return [uid, deletionTimestamp, labels, annotations, spec, prefix]
}
