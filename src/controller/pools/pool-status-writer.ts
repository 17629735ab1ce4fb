/** Writes the status of IPAddressPools. */
import { isDeepStrictEqual } from 'node:util'
import { FailureLog } from '../../adapters/process/failure-log.ts'
import { RestoreBackoff } from '../../adapters/kubernetes/restore-backoff.ts'
import { onceWithin } from '../../adapters/process/once-per-turn.ts'
import { WorkQueue } from '../../adapters/process/work-queue.ts'
import { FORMER_RETAINED } from '../../core/config/former-retained.ts'
import { parsePoolStatus } from '../../core/ipam/stored/stored-pool-status.ts'
import { TokenBucket } from '../../core/token-bucket.ts'
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import { hasStatus } from '../../ports/cluster.ts'
import type { KubeObject } from '../../ports/cluster.ts'
import { IP_ADDRESS_POOLS } from '../../ports/resources.ts'
import type { DesiredPoolStatus } from './pool-status.ts'

/** Allocations come in bursts: a status is written at most once in this interval. */
const MIN_INTERVAL_MS = 200
/** The same thread renews the Lease. */
const MAX_POOLS_PER_TURN = 100
/** No decision reads the counts of a status. While only they and the deleted Services change, a pool gets this many writes per second, after a burst. */
const COUNT_WRITES = { perSecond: 0.2, burst: 10 }
const NO_COUNTS = {
  assignedIPv4: 0,
  assignedIPv6: 0,
  availableIPv4: 0,
  availableIPv6: 0,
  usage: {},
  deleted: [],
}

/** Access to the pools, by name. */
export interface PoolSource {
  findObject(name: string): KubeObject | undefined
  buildStatuses(names: Iterable<string>): ReadonlyMap<string, DesiredPoolStatus>
  /** Called for a pool whose status another program keeps changing. */
  onOverwritten(name: string): void
}

/** Last written status of a pool. */
interface WrittenStatus {
  readonly status: DesiredPoolStatus
  /** Version of the pool before the write: the watch delivers the new one later. */
  readonly base: KubeObject
  /** Status in the response of the API server: MetalLB's CRD drops our extensions. */
  readonly stored: unknown
}

export class PoolStatusWriter {
  readonly #deps: ClusterDeps
  readonly #pools: PoolSource
  readonly #queue: WorkQueue
  readonly #desired = new Map<string, { object: KubeObject; status: DesiredPoolStatus }>()
  readonly #written = new Map<string, WrittenStatus>()
  readonly #countWrites = new Map<string, TokenBucket>()
  readonly #restores: RestoreBackoff
  readonly #enqueueSoon: () => void
  /** Names of the pools whose status must be calculated. */
  readonly #changed = new Set<string>()

  constructor(deps: ClusterDeps, pools: PoolSource) {
    const { clock, log, signal } = deps
    this.#deps = deps
    this.#pools = pools
    this.#enqueueSoon = onceWithin(clock, MIN_INTERVAL_MS, () => this.#enqueueChanged())
    const failureLog = new FailureLog(clock, log, 'pool-status-write-failed')
    this.#restores = new RestoreBackoff(clock, (pool) => {
      log.warn('pool-status-overwritten', { pool })
      pools.onOverwritten(pool)
    })
    this.#queue = new WorkQueue({ clock, failureLog, signal, keyField: 'pool' }, (pool) =>
      this.#writePool(pool),
    )
  }

  /** Soon calculates the statuses of the `changed` pools, and writes those that differ. */
  write(changed: ReadonlySet<string>): void {
    for (const pool of changed) this.#changed.add(pool)
    this.#enqueueSoon()
  }

  /** The pool was deleted. */
  forget(pool: string): void {
    this.#desired.delete(pool)
    this.#written.delete(pool)
    this.#countWrites.delete(pool)
    this.#restores.forget(pool)
  }

  /** Resolves when no write is in progress. */
  idle(): Promise<void> {
    return this.#queue.idle()
  }

  #enqueueChanged(): void {
    const changed = this.#changed.values().take(MAX_POOLS_PER_TURN).toArray()
    for (const pool of changed) this.#changed.delete(pool)
    if (this.#changed.size > 0) this.#deps.clock.after(0, () => this.#enqueueChanged())
    for (const [pool, status] of this.#pools.buildStatuses(changed)) {
      const object = this.#pools.findObject(pool)
      if (!object) continue
      this.#desired.set(pool, { object, status })
      if (!this.#isWritten(pool, object, status)) this.#queue.add(pool)
    }
  }

  /** Returns true if the API server has the status. Another program may have changed it since. */
  #isWritten(pool: string, object: KubeObject, status: DesiredPoolStatus): boolean {
    const written = this.#written.get(pool)
    if (
      written &&
      isDeepStrictEqual(written.status, status) &&
      (object === written.base || isDeepStrictEqual(object['status'], written.stored))
    ) {
      return true
    }
    const { conditions = [], ...stored } = parsePoolStatus(object['status'])
    const [first, ...others] = conditions
    const { lastTransitionTime: _, ...condition } = first ?? {}
    const isStored =
      others.length === 0 && isDeepStrictEqual({ ...stored, ...(first && { condition }) }, status)
    if (isStored) this.#written.set(pool, { status, base: object, stored: object['status'] })
    return isStored
  }

  /** Returns the time until the status may be written; 0: now. */
  #reserveWrite(pool: string, status: DesiredPoolStatus): number {
    const last = this.#written.get(pool)?.status
    if (!last || !isDeepStrictEqual({ ...last, ...NO_COUNTS }, { ...status, ...NO_COUNTS }))
      return 0
    const writes = this.#countWrites.getOrInsertComputed(
      pool,
      () => new TokenBucket(COUNT_WRITES.perSecond, COUNT_WRITES.burst),
    )
    const now = this.#deps.clock.now()
    if (writes.readyAt > now) return writes.readyAt - now
    writes.take(now)
    return 0
  }

  async #writePool(pool: string): Promise<void> {
    const desired = this.#desired.get(pool)
    if (!this.#pools.findObject(pool)) return
    if (!desired || this.#isWritten(pool, desired.object, desired.status)) return
    const { object: base, status } = desired
    const content = JSON.stringify([base.metadata.uid, status])
    const waitMs = this.#restores.waitMs(pool, content) || this.#reserveWrite(pool, status)
    if (waitMs > 0) return this.#queue.addAfter(pool, waitMs)
    const patch = { status: buildPatch(base, status) }
    try {
      const result = await this.#deps.cluster.patch(IP_ADDRESS_POOLS, base.metadata, patch, {
        subresource: 'status',
      })
      if (!this.#desired.has(pool)) return
      this.#written.set(pool, { status, base, stored: result['status'] })
      this.#restores.written(pool, content)
    } catch (error) {
      this.#written.delete(pool)
      if (!hasStatus(error, 404)) throw error
      this.#queue.addAfterWatch(pool)
    }
  }
}

/** Returns a merge patch that also removes the fields that are off now. */
function buildPatch(object: KubeObject, { condition, ...status }: DesiredPoolStatus): object {
  const previous = parsePoolStatus(object['status']).conditions?.find(
    ({ type }) => type === condition?.type,
  )
  const lastTransitionTime =
    previous && previous.status === condition?.status
      ? previous.lastTransitionTime
      : new Date().toISOString()
  return {
    deleted: null,
    holders: null,
    holdersOmitted: null,
    retained: null,
    retainedLimits: null,
    [FORMER_RETAINED]: null,
    usageThreshold: null,
    prefix: null,
    ...status,
    conditions: condition ? [{ ...condition, lastTransitionTime }] : null,
  }
}
