/** `convert openelb`: translates the objects of OpenELB for a cluster, and predicts the effects on its Services. */
import { sourceKey, sourceOf } from '../../../core/openelb/managed-objects.ts'
import type { ExistingObject, ExistingObjects } from '../../../core/openelb/managed-objects.ts'
import { placeObjects } from '../../../core/openelb/place-objects.ts'
import type { PlacedObjects } from '../../../core/openelb/place-objects.ts'
import { translate } from '../../../core/openelb/translate.ts'
import type { Note, TranslatedObject, Translation } from '../../../core/openelb/translation.ts'
import { parsePools } from '../../../report/snapshot/snapshot.ts'
import type { Snapshot } from '../../../report/snapshot/snapshot.ts'
import { findAffectedServices } from './affected-services.ts'
import type { AffectedService } from './affected-services.ts'
import { addNamespaces, findExcludedNamespaces } from './pool-namespaces.ts'
import type { ExcludedNamespaces } from './pool-namespaces.ts'

export interface ObjectsToConvert {
  readonly eips: readonly ExistingObject[]
  readonly bgpConfs: readonly ExistingObject[]
  readonly bgpPeers: readonly ExistingObject[]
}

export interface Conversion {
  readonly translations: readonly Translation[]
  readonly services: readonly AffectedService[]
}

/** `existing`: objects of users, whose names and addresses stay theirs. */
export function convertOpenElb(
  { eips, bgpConfs, bgpPeers }: ObjectsToConvert,
  snapshot: Snapshot,
  existing: ExistingObjects,
): Conversion {
  const placed = placeObjects(translate(eips, bgpConfs, bgpPeers), eips, existing, '')
  const bySource = Map.groupBy(placed.objects, sourceOf)
  const taken = placed.translations.map((it) => {
    const objects = bySource.get(sourceKey(it.kind, it.name)) ?? []
    return takePlacedObjects(it, { ...placed, objects })
  })
  const takenPools = taken
    .flatMap((it) => it.objects)
    .filter(({ kind }) => kind === 'IPAddressPool')
  const excluded = findExcludedNamespaces(takenPools, snapshot)
  const translations = taken.map((it) => admitHolders(it, excluded))
  const objects = translations.flatMap((it) => it.objects)
  const newPools = objects.filter(({ kind }) => kind === 'IPAddressPool')
  const pools = [...existing.IPAddressPool, ...newPools]
  return { translations, services: findAffectedServices({ ...snapshot, ...parsePools(pools, []) }) }
}

const NAME = 'metadata.name'

/** Returns the objects of the translation with the names that they get in the cluster, and without the labels of the controller. */
function takePlacedObjects(
  translation: Translation,
  { objects, aliases }: PlacedObjects,
): Translation {
  const { kind, name, notes } = translation
  const own = objects.map((object): TranslatedObject => ({
    ...object,
    metadata: { name: object.metadata.name },
  }))
  const pool = kind === 'Eip' ? aliases.get(name) : undefined
  if (pool === undefined) return { ...translation, objects: own }
  const isNew = own.some((object) => object.kind === 'IPAddressPool')
  const [path, at, message] = isNew
    ? [NAME, NAME, `there is already an IPAddressPool ${name} with other addresses`]
    : ['spec.address', 'spec.ipAddressPools', `IPAddressPool ${pool} has the same addresses`]
  const note: Note = { effect: 'different', path, message, at }
  return { ...translation, objects: own, notes: [...notes, note] }
}

/** Opens a pool to the namespaces of all Services that have one of its addresses. */
function admitHolders(
  translation: Translation,
  byPool: ReadonlyMap<unknown, ExcludedNamespaces>,
): Translation {
  const notes: Note[] = []
  const objects = translation.objects.map((object): TranslatedObject => {
    const excluded = byPool.get(object)
    if (!excluded) return object
    const list = [...excluded].map(([name, services]) => `${name} (${services.join(', ')})`)
    const message = `added for Services that have an address of the pool: ${list.join(', ')}`
    const at = 'spec.serviceAllocation.namespaces'
    notes.push({ effect: 'different', path: 'spec.namespaces', message, at })
    return { ...object, spec: addNamespaces(object['spec'] as object, excluded.keys()) }
  })
  return { ...translation, objects, notes: [...translation.notes, ...notes] }
}
