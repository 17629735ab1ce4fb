/**
 * `adopt`: the objects that the controller keeps for Eips and BgpPeers become independent of them. The labels
 * that mark them are removed.
 */
import { isOurLabel, userLabelsOf } from '../../../core/openelb/managed-objects.ts'
import type { ExistingObject } from '../../../core/openelb/managed-objects.ts'
import { findAffectedServices } from './affected-services.ts'
import type { AffectedService } from './affected-services.ts'
import { addNamespaces, findExcludedNamespaces } from './pool-namespaces.ts'
import type { BoundPool } from './pool-namespaces.ts'
import { parsePools } from '../../../report/snapshot/snapshot.ts'
import type { Snapshot } from '../../../report/snapshot/snapshot.ts'

export interface AdoptionPlan {
  /** Merge patches, in the order of the objects. */
  readonly patches: readonly object[]
  /** Services that only the support for OpenELB serves as they are now. */
  readonly services: readonly AffectedService[]
}

/** `pools`: all IPAddressPools. `objects`: those to adopt, of any kind. */
export function planAdoption(
  objects: readonly ExistingObject[],
  pools: readonly ExistingObject[],
  snapshot: Snapshot,
): AdoptionPlan {
  const adopted = new Map(objects.map((object) => [object, adopt(object, snapshot)]))
  const after = pools.map((pool) => adopted.get(pool) ?? pool)
  return {
    patches: objects.map((object) => buildPatch(object, adopted.get(object) ?? object)),
    services: findAffectedServices({ ...snapshot, ...parsePools(after, []) }),
  }
}

function adopt(object: ExistingObject, snapshot: Snapshot): ExistingObject {
  const metadata = { ...object.metadata, labels: userLabelsOf(object) }
  const independent = { ...object, metadata }
  const excluded = findExcludedNamespaces(independent, snapshot)
  if (excluded.size === 0) return independent
  return { ...independent, spec: addNamespaces(object['spec'] as object, excluded.keys()) }
}

/** Returns a merge patch that removes the labels of this object, also from another one. */
export function removeOurLabels({ metadata: { labels = {} } }: ExistingObject) {
  const removed = Object.keys(labels).filter(isOurLabel)
  return { metadata: { labels: Object.fromEntries(removed.map((key) => [key, null])) } }
}

function buildPatch(before: ExistingObject, { spec }: ExistingObject): object {
  if (spec === before['spec']) return removeOurLabels(before)
  const { serviceAllocation } = spec as BoundPool
  const namespaces = serviceAllocation?.namespaces
  return { ...removeOurLabels(before), spec: { serviceAllocation: { namespaces } } }
}
