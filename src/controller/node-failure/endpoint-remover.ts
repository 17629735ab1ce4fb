/**
 * Removes the endpoints of dead nodes. When the kubelet of a node renews its Lease again, it restores its pods within 10 s.
 * Pods that it forgets are restored here.
 */
import { delay } from '../../adapters/process/delay.ts'
import type { NodeFailureInput } from '../../core/node-failure/action.ts'
import type { NodeFailures } from '../../core/node-failure/node-failures.ts'
import type { Removal } from '../../core/node-failure/removal.ts'
import type { Clock } from '../../ports/clock.ts'
import { hasStatus, isTransient } from '../../ports/cluster.ts'
import type { Cluster } from '../../ports/cluster.ts'
import type { ClusterView } from './cluster-view.ts'
import { EndpointWriter } from './endpoint-writer.ts'
import type { RemovalResult, RemovedPod } from './endpoint-writer.ts'
import { readRenewTime } from './kubelet-leases.ts'

/** The endpointslice controller takes a few ms, unless it failed with the node. */
const SLICE_DELAY_MS = 200
const SLICE_ATTEMPTS = 5
/** Enough for the endpointslice controller and the watch of kube-proxy. */
const EXPOSED_LEAD_MS = 50
/** A kubelet that renews its Lease this soon was alive all the time, or back within seconds. */
const FALSE_ALARM_MS = 15_000
const RESTORE_DELAY_MS = 15_000
const MIN_CHECK_MS = 3000
const MAX_CHECK_MS = 15_000
const MAX_ATTEMPTS = 5

export interface EndpointRemoverDeps {
  readonly client: Pick<Cluster, 'get' | 'patch' | 'update'>
  readonly clock: Clock
  readonly view: Pick<ClusterView, 'slicesWith' | 'readyMs' | 'bootId'>
  readonly report: (action: NodeFailureInput) => void
  readonly failures: Pick<NodeFailures, 'falseAlarm' | 'reports'>
  readonly signal: AbortSignal
}

export interface DeadNodeRemoval {
  readonly node: string
  readonly removal: Removal
  /** Time since the last sign of life of the node. */
  readonly silentMs: number
  /** Last renewal of the node's Lease. */
  readonly renewTime: string | undefined
}

/** All pods of one node that this replica set to not ready, until the node returns. */
interface Removed {
  /** By uid. */
  readonly pods: Map<string, RemovedPod>
  readonly services: Set<string>
}

export class EndpointRemover {
  readonly #deps: EndpointRemoverDeps
  readonly #writer: EndpointWriter
  /** By node. */
  readonly #removed = new Map<string, Removed>()

  constructor(deps: EndpointRemoverDeps) {
    this.#deps = deps
    this.#writer = new EndpointWriter(deps.client)
  }

  /** Rejects if a pod could not be changed: then the node must be assessed again. */
  async remove({ node, removal, silentMs, renewTime }: DeadNodeRemoval): Promise<void> {
    const { clock, report } = this.#deps
    const startedAt = clock.now()
    const { removed, excluded, errors } = await this.#removePods(removal)
    const { pods, services } = this.#removed.get(node) ?? this.#start(node, renewTime)
    if (removed.length > 0) {
      for (const pod of removed) pods.set(pod.uid, pod)
      for (const service of removal.services) services.add(service)
      const counts = { pods: pods.size, services: services.size, excludedPods: excluded }
      const { protectedServices } = removal
      const ms = Math.round(silentMs + clock.now() - startedAt)
      report({ action: 'removed', node, ...counts, protectedServices, ms })
      void this.#updateSlices(new Set(pods.keys()))
    }
    if (errors.length > 0) throw errors.find(isTransient) ?? errors[0]
  }

  /** kube-proxy processes the first change at once, and others up to a second later: what clients use comes first. */
  async #removePods({ pods, exposedPods }: Removal): Promise<RemovalResult> {
    const { clock, signal } = this.#deps
    const first = await this.#writer.removePods(pods.filter(({ uid }) => exposedPods.has(uid)))
    const others = pods.filter(({ uid }) => !exposedPods.has(uid))
    if (others.length === 0) return first
    if (exposedPods.size > 0) await delay(clock, EXPOSED_LEAD_MS, signal)
    const second = await this.#writer.removePods(others)
    return {
      removed: [...first.removed, ...second.removed],
      excluded: first.excluded + second.excluded,
      errors: [...first.errors, ...second.errors],
    }
  }

  #start(node: string, renewTime: string | undefined): Removed {
    const removed: Removed = { pods: new Map(), services: new Set() }
    this.#removed.set(node, removed)
    void this.#awaitReturn(node, removed.pods, renewTime)
    return removed
  }

  /** Removes the pods from EndpointSlices in which they are still ready. */
  async #updateSlices(uids: ReadonlySet<string>): Promise<void> {
    const { clock, signal, view } = this.#deps
    for (let attempt = 0; attempt < SLICE_ATTEMPTS; attempt++) {
      await delay(clock, SLICE_DELAY_MS, signal)
      const slices = signal.aborted ? [] : view.slicesWith(uids)
      if (slices.length === 0) return
      // A conflict means that the endpointslice controller works.
      await Promise.allSettled(slices.map((key) => this.#writer.removeFromSlice(key, uids)))
    }
  }

  /** Ends when the pods are restored, or the node was deleted. `renewTime`: last renewal of the node's Lease before. */
  async #awaitReturn(
    node: string,
    pods: ReadonlyMap<string, RemovedPod>,
    renewTime: string | undefined,
  ): Promise<void> {
    const { client, clock, failures, signal, view } = this.#deps
    // Only one replica set the pods to not ready and reports it. All count false alarms.
    const report = (action: NodeFailureInput) => pods.size > 0 && this.#deps.report(action)
    const bootId = view.bootId(node)
    const removedAt = clock.now()
    let [renewedAt, isDeleted] = [renewTime, false]
    /** Returns whether the Lease was renewed since the last call. */
    const isRenewed = async (): Promise<boolean> => {
      const previous = renewedAt
      try {
        renewedAt = await readRenewTime(client, node)
      } catch (error) {
        isDeleted = hasStatus(error, 404)
      }
      return renewedAt !== previous
    }
    const isOver = () => signal.aborted || isDeleted
    do {
      const checkMs = Math.max(MIN_CHECK_MS, (clock.now() - removedAt) / 4)
      await delay(clock, Math.min(MAX_CHECK_MS, checkMs), signal)
    } while (!(await isRenewed()) && !isOver())
    const ms = Math.round(clock.now() - removedAt)
    if (!isOver() && ms <= FALSE_ALARM_MS) {
      // The kubelet reports a new boot a moment after it has renewed its Lease: then the node really was dead.
      await delay(clock, MIN_CHECK_MS, signal)
      if (!isOver() && view.bootId(node) === bootId) {
        const reason = failures.falseAlarm(node, clock.now()) ? 'falseAlarms' : undefined
        report({ action: 'falseAlarm', node, reason, pods: pods.size })
      }
    }
    // The node may die again meanwhile: then it must be alive for two checks. A kubelet can renew its Lease rarely.
    for (let alive = 1; alive < 2 && !isOver();) {
      await delay(clock, RESTORE_DELAY_MS, signal)
      // A kubelet without container runtime also renews its Lease.
      const isReported = failures.reports.of(node, clock.now()).length > 0
      if (isReported || view.readyMs(node) === undefined) alive = 0
      else if (await isRenewed()) alive++
    }
    if (!isOver()) {
      await Promise.all([...pods.values()].map((pod) => this.#restore(pod)))
      if (!signal.aborted) report({ action: 'restored', node, pods: pods.size, ms })
    }
    this.#removed.delete(node)
  }

  async #restore(pod: RemovedPod): Promise<void> {
    const { clock, signal } = this.#deps
    for (let attempt = 0; attempt < MAX_ATTEMPTS && !signal.aborted; attempt++) {
      try {
        return await this.#writer.restorePod(pod)
      } catch {
        await delay(clock, MIN_CHECK_MS, signal)
      }
    }
  }
}
