/** Writes the assigned addresses to the status and the annotation of Services. */
import { isDeepStrictEqual } from 'node:util'
import { FailureLog } from '../../adapters/process/failure-log.ts'
import { RestoreBackoff } from '../../adapters/kubernetes/restore-backoff.ts'
import { onceWithin } from '../../adapters/process/once-per-turn.ts'
import { WorkQueue } from '../../adapters/process/work-queue.ts'
import {
  ALLOCATED_FROM_POOL,
  DEPRECATED_ALLOCATED_FROM_POOL,
  HOME_NODE,
  PREVIOUS_ADDRESSES,
} from '../../core/config/annotations.ts'
import type { PreviousAddresses } from '../../core/ipam/allocator.ts'
import { formatPreviousAddresses } from '../../core/ipam/previous-addresses.ts'
import { namespaceOf } from '../../core/ipam/sharing.ts'
import { formatIp, parseIp } from '../../core/net/ip.ts'
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import { hasStatus } from '../../ports/cluster.ts'
import type { KubeObject } from '../../ports/cluster.ts'
import { SERVICES } from '../../ports/resources.ts'

const PARALLEL_WRITES = 32
/** After a node failure, many home nodes change at once. New addresses must not wait for them. */
const PARALLEL_HOME_NODE_WRITES = 8
const MAX_RETRY_MS = 10_000

/** Time until home nodes are written again in a namespace whose admission policy refuses them. */
const REFUSED_MS = 600_000
const REFUSED_REMEDY =
  'apply the manifest of this release, or permit the annotation bellwether.io/home-node: until then, addresses can move when other Services change'

export interface AssignedAddresses {
  readonly ips: readonly string[]
  readonly pool: string | undefined
  readonly previous?: PreviousAddresses | undefined
  readonly homeNode?: string | undefined
}

interface PendingWrite {
  readonly object: KubeObject
  readonly addresses: AssignedAddresses
  /** Time of the first decision that is not written yet. */
  readonly since: number
}

export interface ServiceWriterCallbacks {
  /** Takes the time from the decision to the written addresses. */
  readonly onAllocated?: ((ms: number) => void) | undefined
  /** Called for a Service whose addresses another program keeps changing. */
  readonly onOverwritten?: (service: KubeObject) => void
  /** Home nodes could not be written: call `write` again for all Services. */
  readonly onRetry?: () => void
}

export class ServiceWriter {
  readonly #deps: ClusterDeps
  readonly #callbacks: ServiceWriterCallbacks
  readonly #pending = new Map<string, PendingWrite>()
  readonly #queue: WorkQueue
  /** Services of which only the home node must be written. */
  readonly #homeNodeQueue: WorkQueue
  readonly #restores: RestoreBackoff
  /** Namespaces whose admission policy, of an older release, refuses home nodes. */
  readonly #refusing = new Set<string>()
  readonly #retryLater: () => void
  #isRefusalLogged = false

  constructor(deps: ClusterDeps, callbacks: ServiceWriterCallbacks = {}) {
    const { clock, log, signal } = deps
    this.#deps = deps
    this.#callbacks = callbacks
    const failureLog = new FailureLog(clock, log, 'service-status-write-failed')
    this.#restores = new RestoreBackoff(clock, (key) => {
      log.warn('service-status-overwritten', { service: key })
      const object = this.#pending.get(key)?.object
      if (object) callbacks.onOverwritten?.(object)
    })
    this.#retryLater = onceWithin(clock, REFUSED_MS, () => {
      this.#refusing.clear()
      callbacks.onRetry?.()
    })
    const createQueue = (workers: number) =>
      new WorkQueue(
        { clock, failureLog, signal, workers, maxRetryMs: MAX_RETRY_MS, keyField: 'service' },
        (key) => this.#writePending(key),
      )
    this.#queue = createQueue(PARALLEL_WRITES)
    this.#homeNodeQueue = createQueue(PARALLEL_HOME_NODE_WRITES)
  }

  /** Number of Services whose addresses are not written yet. */
  get pending(): number {
    return this.#pending.size
  }

  /** `object`: the version of the Service on which the decision is based. */
  write(key: string, object: KubeObject, addresses: AssignedAddresses): void {
    const pending = this.#pending.get(key)
    if (!pending && hasAddresses(object, this.#permitted(key, object, addresses))) return
    this.#pending.set(key, { object, addresses, since: pending?.since ?? this.#deps.clock.now() })
    const onlyHomeNode = hasAddresses(object, keepHomeNode(object, addresses))
    const queue = onlyHomeNode ? this.#homeNodeQueue : this.#queue
    queue.add(key)
  }

  /** Drops the pending write of a deleted Service. */
  cancel(key: string): void {
    this.#restores.forget(key)
    if (this.#pending.delete(key)) this.#queue.add(key)
  }

  /** Resolves when no write is in progress. */
  async idle(): Promise<void> {
    await Promise.all([this.#queue.idle(), this.#homeNodeQueue.idle()])
  }

  async #writePending(key: string): Promise<void> {
    const pending = this.#pending.get(key)
    if (!pending) return
    const { object, since } = pending
    const addresses = this.#permitted(key, object, pending.addresses)
    const { ips, pool, homeNode } = addresses
    const content = JSON.stringify([ips, pool, homeNode])
    let latest = object
    try {
      if (!hasAddresses(object, addresses)) {
        const waitMs = this.#restores.waitMs(key, content)
        if (waitMs > 0) return this.#queue.addAfter(key, waitMs)
        latest = await this.#update(key, object, addresses)
        this.#restores.written(key, content)
        const isAllocation = !hasAddresses(object, keepHomeNode(object, addresses))
        if (isAllocation && ips.length > 0) {
          this.#callbacks.onAllocated?.(this.#deps.clock.now() - since)
        }
      }
    } catch (error) {
      if (!hasStatus(error, 404, 409)) throw error
      return this.#queue.addAfterWatch(key)
    }
    const newer = this.#pending.get(key)
    if (newer === pending) this.#pending.delete(key)
    // The next write must be based on the version that this one created.
    else if (newer?.object === object) this.#pending.set(key, { ...newer, object: latest })
  }

  /** Writes the addresses; without the home node if the API server refuses it. */
  async #update(
    key: string,
    object: KubeObject,
    addresses: AssignedAddresses,
  ): Promise<KubeObject> {
    const { cluster, log } = this.#deps
    const { ips, pool, homeNode } = addresses
    try {
      const written = await cluster.updateStatus(SERVICES, withAddresses(object, addresses))
      log.info('service-status-written', { service: key, ips, pool, homeNode })
      return written
    } catch (error) {
      const others = keepHomeNode(object, addresses)
      if (!isRefusal(error) || others.homeNode === homeNode) throw error
      const isWritten = hasAddresses(object, others)
      const written = isWritten ? object : await this.#update(key, object, others)
      if (!this.#isRefusalLogged) {
        log.warn('home-node-refused', { service: key, error, remedy: REFUSED_REMEDY })
      }
      this.#isRefusalLogged = true
      this.#refusing.add(namespaceOf(key))
      this.#retryLater()
      return written
    }
  }

  /** Returns the addresses without a change of the home node while the API server refuses it. */
  #permitted(key: string, object: KubeObject, addresses: AssignedAddresses): AssignedAddresses {
    const others = keepHomeNode(object, addresses)
    const isRefused = others.homeNode !== addresses.homeNode && this.#refusing.has(namespaceOf(key))
    return isRefused ? others : addresses
  }
}

/** Returns whether the request itself is the problem: trying it again does not help. */
const isRefusal = (error: unknown): boolean => hasStatus(error, 400, 403, 422)

/** Entry of `status.loadBalancer.ingress`. Others may set further fields, such as `ipMode`. */
interface Ingress {
  readonly ip?: string
}

function ingressOf(object: KubeObject): readonly Ingress[] {
  const status = object['status'] as
    | { readonly loadBalancer?: { readonly ingress?: readonly Ingress[] } }
    | undefined
  return status?.loadBalancer?.ingress ?? []
}

const hasAddresses = (object: KubeObject, addresses: AssignedAddresses): boolean =>
  isDeepStrictEqual(ingressOf(object), buildIngress(object, addresses)) &&
  [ALLOCATED_FROM_POOL, PREVIOUS_ADDRESSES, HOME_NODE].every(
    (key) => object.metadata.annotations?.[key] === buildAnnotations(addresses)[key],
  )

const keepHomeNode = (object: KubeObject, addresses: AssignedAddresses): AssignedAddresses => ({
  ...addresses,
  homeNode: object.metadata.annotations?.[HOME_NODE],
})

/** Keeps all fields of the entries that stay, and entries without an IP that others added to ours. */
function buildIngress(object: KubeObject, { ips }: AssignedAddresses): readonly Ingress[] {
  const entries = ingressOf(object)
  const isOurs = object.metadata.annotations?.[ALLOCATED_FROM_POOL] !== undefined
  return [
    ...ips.map((ip) => ({ ...entries.find((entry) => canonicalIp(entry) === ip), ip })),
    ...entries.filter((entry) => isOurs && entry.ip === undefined),
  ]
}

function canonicalIp({ ip: text = '' }: Ingress): string | undefined {
  const ip = parseIp(text)
  return ip && formatIp(ip)
}

const buildAnnotations = ({
  pool,
  previous,
  homeNode,
}: AssignedAddresses): Record<string, string> => ({
  ...(pool !== undefined && { [ALLOCATED_FROM_POOL]: pool }),
  ...(homeNode !== undefined && { [HOME_NODE]: homeNode }),
  ...(previous && { [PREVIOUS_ADDRESSES]: formatPreviousAddresses(previous) }),
})

function withAddresses(object: KubeObject, addresses: AssignedAddresses): KubeObject {
  const {
    [ALLOCATED_FROM_POOL]: _pool,
    [DEPRECATED_ALLOCATED_FROM_POOL]: _deprecated,
    [PREVIOUS_ADDRESSES]: _previous,
    [HOME_NODE]: _homeNode,
    ...others
  } = object.metadata.annotations ?? {}
  const annotations = { ...others, ...buildAnnotations(addresses) }
  const loadBalancer = { ingress: buildIngress(object, addresses) }
  const status = { ...(object['status'] as object | undefined), loadBalancer }
  return { ...object, metadata: { ...object.metadata, annotations }, status }
}
