/**
 * Sends the connection filter which nodes get the packets of connections that this node does not know, and which ones serve an
 * address together with its owner. The routes are in the kernel before this node takes an address over: until then, they lead to
 * its owner.
 */
import { isDeepStrictEqual } from 'node:util'
import type { ConnectionFilter } from '../../adapters/http/connection-filter.ts'
import { RequestFailed } from '../../adapters/http/local-request.ts'
import { runInSlices } from '../../adapters/process/slices.ts'
import type { Steps } from '../../adapters/process/slices.ts'
import { ownerOfAddress } from '../../core/election/choice/common-rule.ts'
import { countBuckets } from '../../core/data-path/plan/address-buckets.ts'
import { AddressRecords } from '../../core/data-path/plan/address-records.ts'
import type { StepInputs, WeightedAddress } from '../../core/data-path/plan/address-records.ts'
import { AskedPeers } from '../../core/data-path/plan/asked-peers.ts'
import { NextHops } from '../../core/data-path/plan/next-hops.ts'
import { KnownInterfaces } from '../../core/data-path/plan/known-interfaces.ts'
import { NeighborNodes } from '../../core/data-path/plan/neighbor-nodes.ts'
import { groupByAddress } from '../../core/data-path/plan/stored-addresses.ts'
import { LIFETIME_S } from '../../core/data-path/rules/tables.ts'
import { TestedNodes } from '../../core/data-path/plan/tested-nodes.ts'
import type { Node } from '../../core/config/model.ts'
import { formatIp, parseIps } from '../../core/net/ip.ts'
import type { IpRange } from '../../core/net/ip-range.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'
import type { AddressOwners, DeadNodes, MemberSummary } from '../messages/messages.ts'
import { Throttle } from '../throttle.ts'
import type { BgpForwarding } from './bgp-forwarding.ts'
import { ForwardingProblems } from './forwarding-problems.ts'
import type { ForwardingProblemsDeps } from './forwarding-problems.ts'
import { REFRESH_MS, TABLE_WRITES, TableWriter } from './table-writer.ts'
import type { Shares } from './table-writer.ts'

/** The delay doubles after each failure. */
const FIRST_RETRY_MS = 1000
/** While the container does not answer: it may start later than the speaker. A script that fails costs more. */
const MAX_UNANSWERED_RETRY_MS = 2000
/** From the loss of a member to the test of its node: the writes of the failover come first. */
const RETEST_MS = 1000

export interface ForwardingClientDeps
  extends
    ForwardingProblemsDeps,
    Pick<ConnectionFilter, 'setTable' | 'fetchRoutes' | 'testNodes' | 'countConnections'> {
  /** Node objects by name. */
  readonly nodes: ReadonlyMap<string, Pick<Node, 'addresses' | 'cordoned'>>
  /** Returns the subnets of an interface; none without a link. */
  readonly subnetsOf: (name: string) => readonly IpRange[]
  /** The kernel has the routes: called after each change. */
  readonly onPrepared: () => void
  /** Adds the BGP addresses to each table. */
  readonly bgp?: BgpForwarding | undefined
}

type Requests = Pick<StepInputs, 'requested' | 'weighted'>

export class ForwardingClient {
  readonly #deps: ForwardingClientDeps
  readonly #updates: Throttle
  readonly #timer: DeadlineTimer
  readonly #startedAt: number
  readonly #records: AddressRecords
  /** The records include what the previous process has left in the kernel. */
  #isRestored = false
  /** The gossip thread has reported its first election, which may have no address. */
  #hasElected = false
  /** Buckets of the previous process can differ from those of other speakers until this time. Undefined: the first plan will show it. */
  #oldBucketsUntil: number | undefined
  readonly #ready = new AskedPeers()
  readonly #tested = new TestedNodes()
  readonly #problems: ForwardingProblems
  #isTesting = false
  #silent: readonly string[] = []
  #withoutUdp: ReadonlySet<string> = new Set()
  /** Undefined: not known yet. */
  #requests: Requests | undefined
  readonly #neighbors: NeighborNodes
  /** The next hops of the last plan. */
  #hops: NextHops | undefined
  #members: ReadonlySet<string> = new Set()
  #returned: readonly string[] = []
  /** Also the former members, as long as they are nodes. */
  #seenMembers: ReadonlySet<string> = new Set()
  readonly #writer: TableWriter
  /** The interfaces that have a link. */
  #interfaces: readonly string[] = []
  readonly #known = new KnownInterfaces()
  #retryMs = FIRST_RETRY_MS

  constructor(deps: ForwardingClientDeps) {
    this.#deps = deps
    this.#startedAt = deps.clock.now()
    this.#records = new AddressRecords(deps.self)
    this.#problems = new ForwardingProblems(deps, this.#tested)
    this.#neighbors = new NeighborNodes(deps.nodes)
    // One request at a time, without a pause.
    this.#updates = new Throttle(deps.clock, 0, () => this.#update(), { budget: TABLE_WRITES })
    this.#writer = new TableWriter((table) => deps.setTable(table), this.#updates)
    this.#timer = new DeadlineTimer(deps.clock, () => this.#updates.trigger())
  }

  setOwners(changes: readonly AddressOwners[]): void {
    const { self, clock } = this.#deps
    const now = clock.now()
    this.#hasElected = true
    let isUrgent = false
    for (const { ip, owners } of changes) {
      const owner = ownerOfAddress(owners, self)
      isUrgent ||= this.#records.isMove(ip, owner)
      if (owners.length === 0) this.#records.setUnused(ip, now)
      else this.#records.setOwner(ip, owner, now)
    }
    if (isUrgent) this.#updates.trigger()
    else this.#updates.triggerSoon()
  }

  findPreviousOwners(ip: string): string[] {
    return this.#records.findPreviousOwners(ip)
  }

  addPreviousOwners(ip: string, nodes: readonly string[]): void {
    // The address comes from a ServiceL2Status. Another spelling would give it a second route.
    if (parseIps([ip]).map(formatIp)[0] !== ip) return
    const before = this.findPreviousOwners(ip)
    this.#records.addPreviousOwners(ip, nodes, this.#deps.clock.now())
    if (isDeepStrictEqual(before, this.findPreviousOwners(ip))) return
    if (this.#records.isOwn(ip)) this.#updates.trigger()
    else this.#updates.triggerSoon()
  }

  /** Takes all addresses that all nodes should serve. `requested`: also those without a ready pod, the oldest first. */
  setAllNodes(
    addresses: readonly WeightedAddress[],
    requested: readonly string[] = addresses.map(({ ip }) => ip),
  ): void {
    const requests = { requested, weighted: addresses }
    // This is also called for each change of another Service, or of the addresses of a node.
    if (isDeepStrictEqual(requests, this.#requests)) return this.#updates.triggerSoon()
    this.#requests = requests
    this.#updates.trigger()
  }

  /** Takes the addresses whose UDP flows are not forwarded. */
  setWithoutUdp(ips: ReadonlySet<string>): void {
    this.#withoutUdp = ips
    this.#updates.triggerSoon()
  }

  setDeadNodes({ nodes }: DeadNodes): void {
    const namesOf = (some: typeof nodes) => new Set(some.map(({ node }) => node))
    const gone = namesOf(nodes.filter(({ state, mayBeCutOff }) => state === 'gone' && !mayBeCutOff))
    this.#records.setDeadNodes(namesOf(nodes), gone, this.#deps.clock.now())
    this.#ready.forget(gone)
    this.#deps.bgp?.setDeadNodes(nodes)
    this.#silent = nodes.flatMap(({ node, state }) => (state === 'silent' ? node : []))
    this.#updates.trigger()
  }

  /** Takes the MACs of all speakers, each with the address of its speaker, whenever they change. */
  setMacs(macs: readonly (readonly [mac: string, address: string])[]): void {
    // A node that failed its test may be back.
    this.#tested.retryFailed()
    this.#neighbors.setMacs(macs, this.#deps.clock.now())
    this.#updates.trigger()
  }

  setMembers(members: readonly MemberSummary[]): void {
    const now = this.#deps.clock.now()
    const before = this.#members
    this.#members = new Set(members.map(({ name }) => name))
    const lost = before.difference(this.#members)
    if (lost.size > 0) {
      const cordoned = [...lost].filter((node) => this.#deps.nodes.get(node)?.cordoned)
      this.#records.endUdp(lost, new Set(cordoned))
      this.#updates.trigger()
      this.#deps.clock.after(RETEST_MS, () => this.#retest(lost))
    }
    this.#seenMembers = this.#seenMembers.intersection(this.#deps.nodes).union(this.#members)
    const peers = this.#findPeers(now)
    const others = members.filter(({ name }) => name !== this.#deps.self)
    const ready = others.flatMap(({ name, canForward }) => (canForward ? name : []))
    const inHoldDown = members.flatMap(({ name, isInHoldDown }) => (isInHoldDown ? name : []))
    this.#returned = inHoldDown.includes(this.#deps.self) && inHoldDown.length > 1 ? inHoldDown : []
    this.#ready.set(ready, now)
    const changed = members.filter(
      ({ name, addresses }) =>
        addresses && this.#neighbors.setAddresses(name, parseIps(addresses), now),
    )
    if (changed.length === 0 && isDeepStrictEqual(peers, this.#findPeers(now))) return
    // A link or the rules of a node may be back.
    this.#tested.retryFailed()
    this.#updates.trigger()
  }

  /** Interfaces on which this node announces. */
  setInterfaces(names: readonly string[]): void {
    this.#interfaces = names
    this.#updates.trigger()
  }

  /** The part for BGP addresses has changed. */
  setBgpChanged(): void {
    this.#updates.trigger()
  }

  get bgpView(): BgpForwarding['view'] {
    return this.#deps.bgp?.view
  }

  /** The shares that the kernel has. */
  get shares(): Shares {
    return this.#writer.sharesAt(this.#deps.clock.now())
  }

  /** Returns whether the node has an address on the segment of this address; true until that is known. */
  isNeighbor(ip: string, node: string): boolean {
    return this.#hops?.isNeighbor(ip, node) ?? true
  }

  hasFirewall(ip: string, node: string): boolean {
    return this.#hops?.hasFirewall(ip, node) ?? false
  }

  /** Returns whether the owner serves the address alone, because all nodes serve too many others. */
  isWaiting(ip: string): boolean {
    return this.#records.isWaiting(ip)
  }

  /**
   * Returns the number of open connections that end with this node although their address is on other ones. `routed`: the addresses
   * that it announces by BGP.
   */
  countMovedConnections(routed: readonly string[] = []): Promise<number> {
    const { bgp, countConnections } = this.#deps
    const all = new Set([...new Map(this.#records.owners()).keys(), ...(bgp?.forwardedIps ?? [])])
    const others = [...all.difference(new Set(routed))]
    return countConnections(others.filter((ip) => !this.#records.isOwn(ip)))
  }

  async #update(): Promise<void> {
    const { clock, subnetsOf, bgp } = this.#deps
    this.#known.update(this.#interfaces, subnetsOf, clock.now())
    const interfaces = this.#known.names
    // Until all is known, the routes of the previous start stay.
    if (interfaces.length === 0 || !this.#requests) return
    const hasAddresses = !this.#records.owners().next().done || (this.#hasElected && bgp?.isInUse)
    if (!this.#isRestored && !hasAddresses) return
    const startedAt = clock.now()
    try {
      if (!this.#isRestored) await this.#restore()
      if (bgp?.canPlan === false) return
      await runInSlices(clock, this.#plan(this.#requests, interfaces))
      this.#retryMs = FIRST_RETRY_MS
    } catch (error) {
      this.#retryLater(error, startedAt)
    }
  }

  /** A change during a pause can be in a part of the table. It triggers the next update, too. */
  *#plan(requests: Requests, interfaces: readonly string[]): Steps<Promise<void>> {
    const { clock, self, onPrepared, bgp } = this.#deps
    const now = clock.now()
    this.#neighbors.expire(now, this.#members)
    // Unnamed next hops end after LIFETIME_S: a node whose speaker has not returned by then has lost its rules.
    const names = now - this.#startedAt < LIFETIME_S * 1000 ? this.#neighbors.names : undefined
    const failing = [...(this.#hops?.nodes ?? [])].flatMap(([address, node]) => {
      if (this.#tested.hasPassed(address) !== false) return []
      // An unnamed node may have got its name since the last plan.
      return node === address ? (names?.get(address) ?? node) : node
    })
    const hops = this.#findHops()
    this.#hops = hops
    const silent = this.#silent
    const withoutUdp = this.#withoutUdp
    const inputs = {
      ...requests,
      ...this.#findPeers(now),
      failing,
      silent,
      withoutUdp,
      names,
      hops,
    }
    const { routes, allNodes, switchAt } = yield* this.#records.step(inputs, now)
    const { subnets } = this.#known
    const addressesOf = (node: string) => this.#neighbors.addressesOf(node)
    const search =
      bgp && (yield* bgp.plan({ routes, allNodes }, { ...inputs, subnets, addressesOf }))
    this.#oldBucketsUntil ??= switchAt === Infinity ? now : switchAt
    const hasOldBuckets = now < this.#oldBucketsUntil && switchAt < Infinity
    const nextStep = Math.min(switchAt, this.#neighbors.deadline)
    const nodes = this.#neighbors.findSenders(subnets)
    const shares = new Map(allNodes.map((it) => [it.ip, countBuckets(it, self, hops.nodes)]))
    // The silent nodes can change during the plan.
    const dropsUnknown = silent.length + this.#silent.length > 0
    const table = { routes, allNodes, nodes, interfaces, dropsUnknown, ...search }
    return this.#writer.write(table, shares, now).then(() => {
      // The routes lack a node until its first test.
      const isTested = [...hops.nodes.keys()].every(
        (it) => this.#tested.hasPassed(it) !== undefined,
      )
      if (isTested && !hasOldBuckets) onPrepared()
      bgp?.setWritten()
      const speakers = new Set(nodes.flatMap(({ addresses }) => addresses))
      this.#problems.reportNetwork(hops, speakers, this.#records.owners())
      void this.#testNodes([...hops.nodes.keys()], Math.min(nextStep, this.#writer.refreshAt))
    })
  }

  /** Gossip finds no dead node behind a switch that answers ARP for it, nor behind a firewall that drops all probes. */
  #retest(lost: ReadonlySet<string>): void {
    const hops = [...(this.#hops?.nodes ?? [])].filter(([, node]) => lost.has(node))
    for (const [address] of hops) this.#tested.retest(address)
    if (hops.length > 0) this.#updates.trigger()
  }

  #findPeers(now: number): Pick<StepInputs, 'ready' | 'returned'> {
    return { ready: this.#ready.find(now), returned: this.#returned }
  }

  #findHops(): NextHops {
    const now = this.#deps.clock.now()
    return new NextHops({
      addressesOf: (node) => this.#deps.nodes.get(node)?.addresses ?? [],
      allAddressesOf: (node) => this.#neighbors.addressesOf(node),
      subnets: this.#known.subnets.map(({ subnet }) => subnet),
      dropsOneSided: (address) => this.#tested.dropsOneSided(address),
      // Gossip reports no death of a node that only the previous process has known.
      isUsable: (address, node) =>
        this.#tested.isUsable(address, now) &&
        (this.#seenMembers.has(node) || this.#tested.hasPassed(address) === true),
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
  async #restore(): Promise<void> {
    const { self, clock, fetchRoutes, bgp } = this.#deps
    const stored = await fetchRoutes()
    this.#neighbors.restore(stored.senders, clock.now())
    // The previous process has tested these nodes.
    const tested = [...Object.values(stored.previous), stored.searchNodes ?? []]
    this.#tested.restore(tested.flat(), clock.now())
    bgp?.restore(stored)
    const addresses = groupByAddress(stored, self, this.#neighbors.names)
    this.#records.restore(addresses, this.#startedAt, clock.now())
    if (addresses.every(({ buckets }) => !buckets)) this.#oldBucketsUntil = -Infinity
    this.#isRestored = true
  }
}
