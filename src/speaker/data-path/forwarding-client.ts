/**
 * Sends the connection filter which nodes get the packets of connections that this node does not know, and which ones serve an
 * address together with its owner. The routes are in the kernel before this node takes an address over: until then, they lead to
 * its owner.
 */
import { isDeepStrictEqual } from 'node:util'
import type { ConnectionFilter } from '../../adapters/http/connection-filter.ts'
import { RequestFailed } from '../../adapters/http/local-request.ts'
import { collectInSteps, runInSlices } from '../../adapters/process/slices.ts'
import type { Steps } from '../../adapters/process/slices.ts'
import { ownerOfAddress } from '../../core/election/elect-owners.ts'
import { countBuckets } from '../../core/data-path/all-nodes-planner.ts'
import { ALL_NODES_LIFETIME_S } from '../../core/data-path/all-nodes-rules.ts'
import { NextHops, planRoutes } from '../../core/data-path/forwarding-routes.ts'
import { findServed, restoreState, withNeighbors } from '../../core/data-path/forwarding-state.ts'
import type { ForwardingState, WeightedAddress } from '../../core/data-path/forwarding-state.ts'
import type { ForwardingTable } from '../../core/data-path/forwarding-table.ts'
import { KnownInterfaces } from '../../core/data-path/known-interfaces.ts'
import { NeighborNodes } from '../../core/data-path/neighbor-nodes.ts'
import { TestedNodes } from '../../core/data-path/tested-nodes.ts'
import type { Node } from '../../core/config/model.ts'
import { parseIps } from '../../core/net/ip.ts'
import type { IpRange } from '../../core/net/ip-range.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'
import type { AddressOwners, DeadNodes, MemberSummary } from '../messages/messages.ts'
import { Throttle } from '../throttle.ts'
import { ForwardingProblems } from './forwarding-problems.ts'
import type { ForwardingProblemsDeps } from './forwarding-problems.ts'

/** Several times before the routes expire. Also ends the forwarding of UDP. */
const REFRESH_MS = 60_000
/** An equal table is not written again so soon: each write starts programs. */
const MIN_REWRITE_MS = 10_000
/** Doubles after each failure. */
const FIRST_RETRY_MS = 1000
/** While the container does not answer: it may start later than the speaker. A script that fails costs more. */
const MAX_UNANSWERED_RETRY_MS = 2000

export interface ForwardingClientDeps
  extends
    ForwardingProblemsDeps,
    Pick<ConnectionFilter, 'setTable' | 'fetchRoutes' | 'testNodes' | 'countConnections'> {
  /** Node objects by name. */
  readonly nodes: ReadonlyMap<string, Pick<Node, 'addresses'>>
  /** Returns the subnets of an interface; none without a link. */
  readonly subnetsOf: (name: string) => readonly IpRange[]
  /** The kernel has the routes: called after each change. */
  readonly onPrepared: () => void
}

/** Number of buckets of each node, by address that all nodes serve. */
type Shares = ReadonlyMap<string, ReadonlyMap<string, number>>

export class ForwardingClient {
  readonly #deps: ForwardingClientDeps
  readonly #updates: Throttle
  readonly #timer: DeadlineTimer
  /** Undefined until the routes of the previous start have been read. */
  #state: ForwardingState | undefined
  readonly #owners = new Map<string, string | undefined>()
  readonly #tested = new TestedNodes()
  readonly #problems: ForwardingProblems
  #isTesting = false
  /** Undefined: not known yet. */
  #allNodes: readonly WeightedAddress[] | undefined
  #requested: readonly string[] = []
  #dead: ReadonlySet<string> = new Set()
  readonly #neighbors: NeighborNodes
  /** Of the last plan. */
  #hops: NextHops | undefined
  #members: ReadonlySet<string> = new Set()
  /** Of the last table that the kernel has accepted. */
  #written: { readonly shares: Shares; readonly at: number } | undefined
  /** Undefined during a write, and after one has failed. */
  #inKernel: ForwardingTable | undefined
  /** With a link. */
  #interfaces: readonly string[] = []
  readonly #known = new KnownInterfaces()
  #retryMs = FIRST_RETRY_MS

  constructor(deps: ForwardingClientDeps) {
    this.#deps = deps
    this.#problems = new ForwardingProblems(deps, this.#tested)
    this.#neighbors = new NeighborNodes(deps.nodes)
    // One request at a time, without a pause.
    this.#updates = new Throttle(deps.clock, 0, () => this.#update())
    this.#timer = new DeadlineTimer(deps.clock, () => this.#updates.trigger())
  }

  setOwners(changes: readonly AddressOwners[]): void {
    const { self, clock } = this.#deps
    const released = changes.flatMap(({ ip, owners }) => (owners.length === 0 ? ip : []))
    for (const ip of released) this.#owners.delete(ip)
    this.#state?.history.release(released, clock.now())
    const changed = new Map(
      changes.flatMap(({ ip, owners }) =>
        owners.length > 0 ? [[ip, ownerOfAddress(owners, self)] as const] : [],
      ),
    )
    for (const [ip, owner] of changed) this.#owners.set(ip, owner)
    this.#state?.history.setOwners(changed, clock.now())
    this.#updates.trigger()
  }

  /** Takes all addresses that all nodes should serve. `requested`: also those without a ready pod, the oldest first. */
  setAllNodes(
    addresses: readonly WeightedAddress[],
    requested: readonly string[] = addresses.map(({ ip }) => ip),
  ): void {
    this.#requested = requested
    this.#allNodes = addresses
    this.#updates.trigger()
  }

  setDeadNodes({ nodes }: DeadNodes): void {
    const now = this.#deps.clock.now()
    this.#dead = new Set(nodes.map(({ node }) => node))
    this.#state?.history.setDeadNodes(this.#dead)
    // A node that is back may own the same addresses as before.
    this.#state?.history.setOwners(this.#owners, now)
    this.#state?.planner.setDeadNodes(this.#dead, now)
    this.#updates.trigger()
  }

  /** Takes the MACs of all speakers, each with the address of its speaker, whenever they change. */
  setMacs(macs: readonly (readonly [mac: string, address: string])[]): void {
    // One of them may be back.
    this.#tested.retryFailed()
    this.#neighbors.setMacs(macs, this.#deps.clock.now())
    this.#updates.trigger()
  }

  setMembers(members: readonly MemberSummary[]): void {
    const now = this.#deps.clock.now()
    this.#members = new Set(members.map(({ name }) => name))
    const changed = members.filter(
      ({ name, addresses }) =>
        addresses && this.#neighbors.setAddresses(name, parseIps(addresses), now),
    )
    if (changed.length === 0) return
    // A link may be back.
    this.#tested.retryFailed()
    this.#updates.trigger()
  }

  /** Interfaces on which this node announces. */
  setInterfaces(names: readonly string[]): void {
    this.#interfaces = names
    this.#updates.trigger()
  }

  /** As the kernel has them. */
  get shares(): Shares {
    const { shares = new Map(), at = -Infinity } = this.#written ?? {}
    return this.#deps.clock.now() - at < ALL_NODES_LIFETIME_S * 1000 ? shares : new Map()
  }

  /** Returns whether the node has an address on the segment of this address; true until that is known. */
  isNeighbor(ip: string, node: string): boolean {
    return this.#hops?.isNeighbor(ip, node) ?? true
  }

  /** Returns whether the owner serves the address alone, because all nodes serve too many others. */
  isWaiting(ip: string): boolean {
    return this.#state?.places.isWaiting(ip) ?? false
  }

  /** Returns the number of open connections that end with this node although their address is on another one. */
  countMovedConnections(): Promise<number> {
    const { self, countConnections } = this.#deps
    const moved = [...this.#owners].flatMap(([ip, owner]) => (owner === self ? [] : ip))
    return countConnections(moved)
  }

  async #update(): Promise<void> {
    const { clock, subnetsOf } = this.#deps
    this.#known.update(this.#interfaces, subnetsOf, clock.now())
    const interfaces = this.#known.names
    // Until all is known, the routes of the previous start stay.
    if (interfaces.length === 0 || !this.#allNodes) return
    if (!this.#state && this.#owners.size === 0) return
    const startedAt = clock.now()
    try {
      this.#state ??= await this.#restore()
      await runInSlices(clock, this.#plan(this.#state, this.#allNodes, interfaces))
      this.#retryMs = FIRST_RETRY_MS
    } catch (error) {
      this.#retryLater(error, startedAt)
    }
  }

  /** A change during a pause can be in a part of the table. It triggers the next update, too. */
  *#plan(
    { history, planner, places }: ForwardingState,
    wanted: readonly WeightedAddress[],
    interfaces: readonly string[],
  ): Steps<Promise<void>> {
    const { clock, self, onPrepared } = this.#deps
    const now = clock.now()
    history.expire(now)
    this.#neighbors.expire(now, this.#members)
    const hops = this.#findHops()
    this.#hops = hops
    const placed = places.assign(this.#requested, now)
    const reachable = wanted.flatMap((it) => (placed.has(it.ip) ? withNeighbors(it, hops) : []))
    planner.makeRoom(placed, now)
    const served = findServed({ history, planner }, reachable, this.#owners)
    // Those that are not set again have no owner.
    planner.setAddresses([], now)
    for (const address of served) {
      planner.setAddress(address, now)
      yield
    }
    const nextStep = Math.min(planner.advance(now) ?? Infinity, this.#neighbors.deadline)
    const allNodes = yield* collectInSteps(planner.plan(hops, now))
    const allNodesIps = new Set(allNodes.map(({ ip }) => ip))
    const allRoutes = yield* collectInSteps(planRoutes(history, hops, now))
    const routes = allRoutes.filter(({ ip }) => !allNodesIps.has(ip))
    const nodes = this.#neighbors.findSenders(this.#known.subnets)
    return this.#write({ routes, allNodes, nodes, interfaces }, now).then((at) => {
      const shares = allNodes.map((it) => [it.ip, countBuckets(it, self, hops.nodes)] as const)
      this.#written = { shares: new Map(shares), at }
      onPrepared()
      const speakers = new Set(nodes.flatMap(({ addresses }) => addresses))
      this.#problems.reportNetwork(hops, speakers, this.#owners)
      void this.#testNodes([...hops.nodes.keys()], Math.min(nextStep, at + REFRESH_MS))
    })
  }

  /** Returns the time of the plan that the kernel has got. */
  async #write(table: ForwardingTable, now: number): Promise<number> {
    const { at = -Infinity } = this.#written ?? {}
    if (now - at < MIN_REWRITE_MS && isDeepStrictEqual(table, this.#inKernel)) return at
    this.#inKernel = undefined
    await this.#deps.setTable(table)
    this.#inKernel = table
    return now
  }

  #findHops(): NextHops {
    const now = this.#deps.clock.now()
    return new NextHops({
      addressesOf: (node) => this.#deps.nodes.get(node)?.addresses ?? [],
      allAddressesOf: (node) => this.#neighbors.addressesOf(node),
      subnets: this.#known.subnets.map(({ subnet }) => subnet),
      isUsable: (address) => this.#tested.isUsable(address, now),
    })
  }

  #retryLater(error: unknown, startedAt: number): void {
    this.#problems.reportFailure(error, startedAt)
    this.#timer.setDelay(this.#retryMs)
    const maxMs = error instanceof RequestFailed ? REFRESH_MS : MAX_UNANSWERED_RETRY_MS
    this.#retryMs = Math.min(2 * this.#retryMs, maxMs)
  }

  /** Tests the nodes whose test is due, beside the updates. `nextStep`: time of the next update. */
  async #testNodes(addresses: readonly string[], nextStep: number): Promise<void> {
    const { clock, testNodes } = this.#deps
    const due = this.#tested.findDue(addresses, clock.now())
    const nextTest = due.length > 0 ? Infinity : this.#tested.nextDue(addresses)
    this.#timer.set(Math.min(nextTest, nextStep))
    if (due.length === 0 || this.#isTesting) return
    this.#isTesting = true
    const startedAt = clock.now()
    try {
      const results = await testNodes(due)
      this.#tested.record(due, results, clock.now())
      // Also tests nodes that have come up meanwhile.
      this.#updates.trigger()
    } catch (error) {
      this.#retryLater(error, startedAt)
    } finally {
      this.#isTesting = false
    }
  }

  /** Reads what the previous process has left in the kernel. */
  async #restore(): Promise<ForwardingState> {
    const { self, clock, fetchRoutes } = this.#deps
    const { previous, buckets, senders } = await fetchRoutes()
    this.#neighbors.restore(senders, clock.now())
    // The previous process has tested these nodes.
    this.#tested.restore(Object.values(previous).flat(), clock.now())
    const state = restoreState(self, { previous, buckets }, this.#neighbors.names)
    state.history.setDeadNodes(this.#dead)
    state.history.setOwners(this.#owners, clock.now())
    state.planner.setDeadNodes(this.#dead, clock.now())
    return state
  }
}
