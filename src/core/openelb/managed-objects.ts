/**
 * Objects that the controller keeps for the Eips and BgpPeers of a cluster. They have no ownerReferences: they
 * must survive `kubectl delete -f openelb.yaml`, which deletes the definitions and with them every Eip.
 */
import { canonicalJson } from '../config/config-problem.ts'
import { bgpAdvertisementSpec } from '../config/crd/bgp-advertisement.ts'
import { bgpPeerSpec } from '../config/crd/bgp-peer.ts'
import { ipAddressPoolSpec } from '../config/crd/ip-address-pool.ts'
import { l2AdvertisementSpec } from '../config/crd/l2-advertisement.ts'
import type { Labels } from '../config/label-selector.ts'
import { memoize } from '../memoize.ts'
import { MANAGED_LABELS, managedLabels } from './labels.ts'
import type { OpenElbKind, TranslatedObject } from './translation.ts'

// An object whose Eip is missing is only deleted if the definitions are still those under which it was written.
/**
 * Label of an IPAddressPool: definitions of OpenELB's kinds under which it was written. Also on other objects of an
 * Eip or BgpPeer.
 */
export const DEFINITIONS_LABEL = 'bellwether.io/openelb-definitions'

export type ManagedKind = TranslatedObject['kind']

/** Object of the cluster. */
export interface ExistingObject {
  readonly metadata: { readonly name: string; readonly labels?: Labels }
  readonly [field: string]: unknown
}

export type ExistingObjects = Readonly<Record<ManagedKind, readonly ExistingObject[]>>

/** Translated object with its labels and its name in the cluster. */
export interface ManagedObject extends Omit<TranslatedObject, 'metadata'> {
  readonly apiVersion: string
  readonly kind: ManagedKind
  readonly metadata: { readonly name: string; readonly labels: Labels }
}

const SOURCE_LABELS = Object.values(MANAGED_LABELS)

/** Returns a key for the Eip or BgpPeer from which the object was translated; undefined for an object of a user. */
export function sourceOf({ metadata: { labels = {} } }: ExistingObject): string | undefined {
  const label = SOURCE_LABELS.find((key) => labels[key] !== undefined)
  return label && `${label}=${labels[label]}`
}

/** Returns the same key as `sourceOf` for the translated objects. */
export const sourceKey = (kind: OpenElbKind, name: string): string =>
  Object.entries(managedLabels(kind, name))
    .map((pair) => pair.join('='))
    .join()

/** Returns the objects by name. */
export const indexByName = memoize(
  (objects: readonly ExistingObject[]): ReadonlyMap<string, ExistingObject> =>
    new Map(objects.map((it) => [it.metadata.name, it])),
)

export interface ObjectChanges {
  /** Objects to create or update, in this order. */
  readonly writes: readonly ManagedObject[]
  /** Objects to delete after the writes. */
  readonly deletions: readonly { readonly kind: ManagedKind; readonly name: string }[]
}

/**
 * Returns the difference between the desired and the existing objects. `sources`: by `sourceOf`, whether the source
 * is valid; objects of an invalid one stay as they are. `definitions`: value of DEFINITIONS_LABEL.
 */
export function findChanges(
  desired: readonly ManagedObject[],
  existing: ExistingObjects,
  sources: ReadonlyMap<string, boolean>,
  definitions: string,
): ObjectChanges {
  const writes = desired.filter((object) => {
    const current = indexByName(existing[object.kind]).get(object.metadata.name)
    return !current || !isUpToDate(object, current)
  })
  const wanted = new Set(desired.map(({ kind, metadata }) => `${kind}/${metadata.name}`))
  const deletions = KINDS.flatMap((kind) =>
    existing[kind]
      .filter((object) => {
        const source = sourceOf(object)
        if (source === undefined || wanted.has(`${kind}/${object.metadata.name}`)) return false
        return sources.get(source) ?? object.metadata.labels?.[DEFINITIONS_LABEL] === definitions
      })
      .map(({ metadata: { name } }) => ({ kind, name })),
  )
  return { writes, deletions }
}

/** Advertisements before pools: an address must not be announced after its pool is gone. */
const KINDS = [
  'L2Advertisement',
  'BGPAdvertisement',
  'BGPPeer',
  'IPAddressPool',
  'Secret',
] as const satisfies readonly ManagedKind[]

const SPECS = {
  IPAddressPool: ipAddressPoolSpec,
  L2Advertisement: l2AdvertisementSpec,
  BGPAdvertisement: bgpAdvertisementSpec,
  BGPPeer: bgpPeerSpec,
} as const

/** For each existing object, the desired one that it was last found to match, as JSON. */
const matched = new WeakMap<ExistingObject, string>()

/** The API server adds defaults, and users may add labels. */
function isUpToDate(object: ManagedObject, current: ExistingObject): boolean {
  const { kind } = object
  const json = JSON.stringify(object)
  if (matched.get(current) === json) return true
  const contentOf = (it: ExistingObject) =>
    canonicalJson([
      kind === 'Secret' ? it['data'] : SPECS[kind].safeParse(it['spec']).data,
      selectLabels(it, isOurLabel),
    ])
  if (contentOf(object) !== contentOf(current)) return false
  matched.set(current, json)
  return true
}

/** The controller uses all of these labels. */
export const isOurLabel = (key: string): boolean => key.startsWith('bellwether.io/')

/** Returns the labels that users have added. */
export const userLabelsOf = (object: ExistingObject): Labels =>
  selectLabels(object, (key) => !isOurLabel(key))

const selectLabels = ({ metadata }: ExistingObject, includes: (key: string) => boolean): Labels =>
  Object.fromEntries(Object.entries(metadata.labels ?? {}).filter(([key]) => includes(key)))
