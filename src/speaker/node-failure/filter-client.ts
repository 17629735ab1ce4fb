/**
 * Client of the connection filter (src/connection-filter/): sends it the addresses of all endpoints on dead nodes,
 * from the last known EndpointSlices, also while the API server is unreachable.
 */
import type { ConnectionFilter } from '../../adapters/http/connection-filter.ts'
import { parseInto } from '../../adapters/kubernetes/parse-into.ts'
import { ADDRESS_TIMEOUT_S } from '../../core/data-path/rules/dead-endpoints.ts'
import { FilterFailures } from '../../core/data-path/plan/filter-failures.ts'
import { GONE_MS } from '../../core/node-failure/dead-nodes.ts'
import {
  filteredNodes,
  findFilteredAddresses,
  findLostAddresses,
  parseSliceAddresses,
} from '../../core/node-failure/filtered-endpoints.ts'
import type { SliceAddresses } from '../../core/node-failure/filtered-endpoints.ts'
import { readUnixMs } from '../../ports/clock.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Change } from '../../ports/cluster.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'
import type { DeadNodes } from '../messages/messages.ts'
import { Throttle } from '../throttle.ts'

/** Several times before the addresses expire. */
const REFRESH_MS = 3000
/** The gossip thread reports a node as gone after GONE_MS by its own clock, which can differ a little. */
const LOST_MS = GONE_MS - 50
/** Kubernetes removes the endpoints of a dead node after a minute, if its API server works. */
const LONG_DEAD_MS = 120_000
/** Interval of checks while there are no addresses, to find out whether the filter works before it is needed. */
const CHECK_INTERVAL_MS = 60_000
/**
 * A restarted speaker may not know the dead nodes yet. It leaves the addresses of its predecessor until they expire.
 */
const FIRST_CHECK_MS = ADDRESS_TIMEOUT_S * 1000

export interface FilterClientDeps extends Pick<ConnectionFilter, 'setAddresses'> {
  readonly clock: Clock
  /** Returns whether the kernel of the node answers. */
  readonly probeNode: (node: string) => Promise<boolean>
  /** Returns the addresses of a Node object. */
  readonly addressesOf: (node: string) => readonly string[]
  /** Takes endpoints whose open connections are lost, each once. */
  readonly onLost: (addresses: readonly string[]) => void
  /** Takes the reason why the filter does not work; undefined: it does. */
  readonly onProblem: (detail: string | undefined) => void
}

export interface FilterView {
  readonly addresses: number
  readonly droppedPackets: number
}

export class FilterClient {
  readonly #deps: FilterClientDeps
  readonly #slices = new Map<string, SliceAddresses>()
  readonly #updates: Throttle
  readonly #timer: DeadlineTimer
  readonly #failures = new FilterFailures()
  #dead: DeadNodes = { nodes: [], aliveSpeakers: 0, allSpeakers: 0 }
  /** Time at which each dead node became known. */
  #deadSince: ReadonlyMap<string, number> = new Map()
  /** Dead nodes whose kernel answers, such as a rebooted node without a speaker. */
  #answering: ReadonlySet<string> = new Set()
  /** Dead nodes that had been silent for LOST_MS at the end of the last probe. */
  #gone: ReadonlySet<string> = new Set()
  /** The addresses that `onLost` has got, as long as they are lost. */
  #lost: ReadonlySet<string> = new Set()
  #view: FilterView = { addresses: 0, droppedPackets: 0 }

  constructor(deps: FilterClientDeps) {
    this.#deps = deps
    // One request at a time, without a pause.
    this.#updates = new Throttle(deps.clock, 0, () => this.#update())
    this.#timer = new DeadlineTimer(deps.clock, () => void this.#check())
    this.#timer.setDelay(FIRST_CHECK_MS)
  }

  /** State of the filter at its last response. */
  get view(): FilterView {
    return this.#view
  }

  /** Takes effect at the next refresh, or at once if open connections may wait for it. */
  setEndpointSlice(change: Change): void {
    parseInto(this.#slices, parseSliceAddresses)(change)
    if (change.kind !== 'upsert' || this.#view.addresses <= this.#lost.size) return
    const { endpoints = [] } = this.#slices.get(change.key) ?? {}
    if (endpoints.some(({ node = '', ready }) => !ready && this.#gone.has(node)))
      this.#updates.trigger()
  }

  setDeadNodes(dead: DeadNodes): void {
    this.#dead = dead
    const since = (node: string) => this.#deadSince.get(node) ?? this.#deps.clock.now()
    this.#deadSince = new Map(dead.nodes.map(({ node }) => [node, since(node)]))
    const names = new Set(dead.nodes.map(({ node }) => node))
    this.#answering = this.#answering.intersection(names)
    this.#gone = this.#gone.intersection(names)
    this.#updates.trigger()
    this.#timer.setDelay(0)
  }

  async #check(): Promise<void> {
    const { clock, probeNode } = this.#deps
    const answers = this.#dead.nodes.map(async ({ node }) => ((await probeNode(node)) ? node : []))
    const answering = await Promise.all(answers)
    this.#answering = new Set(answering.flat())
    // After a shutdown, and with the fast failure detection, the state `gone` comes earlier.
    const gone = this.#dead.nodes.filter(
      (it) => it.state === 'gone' && readUnixMs(clock) - it.silentSince >= LOST_MS,
    )
    // A speaker that reaches no majority may be cut off itself.
    const seesMajority = 2 * this.#dead.aliveSpeakers > this.#dead.allSpeakers
    this.#gone = new Set(seesMajority ? gone.map(({ node }) => node) : [])
    this.#updates.trigger()
    const isNeeded = this.#view.addresses > 0 || this.#longDead.size < this.#dead.nodes.length
    this.#timer.setDelay(isNeeded ? REFRESH_MS : CHECK_INTERVAL_MS)
  }

  get #longDead(): ReadonlySet<string> {
    const now = this.#deps.clock.now()
    const nodes = [...this.#deadSince].filter(([, since]) => now - since > LONG_DEAD_MS)
    return new Set(nodes.map(([node]) => node))
  }

  #reportLost(lost: ReadonlySet<string>): void {
    const added = lost.difference(this.#lost)
    this.#lost = lost
    if (added.size > 0) this.#deps.onLost([...added])
  }

  async #update(): Promise<void> {
    const { setAddresses, addressesOf, onProblem } = this.#deps
    const nodes = filteredNodes(this.#dead, this.#answering)
    const dead = new Map(this.#dead.nodes.map(({ node }) => [node, addressesOf(node)]))
    const addresses = findFilteredAddresses(this.#slices.values(), nodes, dead, this.#longDead)
    this.#reportLost(findLostAddresses(this.#slices.values(), addresses, this.#gone))
    const startedAt = this.#deps.clock.now()
    try {
      const droppedPackets = await setAddresses(addresses)
      if (this.#view.addresses === 0 && addresses.length > 0) this.#timer.setDelay(REFRESH_MS)
      this.#view = { addresses: addresses.length, droppedPackets }
      this.#failures.recordSuccess()
      onProblem(undefined)
    } catch (error) {
      const problem = this.#failures.recordFailure(error, startedAt, this.#deps.clock.now())
      if (problem !== undefined) onProblem(problem)
    }
  }
}
