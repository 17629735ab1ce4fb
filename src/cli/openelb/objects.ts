/** Reads the objects of OpenELB, and what else `convert` uses, from files, standard input or the cluster. */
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
import type { ObjectsToConvert } from './checks/convert.ts'
import { buildSnapshot, parseSnapshotObjects } from '../../report/snapshot/snapshot.ts'
import type { Snapshot } from '../../report/snapshot/snapshot.ts'
import { requireAll, tryList } from '../api-reads.ts'
import type { Connection } from '../connection.ts'
import { readObjectFiles } from '../object-files.ts'
import { takeSnapshot } from '../take-snapshot.ts'
import { acceptObjects } from './accept-objects.ts'

export interface ConversionInput {
  readonly openElb: ObjectsToConvert
  /** Has no Services if the files contain none. */
  readonly snapshot: Snapshot
  /** Objects of `metallb.io`. */
  readonly existing: ExistingObjects
  /** Why objects of the files are not converted. */
  readonly leftOut: readonly string[]
  /** Where the files are not read as they are written. */
  readonly notes: readonly string[]
}

/** Secrets are not read: a reader of Eips need not see them. */
const KINDS = [
  EIPS,
  OPENELB_BGP_CONFS,
  OPENELB_BGP_PEERS,
  IP_ADDRESS_POOLS,
  L2_ADVERTISEMENTS,
  BGP_ADVERTISEMENTS,
  BGP_PEERS,
]

/** `lists`: in the order of KINDS. */
function toInput(lists: readonly (readonly KubeObject[])[], snapshot: Snapshot): ConversionInput {
  const [eips = [], bgpConfs = [], bgpPeers = [], ...others] = lists
  const [IPAddressPool = [], L2Advertisement = [], BGPAdvertisement = [], BGPPeer = []] = others
  const existing = { IPAddressPool, L2Advertisement, BGPAdvertisement, BGPPeer, Secret: [] }
  return { openElb: { eips, bgpConfs, bgpPeers }, snapshot, existing, leftOut: [], notes: [] }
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
  const { objects, leftOut, notes } = acceptObjects(await readObjectFiles(paths))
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
  return { ...toInput(KINDS.map(select), snapshot), leftOut, notes }
}
