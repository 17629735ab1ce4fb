/**
 * Fits the translated objects into a cluster that has objects of users, too: an Eip with exactly the addresses of a
 * user's pool is another name for that pool, and no object takes the name of another one.
 */
import { buildRuleLabels } from '../config/eip-labels.ts'
import { toObjectName } from '../config/fit-name.ts'
import type { Labels } from '../config/label-selector.ts'
import { parseConfig } from '../config/parse/config.ts'
import { parseRange } from '../net/ip-range.ts'
import { managedLabels } from './labels.ts'
import { DEFINITIONS_LABEL, sourceOf } from './managed-objects.ts'
import type { ExistingObject, ExistingObjects, ManagedObject } from './managed-objects.ts'
import type { Note, TranslatedObject, Translation } from './translation.ts'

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
  const aliases = new Map<string, string>()
  const objects: ManagedObject[] = []
  const placed = translations.map((translation) => {
    const { kind, name } = translation
    const conflict = kind === 'BgpPeer' && findPeerConflict(translation, users('BGPPeer'))
    if (conflict) return { ...translation, objects: [], notes: [...translation.notes, conflict] }
    const [wanted] = translation.objects
    const samePool =
      wanted?.kind === 'IPAddressPool'
        ? users('IPAddressPool').find((pool) => hasSameAddresses(pool, wanted))
        : undefined
    /** New names by the translated ones. */
    const names = new Map<string, string>()
    for (const object of translation.objects) {
      const { name: objectName } = object.metadata
      const isTaken = users(object.kind).some((it) => it.metadata.name === objectName)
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
  const eip = eips.find(({ metadata }) => metadata.name === name)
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

function hasSameAddresses(pool: ExistingObject, wanted: TranslatedObject): boolean {
  const read = (object: ExistingObject) => {
    const { addresses = [] } = (object['spec'] ?? {}) as { addresses?: readonly string[] }
    const range = parseRange(addresses[0] ?? '')
    if (addresses.length !== 1 || !range.ok) return undefined
    const { family, first, last } = range.value
    return `${family} ${first} ${last}`
  }
  const addresses = read(wanted)
  return addresses !== undefined && addresses === read(pool)
}

/** Two sessions with one router would make the configuration of the speakers invalid. */
function findPeerConflict(
  { objects }: Translation,
  users: readonly ExistingObject[],
): Note | undefined {
  const parse = (bgpPeers: readonly unknown[]) => {
    const parsed = parseConfig({ pools: [], l2Advertisements: [], bgpPeers })
    return parsed.ok ? [] : parsed.problems.map(({ message }) => message)
  }
  const own = parse(users)
  const peers = objects.filter(({ kind }) => kind === 'BGPPeer')
  // The BGPPeers of one BgpPeer are for different nodes: each is checked without the others.
  const message = peers
    .flatMap((peer) => parse([...users, peer]))
    .find((problem) => !own.includes(problem))
  return message === undefined ? undefined : { effect: 'invalid', path: '', message }
}
