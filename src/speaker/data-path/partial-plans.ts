/**
 * Plans only the routes of changed addresses, as long as nothing else has changed since the last
 * whole table. That table is their base: they see the nodes as all other routes in the kernel do.
 *
 * A change of one Service may cost 50 ms (test/bench/README.md). With 5,000 addresses, a whole table
 * costs the speaker 70 to 330 ms, and the connection filter 0.3 s. A partial plan costs each about
 * a tenth of that.
 *
 *   state    | next     | when
 *   ---------|----------|--------------------------------------------------------------------------
 *   any      | planning | the plan of a whole table begins; it includes all changes until then
 *   planning | ready    | the kernel has accepted that table
 *   ready    | ready    | addresses are new or gone, or have other reported owners or BGP routes
 *   any      | outdated | any other input changes, a timer of the plan fires, or a request fails
 *
 * Only in `ready` is there a partial plan. It renews no element in the kernel, and ends nothing by
 * time, so the whole table follows each minute.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Steps } from '../../core/steps.ts'
import type { ForwardingRoute } from '../../core/data-path/forwarding-table.ts'
import type {
  ForwardingPlan,
  ForwardingPlanner,
  ForwardingPlannerDeps,
} from './forwarding-planner.ts'

export interface PartialPlan {
  readonly base: ForwardingPlan
  readonly ips: ReadonlySet<string>
  /** The addresses without one get none. */
  readonly routes: readonly ForwardingRoute[]
}

type State =
  | { readonly is: 'outdated' }
  | { readonly is: 'planning'; readonly polled: unknown }
  | { readonly is: 'ready'; readonly polled: unknown; readonly base: ForwardingPlan }

export class PartialPlans {
  readonly #deps: ForwardingPlannerDeps
  readonly #planner: ForwardingPlanner
  #state: State = { is: 'outdated' }
  #changed = new Set<string>()

  constructor(deps: ForwardingPlannerDeps, planner: ForwardingPlanner) {
    this.#deps = deps
    this.#planner = planner
  }

  setOutdated(): void {
    this.#state = { is: 'outdated' }
  }

  /** Takes an address whose record has changed. */
  setChanged(ip: string): void {
    // Without a plan, as on a node without an interface, the set would only grow.
    if (this.#state.is !== 'outdated') this.#changed.add(ip)
  }

  setPlanning(): void {
    this.#state = { is: 'planning', polled: this.#poll() }
    this.#changed.clear()
  }

  setWritten(base: ForwardingPlan): void {
    // The elements for a silent node expire soon, so each write must renew them.
    if (this.#state.is === 'planning' && !base.table.dropsUnknown)
      this.#state = { ...this.#state, is: 'ready', base }
  }

  /** Returns undefined if the whole table must be planned. */
  *plan(now: number): Steps<PartialPlan | undefined> {
    const { records, bgp } = this.#deps
    const state = this.#state
    if (state.is !== 'ready' || !isDeepStrictEqual(state.polled, this.#poll())) return undefined
    const ofBgp = bgp ? yield* bgp.takeChanged() : new Set<string>()
    if (!ofBgp) return undefined
    const ips = this.#changed.union(ofBgp)
    this.#changed = new Set()
    if (ips.values().some((ip) => records.isAllNodes(ip))) return undefined
    const routes = yield* this.#planner.planRoutes(ips, state.base, now)
    // Other work has run during the pauses.
    return routes && this.#state === state ? { base: state.base, ips, routes } : undefined
  }

  /** Returns the inputs of a plan that change without a call of `setOutdated`. */
  #poll(): unknown {
    const { tests, writer, bgp } = this.#deps
    const { names, subnets } = this.#planner.interfaces
    const failing = tests.findFailing(undefined)
    return [names, subnets, failing, writer.accepted.confirms, bgp?.isConnected]
  }
}
