/** Writes the status of Eips, BgpConfs and BgpPeers, and records an event for each problem in it. */
import { isDeepStrictEqual } from 'node:util'
import { FailureLog } from '../../adapters/process/failure-log.ts'
import { apiVersionOf } from '../../adapters/kubernetes/paths.ts'
import { onceWithin } from '../../adapters/process/once-per-turn.ts'
import { WorkQueue } from '../../adapters/process/work-queue.ts'
import { memoize } from '../../core/memoize.ts'
import { formatTime } from '../../core/rfc3339.ts'
import type { Condition } from '../../core/config/crd/schema.ts'
import type { Allocation, Ledger } from '../../core/ipam/ledger/ledger.ts'
import { BGP_CONF_NAME } from '../../core/openelb/crd/bgp-conf.ts'
import { sourceKey, sourceOf } from '../../core/openelb/managed-objects.ts'
import type { PlacedObjects } from '../../core/openelb/place-objects.ts'
import { buildNodeSettings, buildSessionStatus } from '../../core/openelb/peer-status.ts'
import type { Sessions } from '../../core/openelb/peer-status.ts'
import { buildConditions, buildEipUsage } from '../../core/openelb/source-status.ts'
import type { Translation } from '../../core/openelb/translation.ts'
import type { EventReason } from '../../core/reasons/event-remedies.ts'
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import { hasStatus } from '../../ports/cluster.ts'
import type { Cluster, KubeObject, Store } from '../../ports/cluster.ts'
import { EIPS, OPENELB_BGP_CONFS, OPENELB_BGP_PEERS } from '../../ports/resources.ts'
import type { RecordEvent } from '../events.ts'

/** Allocations come in bursts: a status is written at most once in this interval. */
const MIN_INTERVAL_MS = 200

/** What the statuses are built from. */
export interface StatusInputs {
  readonly placed?: PlacedObjects
  /** Why the API server refused an object, by `sourceKey`. */
  readonly refusals?: ReadonlyMap<string, string>
  readonly ledger?: Pick<Ledger, 'allocations'>
  readonly sessions?: Sessions
}

const indexPlaced = memoize(({ translations, objects }: PlacedObjects) => {
  const peers = objects.filter(({ kind }) => kind === 'BGPPeer')
  return {
    translations: new Map(translations.map((it) => [`${it.kind}/${it.name}`, it])),
    peers,
    peersBySource: Map.groupBy(peers, sourceOf),
  }
})

export class SourceStatusWriter {
  readonly #cluster: Cluster
  readonly #queueAll: () => void
  readonly #recordEvent: RecordEvent
  readonly #queue: WorkQueue
  readonly #stores: readonly Store[]
  #inputs: StatusInputs = {}
  /** By name of the pool. */
  #allocations = new Map<string, Allocation[]>()
  /** For each Eip, what its status was built from when it was last queued. */
  readonly #queued = new WeakMap<KubeObject, readonly unknown[]>()

  constructor({ cluster, clock, log, signal }: ClusterDeps, recordEvent: RecordEvent) {
    this.#cluster = cluster
    this.#queueAll = onceWithin(clock, MIN_INTERVAL_MS, () => {
      this.#allocations = Map.groupBy(this.#inputs.ledger?.allocations ?? [], ({ pool }) => pool)
      for (const { resource, objects } of this.#stores) {
        for (const [name, object] of objects) {
          if (resource !== EIPS || this.#hasChanged(object))
            this.#queue.add(`${resource.kind}/${name}`)
        }
      }
    })
    this.#recordEvent = recordEvent
    const failureLog = new FailureLog(clock, log, 'openelb-status-write-failed')
    this.#queue = new WorkQueue({ clock, failureLog, signal }, (key) => this.#write(key))
    this.#stores = [EIPS, OPENELB_BGP_CONFS, OPENELB_BGP_PEERS].map((resource) =>
      cluster.watch(resource, {}, () => this.update({}), signal),
    )
  }

  /** Replaces some of the inputs, and soon writes the statuses that differ. */
  update(changed: StatusInputs): void {
    this.#inputs = { ...this.#inputs, ...changed }
    // Without allocations, a status would show all addresses as free for a moment.
    if (this.#inputs.placed && this.#inputs.ledger) this.#queueAll()
  }

  /** Resolves when no write is in progress. */
  idle(): Promise<void> {
    return this.#queue.idle()
  }

  /** Returns whether the Eip or an input of its status has changed since the last call. */
  #hasChanged(eip: KubeObject): boolean {
    const { name } = eip.metadata
    const refusal = this.#inputs.refusals?.get(sourceKey('Eip', name))
    const inputs = [this.#translationOf(`Eip/${name}`), refusal, ...this.#allocationsOf(name)]
    const before = this.#queued.get(eip)
    this.#queued.set(eip, inputs)
    return before?.length !== inputs.length || inputs.some((it, index) => it !== before[index])
  }

  #translationOf(key: string): Translation | undefined {
    const { placed } = this.#inputs
    return placed && indexPlaced(placed).translations.get(key)
  }

  #allocationsOf(eip: string): readonly Allocation[] {
    return this.#allocations.get(this.#inputs.placed?.aliases.get(eip) ?? eip) ?? []
  }

  async #write(key: string): Promise<void> {
    const [kind, name = ''] = key.split('/')
    const store = this.#stores.find(({ resource }) => resource.kind === kind)
    const object = store?.objects.get(name)
    const translation = this.#translationOf(key)
    if (!store || !object || !translation) return
    const { resource } = store
    const previous = (object['status'] ?? {}) as { readonly conditions?: readonly Condition[] }
    const status = this.#buildStatus(object, translation, previous.conditions ?? [])
    if (isDeepStrictEqual(status, previous)) return
    try {
      const [apiVersion, ref] = [apiVersionOf(resource), { ...object, kind: resource.kind }]
      await this.#cluster.updateStatus(resource, { ...ref, apiVersion, status })
    } catch (error) {
      if (!hasStatus(error, 404, 409)) throw error
      return this.#queue.addAfterWatch(key)
    }
    for (const { type, status: state, reason, message } of status.conditions) {
      const before = previous.conditions?.find((it) => it.type === type)
      if (state === 'True' || before?.message === message) continue
      // `buildConditions` gives a false condition the reason of an event.
      this.#recordEvent(object, resource, {
        type: 'Warning',
        reason: reason as EventReason,
        message,
      })
    }
  }

  #buildStatus(object: KubeObject, translation: Translation, previous: readonly Condition[]) {
    const { kind, name } = translation
    const source = sourceKey(kind, name)
    const { placed, refusals, sessions = new Map() } = this.#inputs
    const now = formatTime(Date.now())
    const conditions = buildConditions(translation, refusals?.get(source), previous, now)
    if (kind === 'Eip') {
      const { address = '' } = (object['spec'] ?? {}) as { readonly address?: string }
      const usage = buildEipUsage(address, this.#allocationsOf(name))
      const isReady = conditions.some(({ type, status }) => type === 'Ready' && status === 'True')
      return { ...usage, ...(isReady && { ready: true }), conditions }
    }
    const index = placed && indexPlaced(placed)
    if (kind === 'BgpConf') {
      const isUsed = name === BGP_CONF_NAME
      return { ...(isUsed && buildNodeSettings(index?.peers ?? [], sessions)), conditions }
    }
    const peers = index?.peersBySource.get(source) ?? []
    return { ...buildSessionStatus(peers, sessions), conditions }
  }
}
