/**
 * Writes the `metallb.io` objects for the Eips and BgpPeers of the cluster. `ready` resolves when all are written:
 * before that, an address of an Eip is in no pool, and its Service would lose it.
 */
import { createHash } from 'node:crypto'
import { specChanges } from '../../adapters/kubernetes/spec-changes.ts'
import { FailureLog } from '../../adapters/process/failure-log.ts'
import { WorkQueue } from '../../adapters/process/work-queue.ts'
import {
  findChanges,
  indexByName,
  sourceKey,
  sourceOf,
  userLabelsOf,
} from '../../core/openelb/managed-objects.ts'
import { MANAGED_LABELS } from '../../core/openelb/labels.ts'
import type {
  ExistingObjects,
  ManagedKind,
  ManagedObject,
} from '../../core/openelb/managed-objects.ts'
import { placeObjects } from '../../core/openelb/place-objects.ts'
import type { PlacedObjects } from '../../core/openelb/place-objects.ts'
import { translate } from '../../core/openelb/translate.ts'
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import { ApiError, hasStatus, ifFound, keyOf } from '../../ports/cluster.ts'
import type {
  Change,
  Cluster,
  KubeObject,
  ListOptions,
  Resource,
  Store,
} from '../../ports/cluster.ts'
import {
  BGP_ADVERTISEMENTS,
  BGP_PEERS,
  CUSTOM_RESOURCE_DEFINITIONS,
  EIPS,
  IP_ADDRESS_POOLS,
  L2_ADVERTISEMENTS,
  OPENELB_BGP_CONFS,
  OPENELB_BGP_PEERS,
  SECRETS,
} from '../../ports/resources.ts'
import type { PoolLag } from './pool-lag.ts'

const SOURCES = [EIPS, OPENELB_BGP_CONFS, OPENELB_BGP_PEERS] as const

const TARGETS = {
  IPAddressPool: IP_ADDRESS_POOLS,
  L2Advertisement: L2_ADVERTISEMENTS,
  BGPAdvertisement: BGP_ADVERTISEMENTS,
  BGPPeer: BGP_PEERS,
  Secret: SECRETS,
} as const satisfies Record<ManagedObject['kind'], Resource>

const QUEUE_KEY = 'translated-objects'

/**
 * Called after all objects have been written, and before others are deleted. `refusals`: why the API server refused
 * an object, by the `sourceKey` of its Eip or BgpPeer.
 */
export type OnPlaced = (placed: PlacedObjects, refusals: ReadonlyMap<string, string>) => void

/**
 * `ready` resolves after the first complete pass, or when the term ends; `idle` when no write is in progress.
 */
export function writeObjects(
  { cluster, clock, log, signal }: ClusterDeps,
  namespace: string,
  lag: PoolLag,
  onPlaced: OnPlaced,
): { readonly ready: Promise<void>; idle(): Promise<void> } {
  const ready = Promise.withResolvers<void>()
  const stores = new Map<Resource, Store>()
  /** Replaces each listed object with the watched one of the same version, for which earlier passes have results. */
  const toWatched = (resource: Resource, listed: readonly KubeObject[]) =>
    listed.map((object) => {
      const known = stores.get(resource)?.objects.get(keyOf(object))
      return known && known.metadata.resourceVersion === object.metadata.resourceVersion
        ? known
        : object
    })
  const synchronize = async () => {
    const lists = await Promise.all(SOURCES.map((resource) => ifFound(cluster.list(resource, {}))))
    // After the lists: the definitions are marked as deleted before their objects are.
    const definitions = await findDefinitions(cluster)
    if (definitions === undefined) {
      log.warn('openelb-definitions-missing', {
        consequence: 'all pools, advertisements and peers stay as they are',
        remedy: 'apply manifests/openelb/openelb.yaml',
      })
      return ready.resolve()
    }
    const [eips = [], confs = [], peers = []] = SOURCES.map((resource, index) => {
      const list = lists[index]
      // After a start, the API server needs a moment for its definitions.
      if (!list) throw new ApiError(404, 'NotFound', 'a kind of OpenELB is not served yet')
      return toWatched(resource, list)
    })
    const listed = await listTargets(cluster, namespace)
    const existing = { ...listed }
    for (const kind of Object.keys(TARGETS) as ManagedKind[]) {
      existing[kind] = toWatched(TARGETS[kind], listed[kind])
    }
    const translations = translate(eips, confs, peers)
    const placed = placeObjects(translations, eips, existing, definitions)
    const sources = new Map(
      translations.map(({ kind, name, notes, isReplaced }) => {
        const isInvalid = notes.some(({ effect }) => effect === 'invalid')
        return [sourceKey(kind, name), isReplaced ?? !isInvalid]
      }),
    )
    const { writes, deletions } = findChanges(placed.objects, existing, sources, definitions)
    const refusals = new Map<string, string>()
    for (const object of writes) {
      try {
        await writeObject(cluster, namespace, object, listed)
        log.info('openelb-object-written', { object: nameOf(object) })
      } catch (error) {
        if (!isRefusal(error)) throw error
        refusals.set(sourceOf(object) ?? '', error.message)
        log.error('openelb-object-refused', { object: nameOf(object), error: error.message })
      }
    }
    onPlaced(placed, refusals)
    for (const { kind, name } of deletions) {
      await ifFound(cluster.delete(TARGETS[kind], { namespace, name }))
      log.info('openelb-object-deleted', { object: `${kind}/${name}` })
    }
    ready.resolve()
  }

  const failureLog = new FailureLog(clock, log, 'openelb-sync-failed')
  const queue = new WorkQueue({ clock, failureLog, signal }, () => lag.track(synchronize, pools))
  signal.addEventListener('abort', () => ready.resolve(), { once: true })
  queue.add(QUEUE_KEY)
  const watch = (resource: Resource, scope: ListOptions): Store => {
    const isRelevant = specChanges()
    const onChange = (change: Change) => {
      // Pools have another status after each allocation.
      if (change.kind === 'synced' || !isRelevant(change)) return
      if (resource === EIPS) lag.onEipChange()
      if (resource === IP_ADDRESS_POOLS) lag.onPoolChange()
      queue.add(QUEUE_KEY)
    }
    const store = cluster.watch(resource, scope, onChange, signal)
    stores.set(resource, store)
    return store
  }
  for (const resource of SOURCES) watch(resource, {})
  const { Secret: _, IPAddressPool, ...watched } = TARGETS
  const pools = watch(IPAddressPool, { namespace })
  for (const resource of Object.values(watched)) watch(resource, { namespace })
  return { ready: ready.promise, idle: () => queue.idle() }
}

async function listTargets(cluster: Cluster, namespace: string) {
  const list = (resource: Resource, options: ListOptions = {}) =>
    cluster.list(resource, { namespace, ...options })
  const [IPAddressPool, L2Advertisement, BGPAdvertisement, BGPPeer, Secret] = await Promise.all([
    list(IP_ADDRESS_POOLS),
    list(L2_ADVERTISEMENTS),
    list(BGP_ADVERTISEMENTS),
    list(BGP_PEERS),
    list(SECRETS, { labelSelector: MANAGED_LABELS.BgpPeer }),
  ])
  return { IPAddressPool, L2Advertisement, BGPAdvertisement, BGPPeer, Secret }
}

/** Returns a value that identifies the definitions; undefined if one is missing or being deleted. */
async function findDefinitions(cluster: Cluster): Promise<string | undefined> {
  const hash = createHash('sha256')
  for (const { plural, group } of SOURCES) {
    const ref = { name: `${plural}.${group}` }
    const definition = await ifFound(cluster.get(CUSTOM_RESOURCE_DEFINITIONS, ref))
    if (!definition || definition.metadata.deletionTimestamp !== undefined) return undefined
    hash.update(definition.metadata.uid ?? '')
  }
  return hash.digest('hex').slice(0, 16)
}

async function writeObject(
  cluster: Cluster,
  namespace: string,
  object: ManagedObject,
  existing: ExistingObjects,
): Promise<void> {
  const { kind, metadata } = object
  const { name, labels } = metadata
  const resource = TARGETS[kind]
  const current = indexByName(existing[kind]).get(name)
  const create = () =>
    cluster.create(resource, { ...object, metadata: { namespace, name, labels } })
  if (!current) return void (await create())
  const merged = { ...current.metadata, labels: { ...userLabelsOf(current), ...labels } }
  try {
    await cluster.update(resource, { ...current, ...object, metadata: merged })
  } catch (error) {
    // enableGracefulRestart of a BGPPeer cannot change.
    const isImmutable = hasStatus(error, 422)
    if (kind !== 'BGPPeer' || !isImmutable) throw error
    await ifFound(cluster.delete(resource, { namespace, name }))
    await create()
  }
}

const nameOf = ({ kind, metadata }: ManagedObject): string => `${kind}/${metadata.name}`

/**
 * Returns true if the same request would fail again: other objects must not wait for it. `AlreadyExists`: a Secret of
 * a user, which the lists here do not contain.
 */
const isRefusal = (error: unknown): error is ApiError =>
  error instanceof ApiError &&
  ([400, 422].includes(error.status) ||
    error.reason === 'AlreadyExists' ||
    error.message.includes('denied the request'))
