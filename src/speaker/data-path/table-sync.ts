/** Brings the next plan into the kernel, reports the result, and schedules its renewal or a retry. */
import type { ConnectionFilter } from '../../adapters/http/connection-filter.ts'
import { RequestFailed } from '../../adapters/http/local-request.ts'
import { runInSlices } from '../../adapters/process/slices.ts'
import type { Steps } from '../../core/steps.ts'
import { doubleDelay } from '../../core/backoff.ts'
import type { ForwardingTraits } from '../../core/memberlist/node-metadata.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'
import type { CounterWatch } from './counter-watch.ts'
import type {
  ForwardingPlan,
  ForwardingPlanner,
  ForwardingPlannerDeps,
  Requests,
} from './forwarding-planner.ts'
import type { ForwardingProblems } from './forwarding-problems.ts'
import type { PartialPlans } from './partial-plans.ts'
import { REFRESH_MS } from './table-writer.ts'
import type { TableWriter } from './table-writer.ts'

/** Delay before the first retry. It doubles after each failure. */
const FIRST_RETRY_MS = 1000
/**
 * Longest delay between retries while the connection filter does not answer. It is short, because
 * that container may just be starting. A failed script costs more, and is repeated less often.
 */
const MAX_UNANSWERED_RETRY_MS = 2000

export interface TableListeners {
  /** Called after each complete table, when the kernel has the routes that a takeover needs. */
  readonly onPrepared: () => void
  /**
   * Takes what the kernel does with the connections of other nodes, after each write, and before
   * `onCanForward`.
   */
  readonly onTraits: (traits: ForwardingTraits) => void
}

export interface TableSyncDeps
  extends ForwardingPlannerDeps, TableListeners, Pick<ConnectionFilter, 'fetchRoutes'> {
  readonly planner: ForwardingPlanner
  readonly partial: PartialPlans
  readonly writer: TableWriter
  readonly counters: CounterWatch
  readonly problems: ForwardingProblems
  /** Requests a run with the whole table. */
  readonly planAll: () => void
}

/** A function, because the requests can change in each pause before the plan begins. */
type FindRequests = () => Requests | undefined

export class TableSync {
  readonly #deps: TableSyncDeps
  readonly #timer: DeadlineTimer
  #retryMs = FIRST_RETRY_MS

  constructor(deps: TableSyncDeps) {
    this.#deps = deps
    this.#timer = new DeadlineTimer(deps.clock, deps.planAll)
  }

  /** Never rejects. Calls must not overlap. */
  async run(findRequests: FindRequests): Promise<void> {
    const { clock, planner, fetchRoutes, bgp } = this.#deps
    const startedAt = clock.now()
    try {
      if (!planner.isRestored) planner.restore(await fetchRoutes())
      if (bgp?.canPlan === false) return
      await runInSlices(clock, this.#write(findRequests))
      this.#retryMs = FIRST_RETRY_MS
    } catch (error) {
      this.retryLater(error, startedAt)
    }
  }

  /** Plans a table or some routes, and sends them in the same turn as the last step of the plan. */
  *#write(findRequests: FindRequests): Steps<Promise<void> | undefined> {
    const { clock, planner, partial, writer, planAll } = this.#deps
    const some = yield* partial.plan(clock.now())
    if (some?.ips.size === 0) return undefined
    if (some) {
      return writer.change(some.ips, some.routes).then(
        () => this.#report(some.base, some.ips),
        (error: unknown) => {
          if (!(error instanceof RequestFailed)) throw error
          // The connection filter has restarted. Any other cause will show with the whole table.
          planAll()
        },
      )
    }
    const requests = findRequests()
    if (!requests) return undefined
    const now = clock.now()
    partial.setPlanning()
    const plan = yield* planner.plan(requests, now)
    return writer.write(plan.table, plan.shares, now).then(() => {
      partial.setWritten(plan)
      this.#report(plan)
      this.#timer.set(Math.min(plan.nextStep, writer.refreshAt))
    })
  }

  /** Call it when the kernel has the plan. `changed`: the addresses of a partial plan on its base. */
  #report({ table, inputs, isComplete }: ForwardingPlan, changed?: ReadonlySet<string>): void {
    const { onPrepared, onTraits, bgp, writer, counters, problems, records, tests } = this.#deps
    if (isComplete) onPrepared()
    bgp?.setWritten()
    const { confirms, fqInterfaces } = writer.accepted
    onTraits({ confirms, filtersQuestions: bgp?.filtersQuestions ?? false })
    counters.start()
    const speakers = new Set(table.nodes.flatMap(({ addresses }) => addresses))
    const network = { hops: inputs.hops, speakers, fqInterfaces, bgp: bgp?.view }
    problems.reportNetwork({ ...network, records, changed })
    tests.startDue()
  }

  /** Takes any failed request to the connection filter. */
  retryLater(error: unknown, startedAt: number): void {
    const { partial, problems } = this.#deps
    partial.setOutdated()
    problems.reportFailure(error, startedAt)
    this.#timer.setDelay(this.#retryMs)
    const maxMs = error instanceof RequestFailed ? REFRESH_MS : MAX_UNANSWERED_RETRY_MS
    this.#retryMs = doubleDelay(this.#retryMs, { maxMs })
  }
}
