/**
 * Plans the forwarding table from the records of the addresses and from what is known about the
 * other nodes.
 */
import type { Steps } from '../../core/steps.ts'
import type { Node } from '../../core/config/model.ts'
import type { ForwardingTable } from '../../core/data-path/forwarding-table.ts'
import { countBuckets } from '../../core/data-path/plan/address-buckets.ts'
import type { AddressRecords, StepInputs } from '../../core/data-path/plan/address-records.ts'
import { chooseDeadlineMode } from '../../core/data-path/plan/deadline-mode.ts'
import type { DeadlineMode } from '../../core/data-path/plan/deadline-mode.ts'
import { KnownInterfaces } from '../../core/data-path/plan/known-interfaces.ts'
import type { NodeMacs } from '../../core/data-path/plan/node-macs.ts'
import { NextHops } from '../../core/data-path/plan/next-hops.ts'
import { isSilent } from '../../core/data-path/plan/peer-node.ts'
import { groupByAddress } from '../../core/data-path/plan/stored-addresses.ts'
import type { StoredRoutes } from '../../core/data-path/rules/stored-routes.ts'
import { LIFETIME_S } from '../../core/data-path/rules/tables.ts'
import type { Clock } from '../../ports/clock.ts'
import type { BgpForwarding } from './bgp-forwarding.ts'
import type { NetworkTests } from './network-tests.ts'
import type { PeerNodes } from './peer-nodes.ts'
import type { Shares, TableWriter } from './table-writer.ts'

export interface ForwardingPlannerDeps {
  readonly clock: Clock
  /** Name of this node. */
  readonly self: string
  /** Node objects by name. */
  readonly nodes: ReadonlyMap<string, Pick<Node, 'addresses'>>
  readonly records: AddressRecords
  readonly macs: NodeMacs
  readonly peers: PeerNodes
  readonly tests: NetworkTests
  readonly writer: Pick<TableWriter, 'accepted'>
  readonly bgp?: BgpForwarding | undefined
}

/** What the Services ask for. */
export type Requests = Pick<StepInputs, 'requested' | 'weighted' | 'withoutUdp'>

type Routes = ForwardingTable['routes']

interface NodeInputs extends ReturnType<PeerNodes['findPlanInputs']> {
  /** Names of the nodes by address. */
  readonly names: ReadonlyMap<string, string> | undefined
  /** Nodes whose last network test has failed. */
  readonly failing: readonly string[]
  readonly silent: readonly string[]
  readonly hops: NextHops
}

export interface ForwardingPlan {
  readonly table: ForwardingTable
  readonly shares: Shares
  readonly inputs: StepInputs & NodeInputs
  /** Number of the nodes that the table depends on. `hasFirewall` can add more to `inputs.hops`. */
  readonly nodeCount: number
  /**
   * With this table, the node can take addresses over. False while the routes lack a node that has
   * no test result yet, or while buckets of the previous process can differ from those of other
   * speakers.
   */
  readonly isComplete: boolean
  /** Time at which the plan changes even if its inputs do not. */
  readonly nextStep: number
}

export class ForwardingPlanner {
  readonly interfaces = new KnownInterfaces()
  readonly #deps: ForwardingPlannerDeps
  readonly #startedAt: number
  #isRestored = false
  /** End of the buckets of the previous process. Undefined: the first plan will show it. */
  #oldBucketsUntil: number | undefined
  #hops: NextHops | undefined
  #inUse: ReadonlySet<string> = new Set()
  #hasOldDeadlines = false

  constructor(deps: ForwardingPlannerDeps) {
    this.#deps = deps
    this.#startedAt = deps.clock.now()
  }

  /** True if the records include what the previous process has left in the kernel. */
  get isRestored(): boolean {
    return this.#isRestored
  }

  /** The next hops of the last plan. */
  get hops(): NextHops | undefined {
    return this.#hops
  }

  /** The nodes that get packets without a deadline, by the last plan. They are tested more often. */
  get inUse(): ReadonlySet<string> {
    return this.#inUse
  }

  /** Takes what the previous process has left in the kernel. */
  restore(stored: StoredRoutes): void {
    const { self, clock, records, macs, peers, tests, bgp } = this.#deps
    macs.restore(stored.senders, clock.now())
    // The previous process has tested these nodes.
    const tested = [...Object.values(stored.previous), stored.searchNodes ?? []]
    tests.results.restore(tested.flat(), clock.now())
    bgp?.restore(stored)
    const addresses = groupByAddress(stored, self, peers.names)
    records.restore(addresses, this.#startedAt, clock.now())
    if (addresses.every(({ buckets }) => !buckets)) this.#oldBucketsUntil = -Infinity
    this.#isRestored = true
  }

  /**
   * Requests a restart of all deadlines. Call it when an address has left this node: no
   * confirmation ends its deadlines any more, so they would reset their connections when it
   * returns.
   */
  restartDeadlines(): void {
    this.#hasOldDeadlines = true
  }

  /**
   * Plans the next table. Other work of the thread runs at each `yield*`, so a change at that time
   * may reach only a part of the table. Such a change also triggers the next plan.
   */
  *plan(requests: Requests, now: number): Steps<ForwardingPlan> {
    const { self, macs, peers, tests, bgp } = this.#deps
    const routed = bgp && (yield* bgp.findAddresses())

    macs.expire(now)
    peers.expireAddresses(now)
    const inputs = { ...requests, ...this.#readNodes(now), routed }
    const { hops } = inputs
    this.#hops = hops
    // Read the test results before the next pause, because later ones are not in this table.
    const tested = tests.results.listTested()

    const { table, switchAt } = yield* this.#planTable(inputs, now)

    const mode = this.#chooseDeadlineMode(inputs, now)
    if (mode === 'restart') this.#hasOldDeadlines = false

    // The first plan shows when the buckets of the previous process are replaced.
    this.#oldBucketsUntil ??= switchAt === Infinity ? now : switchAt
    const hasOldBuckets = now < this.#oldBucketsUntil && switchAt < Infinity

    return {
      table:
        mode === 'on'
          ? { ...table, hasDeadline: true }
          : { ...table, routes: withoutLikelyNodes(table.routes) },
      shares: new Map(table.allNodes.map((it) => [it.ip, countBuckets(it, self, hops.nodes)])),
      inputs,
      nodeCount: hops.nodes.size,
      isComplete: tested.isSupersetOf(hops.nodes) && !hasOldBuckets,
      nextStep: mode === 'restart' ? now : Math.min(switchAt, peers.nextDeadline),
    }
  }

  /**
   * Plans the routes of some addresses with the inputs of the last plan. Returns undefined if they
   * need a node that this plan has not, since the tests and the deadlines depend on all nodes.
   */
  *planRoutes(
    ips: ReadonlySet<string>,
    { inputs, table, nodeCount }: ForwardingPlan,
    now: number,
  ): Steps<Routes | undefined> {
    const { records, bgp } = this.#deps
    const { routes, inUse } = yield* records.step(inputs, now, ips)
    if (inputs.hops.nodes.size > nodeCount) return undefined
    this.#inUse = this.#inUse.union(inUse)
    const all = bgp ? yield* bgp.planRoutes(routes, ips) : routes
    return table.hasDeadline ? all : withoutLikelyNodes(all)
  }

  /** Returns what is known about the other nodes at the start of a plan. */
  #readNodes(now: number): NodeInputs {
    const { peers, tests } = this.#deps
    // The previous process has left next hops without node names. Look for their names only for
    // LIFETIME_S: a node whose speaker has not returned by then has lost its rules.
    const names = now - this.#startedAt < LIFETIME_S * 1000 ? peers.names : undefined
    return {
      names,
      failing: tests.findFailing(names),
      hops: this.#findHops(now),
      silent: [...peers.select(isSilent)],
      ...peers.findPlanInputs(now),
    }
  }

  /** Plans the routes and buckets of layer 2, and then adds the search for BGP addresses. */
  *#planTable(
    inputs: StepInputs & NodeInputs,
    now: number,
  ): Steps<{ table: ForwardingTable; switchAt: number }> {
    const { records, macs, peers, bgp } = this.#deps
    const { routes, allNodes, switchAt, inUse } = yield* records.step(inputs, now)
    this.#inUse = inUse

    const { subnets, names: interfaces } = this.interfaces
    const addressesOf = (node: string) => peers.addressesOf(node)
    const search =
      bgp && (yield* bgp.plan({ routes, allNodes }, { ...inputs, subnets, addressesOf }))

    const nodes = macs.findSenders(subnets)
    // A node can fall silent or return during the pauses above, so both moments count.
    const hadSilentNode = inputs.silent.length > 0
    const hasSilentNode = peers.select(isSilent).size > 0
    const dropsUnknown = hadSilentNode || hasSilentNode
    return { table: { routes, allNodes, nodes, interfaces, dropsUnknown, ...search }, switchAt }
  }

  #chooseDeadlineMode({ hops, confirming }: NodeInputs, now: number): DeadlineMode {
    const { tests, writer } = this.#deps
    const usable = [...hops.nodes].filter(([address]) => tests.results.isUsable(address, now))
    return chooseDeadlineMode({
      filterConfirms: writer.accepted.confirms,
      hasOldDeadlines: this.#hasOldDeadlines,
      nodes: usable.map(([address, node]) => ({
        confirms: confirming.has(node),
        hasPassedTest: tests.results.hasPassed(address) === true,
      })),
    })
  }

  #findHops(now: number): NextHops {
    const { nodes, peers, tests } = this.#deps
    return new NextHops({
      addressesOf: (node) => nodes.get(node)?.addresses ?? [],
      allAddressesOf: (node) => peers.addressesOf(node),
      subnets: this.interfaces.subnets.map(({ subnet }) => subnet),
      dropsOneSided: (address) => tests.results.dropsOneSided(address),
      // A node that only the previous process has known must pass its test, because gossip would
      // not report its death.
      isUsable: (address, node) =>
        tests.results.isUsable(address, now) &&
        (peers.get(node).wasMember === true || tests.results.hasPassed(address) === true),
    })
  }
}

/** Removes the likely nodes, which a connection filter from before the deadlines would refuse. */
const withoutLikelyNodes = (routes: Routes): Routes =>
  routes.map(({ likelyNodes: _, ...route }) => route)
