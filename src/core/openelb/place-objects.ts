/**
 * Fits the translated objects into a cluster that has objects of users, too: an Eip with exactly the addresses of a
 * user's pool is another name for that pool, and no object takes the name of another one.
 */
import { routerOf } from '../admission/related-objects.ts'
import { buildRuleLabels } from '../config/eip-labels.ts'
import { toObjectName } from '../config/fit-name.ts'
import type { Labels } from '../config/label-selector.ts'
import { parseConfig } from '../config/parse/config.ts'
import { memoize } from '../memoize.ts'
import { parseRange } from '../net/ip-range.ts'
import { managedLabels } from './labels.ts'
import { DEFINITIONS_LABEL, indexByName, sourceOf } from './managed-objects.ts'
import type { ExistingObject, ExistingObjects, ManagedObject } from './managed-objects.ts'
import type { Note, Translation } from './translation.ts'

export interface PlacedObjects {
  readonly objects: readonly ManagedObject[]
  /** Pools of Eips that have another name than the Eip, by name of the Eip. */
  readonly aliases: ReadonlyMap<string, string>
  /** The translations, with a note for each one that does not fit. */
  readonly translations: readonly Translation[]
}

/** `eips`: as the API server stores them. `definitions`: value of DEFINITIONS_LABEL. */
export function placeObjects(
  translations: readonly Translation[],
  eips: readonly ExistingObject[],
  existing: ExistingObjects,
  definitions: string,
): PlacedObjects {
  const users = (kind: keyof ExistingObjects) =>
    existing[kind].filter((object) => sourceOf(object) === undefined)
  const userPools = Map.groupBy(users('IPAddressPool'), singleRangeOf)
  const userPeers = Map.groupBy(users('BGPPeer'), routerOf)
  const aliases = new Map<string, string>()
  const objects: ManagedObject[] = []
  const placed = translations.map((translation) => {
    const { kind, name } = translation
    const conflict = kind === 'BgpPeer' && findPeerConflict(translation, userPeers)
    if (conflict) return { ...translation, objects: [], notes: [...translation.notes, conflict] }
    const [wanted] = translation.objects
    const range = wanted?.kind === 'IPAddressPool' ? singleRangeOf(wanted) : undefined
    const samePool = range === undefined ? undefined : userPools.get(range)?.[0]
    /** New names by the translated ones. */
    const names = new Map<string, string>()
    for (const object of translation.objects) {
      const { name: objectName } = object.metadata
      const namesake = indexByName(existing[object.kind]).get(objectName)
      const isTaken = namesake !== undefined && sourceOf(namesake) === undefined
      const freeName = isTaken ? toObjectName(objectName, '-openelb') : objectName
      const isPool = object.kind === 'IPAddressPool'
      if (isPool || object.kind === 'Secret') {
        names.set(objectName, isPool && samePool ? samePool.metadata.name : freeName)
      }
      if (isPool && samePool) continue
      const labels = {
        ...managedLabels(kind, name),
        ...(isPool && ruleLabels(eips, name)),
        [DEFINITIONS_LABEL]: definitions,
      }
      const spec = object['spec'] as object | undefined
      objects.push({
        ...object,
        ...(spec && { spec: renameReferences(spec, names) }),
        metadata: { name: freeName, labels },
      })
    }
    const pool = names.get(name)
    if (kind === 'Eip' && pool !== undefined && pool !== name) aliases.set(name, pool)
    return translation
  })
  return { objects, aliases, translations: placed }
}

function ruleLabels(eips: readonly ExistingObject[], name: string): Labels {
  const eip = indexByName(eips).get(name)
  const spec = (eip?.['spec'] ?? {}) as { protocol?: string; disable?: boolean }
  return buildRuleLabels({ protocol: spec.protocol ?? 'bgp', disabled: spec.disable ?? false })
}

function renameReferences(spec: object, names: ReadonlyMap<string, string>): object {
  const { ipAddressPools, passwordSecret } = spec as {
    ipAddressPools?: readonly string[]
    passwordSecret?: { readonly name: string }
  }
  const rename = (name: string) => names.get(name) ?? name
  return {
    ...spec,
    ...(ipAddressPools && { ipAddressPools: ipAddressPools.map(rename) }),
    ...(passwordSecret && { passwordSecret: { name: rename(passwordSecret.name) } }),
  }
}

/** Returns a key for the addresses of a pool with one range. */
const singleRangeOf = memoize((pool: ExistingObject): string | undefined => {
  const { addresses = [] } = (pool['spec'] ?? {}) as { addresses?: readonly string[] }
  const range = parseRange(addresses[0] ?? '')
  if (addresses.length !== 1 || !range.ok) return undefined
  const { family, first, last } = range.value
  return `${family} ${first} ${last}`
})

/** Two sessions with one router would make the configuration of the speakers invalid. `byRouter`: the BGPPeers of users. */
function findPeerConflict(
  { objects }: Translation,
  byRouter: ReadonlyMap<string | undefined, readonly ExistingObject[]>,
): Note | undefined {
  const parse = (bgpPeers: readonly unknown[]) => {
    const parsed = parseConfig({ pools: [], l2Advertisements: [], bgpPeers })
    return parsed.ok ? [] : parsed.problems.map(({ message }) => message)
  }
  // The BGPPeers of one BgpPeer are for different nodes: each is checked without the others.
  const [message] = objects.flatMap((peer) => {
    const users = peer.kind === 'BGPPeer' && byRouter.get(routerOf(peer))
    if (!users) return []
    const own = new Set(parse(users))
    return parse([...users, peer]).filter((problem) => !own.has(problem))
  })
  return message === undefined ? undefined : { effect: 'invalid', path: '', message }
}
