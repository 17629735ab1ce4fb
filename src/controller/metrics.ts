/**
 * Metrics of a controller for Prometheus, including those of MetalLB under their names. On standby, the
 * metrics that only the leader knows are absent.
 */
import type { HttpResponse } from '../adapters/http/http-server.ts'
import { MetricSet } from '../adapters/process/metric-set.ts'
import type { ConfigProblem } from '../core/config/config-problem.ts'
import { NODE_FAILURE_EVENTS } from '../core/node-failure/action.ts'
import type { NodeFailureInput } from '../core/node-failure/action.ts'
import { CONTROLLER_FAMILIES } from './metric-families.ts'
import type { MetricsInput } from './metric-families.ts'

/** Result of a write to the API server. `fenced`: not sent. */
export type WriteResult = 'ok' | 'conflict' | 'failed' | 'fenced'

/** Seconds. One Service takes a few milliseconds, a thousand at once take seconds. */
const BUCKETS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30]

/** The Services of the present term. */
interface TermServices {
  readonly serviceWriter: { readonly pending: number }
  readonly problems: MetricsInput['serviceProblems']
}

/** Read at each scrape. */
interface MetricSources {
  isLeader(): boolean
  queuedEvents(): number
  droppedEvents(): MetricsInput['droppedEvents']
}

export class ControllerMetrics extends MetricSet<MetricsInput> {
  readonly #writes = this.counter(
    'bellwether_api_writes_total',
    ['resource', 'result'],
    'Writes to the API server: ok, conflict, failed, or fenced (not sent, since the term of the leader was over)',
  )
  readonly #nodeFailureActions = this.counter(
    'bellwether_node_failure_actions_total',
    ['action'],
    'Actions after node failures: removed, reported, suppressed, restored, falseAlarm',
  )
  readonly #suppressedActions = this.counter(
    'bellwether_node_failure_suppressed_total',
    ['reason'],
    'Node failures after which no endpoints were removed, by reason',
  )
  readonly #allocationSeconds = this.histogram(
    'bellwether_allocation_seconds',
    [],
    'Time from the allocation to the address in the status of the Service',
    BUCKETS,
  )
  readonly #counts = { updates: 0, updateErrors: 0 }
  #config = { loaded: false, stale: false }
  #sources: MetricSources | undefined
  /** Undefined on standby. */
  #services: TermServices | undefined
  #getUsage: (() => MetricsInput['usage']) | undefined

  constructor() {
    super(CONTROLLER_FAMILIES)
    // `increase()` misses the first event of a series that did not exist before.
    for (const action of Object.keys(NODE_FAILURE_EVENTS)) {
      this.#nodeFailureActions.inc({ action }, 0)
    }
  }

  setSources(sources: MetricSources): void {
    this.#sources = sources
  }

  startTerm(services: TermServices): void {
    this.#services = services
  }

  /** Removes the metrics that only the leader knows. */
  endTerm(): void {
    this.#services = this.#getUsage = undefined
    this.#config = { loaded: false, stale: false }
  }

  /** `getUsage`: returns the usage by pool, called at each scrape. */
  setUsage(getUsage: () => MetricsInput['usage']): void {
    this.#getUsage = getUsage
  }

  /** `isInUse`: the latest configuration is in use, also if it has problems. */
  setConfigurationProblems(problems: readonly ConfigProblem[], isInUse: boolean): void {
    this.#config = { loaded: this.#config.loaded || isInUse, stale: !isInUse }
    if (problems.length > 0) this.#counts.updateErrors++
  }

  /** Counts a change received from the API server. */
  countUpdate(): void {
    this.#counts.updates++
  }

  countWrite(resource: string, result: WriteResult): void {
    this.#writes.inc({ resource, result })
    if (result === 'failed') this.#counts.updateErrors++
  }

  countNodeFailure({ action, reason }: Pick<NodeFailureInput, 'action' | 'reason'>): void {
    this.#nodeFailureActions.inc({ action })
    if (action === 'suppressed') this.#suppressedActions.inc({ reason: reason ?? '' })
  }

  observeAllocation(ms: number): void {
    this.#allocationSeconds.observe(ms / 1000)
  }

  async response(): Promise<HttpResponse> {
    const body = await this.render({
      usage: this.#getUsage?.() ?? new Map(),
      serviceProblems: this.#services?.problems ?? [],
      config: { ...this.#counts, ...(this.#services && this.#config) },
      isLeader: this.#sources?.isLeader() ?? false,
      queued: {
        services: this.#services?.serviceWriter.pending ?? 0,
        events: this.#sources?.queuedEvents() ?? 0,
      },
      droppedEvents: this.#sources?.droppedEvents() ?? {},
    })
    return { status: 200, contentType: this.contentType, body }
  }
}
