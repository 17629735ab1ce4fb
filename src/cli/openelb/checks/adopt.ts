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
  const adopted = adopt(objects, snapshot)
  const after = pools.map((pool) => adopted.get(pool) ?? pool)
  return {
    patches: objects.map((object) => buildPatch(object, adopted.get(object) ?? object)),
    services: findAffectedServices({ ...snapshot, ...parsePools(after, []) }),
  }
}

/** Returns the new state of each object. */
function adopt(objects: readonly ExistingObject[], snapshot: Snapshot) {
  const independent = new Map(
    objects.map((it) => [it, { ...it, metadata: { ...it.metadata, labels: userLabelsOf(it) } }]),
  )
  const excluded = findExcludedNamespaces([...independent.values()], snapshot)
  return new Map(
    independent.entries().map(([before, after]): [ExistingObject, ExistingObject] => {
      const namespaces = excluded.get(after)?.keys()
      const spec = namespaces && addNamespaces(before['spec'] as object, namespaces)
      return [before, spec ? { ...after, spec } : after]
    }),
  )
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
