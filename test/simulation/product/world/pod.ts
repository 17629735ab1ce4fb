/** The kubelet and the workload controller of one replica: restarts its container, reports readiness, replaces its pod. */
import type { HttpResponse } from '../../../../src/adapters/http/http-server.ts'
import { delay, withTimeout } from '../../../../src/adapters/process/delay.ts'
import type { Random } from '../../../../src/core/random.ts'
import type { Clock } from '../../../../src/ports/clock.ts'
import { ifFound } from '../../../../src/ports/cluster.ts'
import { PODS } from '../../../../src/ports/resources.ts'
import type { FakeCluster } from '../../../fakes/cluster.ts'
import type { Node } from './node.ts'
import { NAMESPACE } from './objects.ts'
import { Process } from './process.ts'

const GRACE_PERIOD_MS = 5000
const MIN_START_MS = 500
const START_SPREAD_MS = 3000
/** The kubelet needs three failed probes, 2 s apart. */
const NOT_READY_AFTER_MS = 4000

export interface Program {
  notReady(): readonly string[]
  notAlive?(): readonly string[]
  renderMetrics(): Promise<HttpResponse>
  readonly done: Promise<void>
}

export interface ReplicaDeps {
  readonly cluster: FakeCluster
  readonly clock: Clock
  readonly random: Random
  /** Between two looks of the kubelet, on average. */
  readonly intervalMs: number
  readonly component: 'controller' | 'speaker'
  /** Returns the flags of a new pod that the plugin and the speakers read. */
  readonly getArgs: () => readonly string[]
  readonly node: Node
  /** Returns the revision of the template for a new pod. */
  readonly getRevision: () => number
  /** `stop`: SIGTERM. */
  readonly start: (replica: Replica, process: Process, stop: AbortSignal) => Program
}

interface Container {
  readonly process: Process
  readonly program: Program
  readonly stop: AbortController
}

export class Replica {
  readonly node: Node
  isReady = false
  /** Of the template from which the pod was made. */
  revision = 0
  readonly #deps: ReplicaDeps
  #generation = 0
  #container: Container | undefined
  /** No container starts before this time. */
  #startsAt = Infinity
  #isReplacing = false
  /** Of the first failed probe in a row. */
  #failsSince = Infinity
  /** `off`: the node has no power. `deleted`: nor does the pod exist. */
  #state: 'on' | 'off' | 'deleted' = 'on'

  constructor(deps: ReplicaDeps) {
    this.#deps = deps
    this.node = deps.node
    void this.#createPod().then(() => this.#sync())
  }

  get pod(): string {
    return `${this.#deps.component}-${this.node.name}-${this.#generation}`
  }

  /** Returns the problems that the liveness probe finds. */
  probeLiveness(): readonly string[] {
    return this.#container?.program.notAlive?.() ?? []
  }

  /** Returns the response to a scrape; undefined: no program runs. */
  renderMetrics(): Promise<HttpResponse> | undefined {
    const { process, program } = this.#container ?? {}
    return process?.isRunning ? program?.renderMetrics() : undefined
  }

  /** The program runs, is ready, and has got no SIGTERM. */
  get isWorking(): boolean {
    const { process, stop, program } = this.#container ?? {}
    return !!process?.isRunning && !stop?.signal.aborted && program?.notReady().length === 0
  }

  powerOff(): void {
    this.#state = 'off'
    this.kill()
  }

  async powerOn(): Promise<void> {
    if (this.#state === 'deleted') await this.#createPod()
    this.#state = 'on'
    this.kill()
  }

  /** After `powerOff`. */
  async delete(): Promise<void> {
    this.#state = 'deleted'
    await ifFound(this.#deps.cluster.delete(PODS, this.#ref))
  }

  pause(ms: number, onlyGossip = false): void {
    const process = this.#container?.process
    const paused = onlyGossip ? process?.gossipThread : process
    paused?.pause(ms)
  }

  /** SIGKILL. `downMs`: time until the kubelet runs again. */
  kill(downMs = 0): void {
    const { clock, random } = this.#deps
    this.#container?.process.kill()
    this.#container = undefined
    const startsAt = clock.now() + downMs + MIN_START_MS + random() * START_SPREAD_MS
    this.#startsAt = this.#startsAt === Infinity ? startsAt : Math.max(this.#startsAt, startsAt)
  }

  /** SIGTERM, and SIGKILL after the grace period. `downMs`: time from now until the kubelet runs again. */
  async stop(downMs = 0): Promise<void> {
    const { clock } = this.#deps
    const until = clock.now() + downMs
    const container = this.#container
    container?.process.run(() => container.stop.abort())
    if (container) await withTimeout(clock, GRACE_PERIOD_MS, container.program.done)
    this.kill(Math.max(0, until - clock.now()))
  }

  /** Deletes the pod. Resolves when its replacement is ready. */
  async replace(): Promise<void> {
    const { cluster } = this.#deps
    if (this.node.failure) return
    if (!this.#isReplacing) {
      this.#isReplacing = true
      const metadata = { deletionTimestamp: new Date().toISOString() }
      await cluster.patch(PODS, this.#ref, { metadata })
      await this.#waitUntil(() => this.node.isConnected)
      await this.stop()
      if (this.#state !== 'deleted') {
        await cluster.delete(PODS, this.#ref)
        await this.#createPod()
      }
      this.#isReplacing = false
    }
    await this.#waitUntil(() => !this.#isReplacing && this.isReady)
  }

  get #ref() {
    return { namespace: NAMESPACE, name: this.pod }
  }

  async #waitUntil(isDone: () => boolean): Promise<void> {
    while (!isDone() && !this.node.failure) await delay(this.#deps.clock, this.#deps.intervalMs)
  }

  async #createPod(): Promise<void> {
    const { cluster, component, getArgs, node } = this.#deps
    this.#generation++
    this.revision = this.#deps.getRevision()
    this.isReady = false
    this.kill()
    const labels = { app: 'metallb', component, 'controller-revision-hash': `${this.revision}` }
    await cluster.create(PODS, {
      metadata: { ...this.#ref, labels },
      spec: { nodeName: node.name, containers: [{ args: getArgs() }] },
      status: { phase: 'Running', podIP: node.address },
    })
  }

  #sync(): void {
    const { cluster, clock, random, start, intervalMs } = this.#deps
    clock.after(intervalMs * (0.5 + random()), () => this.#sync())
    if (this.#isReplacing || this.#state === 'deleted') return
    if (this.#state === 'on' && !this.#container && clock.now() >= this.#startsAt) {
      const process = new Process(clock, this.node)
      const stop = new AbortController()
      process.run(() => {
        this.#container = { process, stop, program: start(this, process, stop.signal) }
      })
    }
    const fails = !!this.#container?.program.notReady().length
    this.#failsSince = fails ? Math.min(this.#failsSince, clock.now()) : Infinity
    const passes = !fails || (this.isReady && clock.now() < this.#failsSince + NOT_READY_AFTER_MS)
    // The control plane marks the pods of a node that is not ready.
    const isReady = this.node.isReady && !!this.#container && passes
    if (isReady === this.isReady || (this.node.isReady && !this.node.isConnected)) return
    this.isReady = isReady
    const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'False' }]
    void cluster.patch(PODS, this.#ref, { status: { conditions } })
  }
}
