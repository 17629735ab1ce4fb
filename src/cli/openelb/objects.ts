/** Reads the objects of OpenELB, and what else `convert` uses, from files, standard input or the cluster. */
import { isDeepStrictEqual } from 'node:util'
import * as z from 'zod'
import { findUnfinishedTexts, findUnknownFields } from '../../core/config/written-values.ts'
import { OPENELB_GROUP } from '../../core/openelb/crd/group.ts'
import { OPENELB_RESOURCES } from '../../core/openelb/crd/resources.ts'
import type { ExistingObjects } from '../../core/openelb/managed-objects.ts'
import type { KubeObject, Resource } from '../../ports/cluster.ts'
import {
  BGP_ADVERTISEMENTS,
  BGP_PEERS,
  EIPS,
  IP_ADDRESS_POOLS,
  L2_ADVERTISEMENTS,
  NAMESPACES,
  OPENELB_BGP_CONFS,
  OPENELB_BGP_PEERS,
  SERVICES,
  scopeOf,
} from '../../ports/resources.ts'
import type { ObjectsToConvert } from '../../report/openelb/convert.ts'
import { buildSnapshot, parseSnapshotObjects } from '../../report/snapshot/snapshot.ts'
import type { Snapshot } from '../../report/snapshot/snapshot.ts'
import { requireAll, tryList } from '../api-reads.ts'
import type { Connection } from '../connection.ts'
import { readObjectFiles } from '../object-files.ts'
import { takeSnapshot } from '../take-snapshot.ts'

export interface ConversionInput {
  readonly openElb: ObjectsToConvert
  /** Has no Services if the files contain none. */
  readonly snapshot: Snapshot
  /** Objects of `metallb.io`. */
  readonly existing: ExistingObjects
  /** Why objects of the files are not converted. */
  readonly leftOut: readonly string[]
}

/** Secrets are not read: a reader of Eips need not see them. */
const KINDS = [
  ...[EIPS, OPENELB_BGP_CONFS, OPENELB_BGP_PEERS],
  ...[IP_ADDRESS_POOLS, L2_ADVERTISEMENTS, BGP_ADVERTISEMENTS, BGP_PEERS],
]

/** `lists`: in the order of KINDS. */
function toInput(
  lists: readonly (readonly KubeObject[])[],
  snapshot: Snapshot,
  leftOut: readonly string[] = [],
): ConversionInput {
  const [eips = [], bgpConfs = [], bgpPeers = [], ...others] = lists
  const [IPAddressPool = [], L2Advertisement = [], BGPAdvertisement = [], BGPPeer = []] = others
  const existing = { IPAddressPool, L2Advertisement, BGPAdvertisement, BGPPeer, Secret: [] }
  return { openElb: { eips, bgpConfs, bgpPeers }, snapshot, existing, leftOut }
}

export async function readFromCluster(connection: Connection): Promise<ConversionInput> {
  const { cluster, metallbNamespace: namespace } = connection
  const [snapshot, lists] = await Promise.all([
    takeSnapshot(connection, false, undefined, { ignoreOpenElb: true }),
    Promise.all(KINDS.map((kind) => tryList(cluster, kind, scopeOf(kind, namespace)))),
  ])
  return toInput(requireAll(lists), snapshot)
}

/** `paths`: files, folders, or `-` for standard input. */
export async function readFromFiles(
  paths: readonly string[],
  namespace: string,
): Promise<ConversionInput> {
  const { objects, leftOut } = leaveOut(await readObjectFiles(paths))
  const select = ({ group, kind }: Resource) =>
    objects.filter((object) => {
      const [version = '', objectGroup] = (object.apiVersion ?? '').split('/').reverse()
      return object.kind === kind && version !== '' && (objectGroup ?? '') === group
    })
  const snapshot = buildSnapshot(
    {
      services: parseSnapshotObjects('services', { value: select(SERVICES) }),
      namespaces: parseSnapshotObjects('namespaces', { value: select(NAMESPACES) }),
    },
    { namespace, takenAt: Date.now(), views: [] },
  )
  return toInput(KINDS.map(select), snapshot, leftOut)
}

const KIND_NAMES = OPENELB_RESOURCES.map(({ kind }) => kind)

/** Leaves out the objects that a conversion would misread. */
function leaveOut(all: readonly KubeObject[]) {
  const leftOut = new Set<string>()
  const objects = all.filter((object) => {
    const reasons = isOpenElb(object) ? findFaults(object, all) : findOtherKind(object)
    const name = `${object.kind ?? ''}/${object.metadata?.name ?? ''}`
    for (const reason of reasons) leftOut.add(`${name} is not converted: ${reason}`)
    return reasons.length === 0
  })
  return { objects, leftOut: [...leftOut] }
}

const isOpenElb = ({ apiVersion = '', kind = '' }: KubeObject): boolean =>
  KIND_NAMES.includes(kind) && apiVersion.startsWith(`${OPENELB_GROUP}/`)

/** Finds what the API server would refuse or overwrite. */
function findFaults(object: KubeObject, all: readonly KubeObject[]): readonly string[] {
  const { apiVersion, kind, metadata } = object
  const isOther = (it: KubeObject) =>
    it.kind === kind && it.metadata?.name === metadata?.name && !isDeepStrictEqual(it, object)
  const resource = OPENELB_RESOURCES.find((it) => it.kind === kind)
  const versions = resource ? [resource, ...(resource.deprecatedVersions ?? [])] : []
  const spec = versions.find(({ version }) => apiVersion?.endsWith(`/${version}`))?.spec
  return [
    ...(all.filter(isOpenElb).some(isOther) ? ['another object has the same kind and name'] : []),
    ...(spec ? findUnknownFields(z.object({ spec }), { spec: object['spec'] }) : []),
    ...findUnfinishedTexts({ metadata: { name: metadata?.name }, spec: object['spec'] }),
  ]
}

/** Finds objects that look like one of OpenELB, but have another kind or group. */
function findOtherKind({ apiVersion = '', kind = '' }: KubeObject): readonly string[] {
  const [group] = apiVersion.split('/')
  const isSimilar = KIND_NAMES.some((name) => name.toLowerCase() === kind.toLowerCase())
  if (group !== OPENELB_GROUP && (!isSimilar || group === 'metallb.io')) return []
  return [
    `expected ${KIND_NAMES.join(', ')} of ${OPENELB_GROUP}/v1alpha2, got ${kind || 'no kind'} of ${apiVersion}`,
  ]
}
