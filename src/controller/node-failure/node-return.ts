/**
 * Waits for the return of a node whose pods were set to not ready, and counts false alarms. One of two signs ends the wait:
 *
 * - All speakers withdraw their reports within FALSE_ALARM_MS, and the node has not booted: it was only silent.
 * - Its kubelet has been alive for some time. It has restored the pods by then, except those that it forgets.
 */
import { delay } from '../../adapters/process/delay.ts'
import type { NodeFailureInput } from '../../core/node-failure/action.ts'
import type { LifeSign, NodeFailures } from '../../core/node-failure/node-failures.ts'
import type { Clock } from '../../ports/clock.ts'
import { hasStatus } from '../../ports/cluster.ts'
import type { Cluster } from '../../ports/cluster.ts'
import type { ClusterView } from './cluster-view.ts'
import { readRenewTime } from './kubelet-leases.ts'

/** A node with a sign of life this soon was alive all the time, or back within seconds. */
const FALSE_ALARM_MS = 15_000
const RESTORE_DELAY_MS = 15_000
const MIN_CHECK_MS = 3000
const MAX_CHECK_MS = 15_000

export interface NodeReturnDeps {
  readonly client: Pick<Cluster, 'get'>
  readonly clock: Clock
  readonly view: Pick<ClusterView, 'readyMs' | 'bootId'>
  readonly failures: Pick<NodeFailures, 'falseAlarm' | 'reports'>
  readonly report: (action: NodeFailureInput) => void
  readonly signal: AbortSignal
}

export interface SilentNode {
  readonly node: string
  /** Last sign of life. */
  readonly silentSince: number
  /** Last renewal of the node's Lease. */
  readonly renewTime: string | undefined
  readonly bootId: string | undefined
}

export class NodeReturn {
  readonly #away = Promise.withResolvers<number | undefined>()
  readonly #deps: NodeReturnDeps
  readonly #silent: SilentNode
  readonly #removedAt: number
  /** Ends the wait for the kubelet. */
  readonly #end = new AbortController()
  readonly #signal: AbortSignal
  #renewTime: string | undefined
  #isFalseAlarm = false

  constructor(deps: NodeReturnDeps, silent: SilentNode) {
    this.#deps = deps
    this.#silent = silent
    this.#removedAt = deps.clock.now()
    this.#renewTime = silent.renewTime
    this.#signal = AbortSignal.any([deps.signal, this.#end.signal])
    void this.#awaitKubelet().then(this.#away.resolve)
  }

  /** For how long the node was away since the removal; undefined: it was deleted, or the controller stops. */
  get awayMs(): Promise<number | undefined> {
    return this.#away.promise
  }

  /**
   * Call it after each change of the reports. Monitors withdraw theirs when the speaker of the node answers, not only its
   * kernel. After a boot, the kubelet reports the new boot ID and the state of the pods before that speaker runs.
   */
  update(): void {
    const { clock, failures, view } = this.#deps
    const { node, silentSince } = this.#silent
    if (this.#signal.aborted || clock.now() - silentSince > FALSE_ALARM_MS) return
    // A report that has only expired says nothing about the node.
    if (failures.reports.nodes.has(node)) return
    if (this.#hasBooted || view.readyMs(node) === undefined) return
    this.#countFalseAlarm('speaker')
    this.#away.resolve(this.#elapsedMs)
    this.#end.abort()
  }

  get #hasBooted(): boolean {
    return this.#deps.view.bootId(this.#silent.node) !== this.#silent.bootId
  }

  get #elapsedMs(): number {
    return Math.round(this.#deps.clock.now() - this.#removedAt)
  }

  /** Returns the time until the first renewal of the Lease; undefined if the wait has ended otherwise. */
  async #awaitKubelet(): Promise<number | undefined> {
    const { clock, failures, view } = this.#deps
    const { node } = this.#silent
    const signal = this.#signal
    do {
      const checkMs = Math.max(MIN_CHECK_MS, this.#elapsedMs / 4)
      await delay(clock, Math.min(MAX_CHECK_MS, checkMs), signal)
    } while (!signal.aborted && !(await this.#isRenewed()))
    const ms = this.#elapsedMs
    if (ms <= FALSE_ALARM_MS) {
      // The kubelet reports a new boot a moment after it has renewed its Lease: then the node really was dead.
      await delay(clock, MIN_CHECK_MS, signal)
      if (!signal.aborted && !this.#hasBooted) this.#countFalseAlarm('kubelet')
    }
    // The node may die again meanwhile: then it must be alive for two checks. A kubelet can renew its Lease rarely.
    for (let alive = 1; alive < 2 && !signal.aborted;) {
      await delay(clock, RESTORE_DELAY_MS, signal)
      // A kubelet without container runtime also renews its Lease.
      const isReported = failures.reports.of(node, clock.now()).length > 0
      if (isReported || view.readyMs(node) === undefined) alive = 0
      else if (await this.#isRenewed()) alive++
    }
    return signal.aborted ? undefined : ms
  }

  /** Returns whether the Lease was renewed since the last call. */
  async #isRenewed(): Promise<boolean> {
    if (this.#signal.aborted) return false
    const previous = this.#renewTime
    try {
      this.#renewTime = await readRenewTime(this.#deps.client, this.#silent.node)
    } catch (error) {
      if (hasStatus(error, 404)) this.#end.abort()
    }
    return this.#renewTime !== previous
  }

  #countFalseAlarm(sign: LifeSign): void {
    if (this.#isFalseAlarm) return
    this.#isFalseAlarm = true
    const { clock, failures, report } = this.#deps
    const { node } = this.#silent
    const reason = failures.falseAlarm(node, sign, clock.now()) ? 'falseAlarms' : undefined
    report({ action: 'falseAlarm', node, reason })
  }
}
