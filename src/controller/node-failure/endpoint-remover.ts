/** Removes the endpoints of dead nodes, and restores them when the node is back (node-return.ts). */
import { delay } from '../../adapters/process/delay.ts'
import type { NodeFailureInput } from '../../core/node-failure/action.ts'
import type { Removal } from '../../core/node-failure/removal.ts'
import { isTransient } from '../../ports/cluster.ts'
import type { Cluster } from '../../ports/cluster.ts'
import type { ClusterView } from './cluster-view.ts'
import { EndpointWriter } from './endpoint-writer.ts'
import type { RemovalResult, RemovedPod } from './endpoint-writer.ts'
import { NodeReturn } from './node-return.ts'
import type { NodeReturnDeps, SilentNode } from './node-return.ts'

/** The endpointslice controller takes a few ms, unless it failed with the node. */
const SLICE_DELAY_MS = 200
const SLICE_ATTEMPTS = 5
/** Enough for the endpointslice controller and the watch of kube-proxy. */
const EXPOSED_LEAD_MS = 50
const RESTORE_RETRY_MS = 3000
const RESTORE_ATTEMPTS = 5

export interface EndpointRemoverDeps extends NodeReturnDeps {
  readonly client: Pick<Cluster, 'get' | 'patch' | 'update'>
  readonly view: Pick<ClusterView, 'slicesWith' | 'readyMs' | 'bootId'>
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
  /** Keys of the EndpointSlices that this replica has changed itself. */
  readonly slices: Set<string>
  readonly nodeReturn: NodeReturn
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
    const { clock, report, view } = this.#deps
    const startedAt = clock.now()
    const silent = { node, silentSince: startedAt - silentMs, renewTime, bootId: view.bootId(node) }
    const { removed, excluded, errors } = await this.#removePods(removal)
    const all = this.#removed.get(node) ?? this.#start(silent)
    const { pods, services } = all
    if (removed.length > 0) {
      for (const pod of removed) pods.set(pod.uid, pod)
      for (const service of removal.services) services.add(service)
      const counts = { pods: pods.size, services: services.size, excludedPods: excluded }
      const { protectedServices } = removal
      const ms = Math.round(silentMs + clock.now() - startedAt)
      report({ action: 'removed', node, ...counts, protectedServices, ms })
      void this.#updateSlices(node, all)
    }
    // The node may have answered during the requests.
    all.nodeReturn.update()
    if (errors.length > 0) throw errors.find(isTransient) ?? errors[0]
  }

  /** Call it after each change of the reports. */
  update(): void {
    for (const { nodeReturn } of this.#removed.values()) nodeReturn.update()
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

  #start(silent: SilentNode): Removed {
    const { node } = silent
    const pods = new Map<string, RemovedPod>()
    // Only one replica set the pods to not ready and reports it. All count false alarms.
    const report = (action: NodeFailureInput) => {
      if (pods.size > 0) this.#deps.report({ ...action, pods: pods.size })
    }
    const nodeReturn = new NodeReturn({ ...this.#deps, report }, silent)
    const removed: Removed = { pods, services: new Set(), slices: new Set(), nodeReturn }
    this.#removed.set(node, removed)
    void nodeReturn.awayMs.then(async (ms) => {
      this.#removed.delete(node)
      if (ms === undefined) return
      await this.#restore(removed)
      if (!this.#deps.signal.aborted) report({ action: 'restored', node, ms })
    })
    return removed
  }

  /** Removes the pods from EndpointSlices in which they are still ready, unless the node is back. */
  async #updateSlices(node: string, removed: Removed): Promise<void> {
    const { clock, signal, view } = this.#deps
    const uids = new Set(removed.pods.keys())
    for (let attempt = 0; attempt < SLICE_ATTEMPTS; attempt++) {
      await delay(clock, SLICE_DELAY_MS, signal)
      const isOver = signal.aborted || this.#removed.get(node) !== removed
      const slices = isOver ? [] : view.slicesWith(uids)
      if (slices.length === 0) return
      for (const key of slices) removed.slices.add(key)
      await this.#setInSlices(slices, uids, false)
    }
  }

  async #restore({ pods, slices }: Removed): Promise<void> {
    const uids = await Promise.all(
      [...pods].map(async ([uid, pod]) => ((await this.#restorePod(pod)) ? [uid] : [])),
    )
    await this.#setInSlices([...slices], new Set(uids.flat()), true)
  }

  /** Returns whether this replica has set the pod to ready. */
  async #restorePod(pod: RemovedPod): Promise<boolean> {
    const { clock, signal } = this.#deps
    for (let attempt = 0; attempt < RESTORE_ATTEMPTS && !signal.aborted; attempt++) {
      try {
        return await this.#writer.restorePod(pod)
      } catch {
        await delay(clock, RESTORE_RETRY_MS, signal)
      }
    }
    return false
  }

  /** Never rejects: a conflict means that the endpointslice controller works. */
  async #setInSlices(
    keys: readonly string[],
    uids: ReadonlySet<string>,
    ready: boolean,
  ): Promise<void> {
    await Promise.allSettled(keys.map((key) => this.#writer.setInSlice(key, uids, ready)))
  }
}
