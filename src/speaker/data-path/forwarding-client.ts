/**
 * Sends the connection filter which nodes get the packets of connections that this node does not know, and which ones serve an
 * address together with its owner. The routes are in the kernel before this node takes an address over: until then, they lead to
 * its owner.
 */
import type { ConnectionFilter } from '../../adapters/http/connection-filter.ts'
import { ownerOfAddress } from '../../core/election/elect-owners.ts'
import { AllNodesPlanner } from '../../core/data-path/all-nodes-planner.ts'
import type { ServedAddress } from '../../core/data-path/all-nodes-planner.ts'
import { NextHops, planRoutes } from '../../core/data-path/forwarding-routes.ts'
import type { ForwardingTable } from '../../core/data-path/forwarding-table.ts'
import { KnownInterfaces } from '../../core/data-path/known-interfaces.ts'
import { OwnerHistory } from '../../core/data-path/owner-history.ts'
import { LIFETIME_S } from '../../core/data-path/tables.ts'
import { TestedNodes } from '../../core/data-path/tested-nodes.ts'
import type { Node } from '../../core/config/model.ts'
import { formatIp } from '../../core/net/ip.ts'
import { rangeContains } from '../../core/net/ip-range.ts'
import type { IpRange } from '../../core/net/ip-range.ts'
import type { Clock } from '../../ports/clock.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'
import type { AddressOwners, DeadNodes } from '../messages/messages.ts'
import { Throttle } from '../throttle.ts'

/** Several times before the routes expire. Also ends the forwarding of UDP. */
const REFRESH_MS = 60_000
/** The container may start later than the speaker. Doubles after each failure. */
const FIRST_RETRY_MS = 1000

export interface ForwardingClientDeps extends Pick<
  ConnectionFilter,
  'setTable' | 'fetchRoutes' | 'testNodes' | 'countConnections'
> {
  readonly clock: Clock
  /** Name of this node. */
  readonly self: string
  /** Node objects by name. */
  readonly nodes: ReadonlyMap<string, Pick<Node, 'addresses'>>
  /** Returns the subnets of an interface; none without a link. */
  readonly subnetsOf: (name: string) => readonly IpRange[]
  /** The kernel has the routes: called after each change. */
  readonly onPrepared: () => void
  /** Takes whether this node can serve addresses together with others. */
  readonly onCanServe: (canServe: boolean) => void
  /** Takes the reason why connections break when an address moves; undefined: they do not. */
  readonly onProblem: (detail: string | undefined) => void
}

/** An address that all nodes serve, without its owners. */
export type SharedAddress = Omit<ServedAddress, 'owner' | 'formerOwners'>

export class ForwardingClient {
  readonly #deps: ForwardingClientDeps
  readonly #updates: Throttle
  readonly #timer: DeadlineTimer
  /** Undefined until the routes of the previous start have been read. */
  #state: { readonly history: OwnerHistory; readonly planner: AllNodesPlanner } | undefined
  readonly #owners = new Map<string, string | undefined>()
  readonly #tested = new TestedNodes()
  #isTesting = false
  /** Undefined: not known yet. */
  #shared: readonly SharedAddress[] | undefined
  #dead: ReadonlySet<string> = new Set()
  /** Address of each speaker by MAC. `leftAt`: it is no member any more. */
  readonly #macs = new Map<string, { readonly address: string; readonly leftAt?: number }>()
  /** With a link. */
  #interfaces: readonly string[] = []
  readonly #known = new KnownInterfaces()
  #retryMs = FIRST_RETRY_MS

  constructor(deps: ForwardingClientDeps) {
    this.#deps = deps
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

  /** Takes all addresses that all nodes serve. */
  setShared(addresses: readonly SharedAddress[]): void {
    this.#shared = addresses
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
    const now = this.#deps.clock.now()
    // One of them may be back.
    this.#tested.retryFailed()
    for (const [mac, { address, leftAt = now }] of this.#macs) {
      this.#macs.set(mac, { address, leftAt })
    }
    for (const [mac, address] of macs) this.#macs.set(mac, { address })
    this.#updates.trigger()
  }

  /** Interfaces on which this node announces. */
  setInterfaces(names: readonly string[]): void {
    this.#interfaces = names
    this.#updates.trigger()
  }

  /** Number of buckets of each node, by address that all nodes serve. */
  get shares(): ReadonlyMap<string, ReadonlyMap<string, number>> {
    return this.#state?.planner.shares ?? new Map()
  }

  /** Returns the number of open connections that end with this node although their address is on another one. */
  countMovedConnections(): Promise<number> {
    const { self, countConnections } = this.#deps
    const moved = [...this.#owners].flatMap(([ip, owner]) => (owner === self ? [] : ip))
    return countConnections(moved)
  }

  async #update(): Promise<void> {
    const { clock, setTable, onPrepared, subnetsOf } = this.#deps
    this.#known.update(this.#interfaces, subnetsOf, clock.now())
    const interfaces = this.#known.names
    // Until all is known, the routes of the previous start stay.
    if (interfaces.length === 0 || !this.#shared) return
    if (!this.#state && this.#owners.size === 0) return
    try {
      this.#state ??= await this.#restore()
      const { history, planner } = this.#state
      const now = clock.now()
      history.expire(now)
      planner.setAddresses(this.#findServed(this.#shared, history, planner), now)
      const nextStep = planner.advance(now)
      const hops = this.#findHops()
      const allNodes = planner.plan(hops, now)
      const shared = new Set(allNodes.map(({ ip }) => ip))
      const routes = planRoutes(history, hops, now).filter(({ ip }) => !shared.has(ip))
      const nodes = this.#findSenders(now)
      await setTable({ routes, allNodes, nodes, interfaces })
      onPrepared()
      this.#reportProblem(hops, new Set(nodes.flatMap(({ addresses }) => addresses)))
      void this.#testNodes([...hops.nodes.keys()], nextStep)
      this.#retryMs = FIRST_RETRY_MS
    } catch (error) {
      this.#reportFailure(error)
    }
  }

  /** Once all nodes have served an address, it stays with the planner: connections can be open on each of them. */
  #findServed(
    shared: readonly SharedAddress[],
    history: OwnerHistory,
    planner: AllNodesPlanner,
  ): ServedAddress[] {
    const addresses = new Map(shared.map((address) => [address.ip, address]))
    return [...new Set([...addresses.keys(), ...planner.addresses])].flatMap((ip) => {
      const owner = this.#owners.get(ip)
      if (owner === undefined) return []
      const byClient = planner.find(ip)?.byClient ?? false
      const address = addresses.get(ip) ?? { ip, byClient, weights: new Map<string, number>() }
      return { ...address, owner, formerOwners: history.previousOf(ip) }
    })
  }

  #findHops(): NextHops {
    const { nodes, clock } = this.#deps
    const now = clock.now()
    return new NextHops({
      addressesOf: (node) => nodes.get(node)?.addresses ?? [],
      subnets: this.#known.subnets,
      isUsable: (address) => this.#tested.isUsable(address, now),
    })
  }

  /** Returns the MACs of the nodes, with their addresses on the segment. */
  #findSenders(now: number): ForwardingTable['nodes'] {
    const { nodes } = this.#deps
    const { subnets } = this.#known
    const addresses = new Map(
      [...nodes.values()].flatMap((node) => {
        const onSegment = node.addresses.filter((ip) => subnets.some((it) => rangeContains(it, ip)))
        const texts = [4, 6].flatMap((family) => {
          const ip = onSegment.find((it) => it.family === family)
          return ip ? formatIp(ip) : []
        })
        return node.addresses.map((ip) => [formatIp(ip), texts] as const)
      }),
    )
    for (const [mac, { leftAt = now }] of this.#macs) {
      // A node whose speaker restarts still forwards packets, and is no member meanwhile.
      if (now - leftAt > LIFETIME_S * 1000) this.#macs.delete(mac)
    }
    return [...this.#macs].map(([mac, { address }]) => {
      return { mac, addresses: addresses.get(address) ?? [] }
    })
  }

  #reportFailure(error: unknown): void {
    this.#deps.onCanServe(false)
    this.#deps.onProblem(
      `its container does not work: ${error instanceof Error ? error.message : String(error)}`,
    )
    this.#timer.setDelay(this.#retryMs)
    this.#retryMs = Math.min(2 * this.#retryMs, REFRESH_MS)
  }

  /** Tests the nodes whose test is due, beside the updates. `nextStep`: time of the next update. */
  async #testNodes(addresses: readonly string[], nextStep = Infinity): Promise<void> {
    const { clock, testNodes } = this.#deps
    const due = this.#tested.findDue(addresses, clock.now())
    const nextTest = due.length > 0 ? Infinity : this.#tested.nextDue(addresses)
    this.#timer.set(Math.min(clock.now() + REFRESH_MS, nextTest, nextStep))
    if (due.length === 0 || this.#isTesting) return
    this.#isTesting = true
    try {
      const reached = await testNodes(due)
      this.#tested.record(due, reached, clock.now())
      // Also tests nodes that have come up meanwhile.
      this.#updates.trigger()
    } catch (error) {
      this.#reportFailure(error)
    } finally {
      this.#isTesting = false
    }
  }

  /** `speakers`: addresses of nodes with a speaker. The others return no test packets. */
  #reportProblem({ unreachable, nodes }: NextHops, speakers: ReadonlySet<string>): void {
    const now = this.#deps.clock.now()
    const canServe = this.#tested.reachesAny([...nodes.keys()], now)
    if (canServe !== undefined) this.#deps.onCanServe(canServe)
    const lost = [...nodes].flatMap(([address, node]) =>
      speakers.has(address) && this.#tested.isLost(address, now) ? node : [],
    )
    const names = [...new Set(lost)].sort().join(', ')
    const others = [...unreachable].sort().join(', ')
    const detail = names
      ? `the network between this node and ${names} drops packets that have the source address of a client. Permit all source addresses on the ports of the nodes (OpenStack: port security), or switch connection forwarding off`
      : others && `no address of ${others} is on the segment of this node`
    this.#deps.onProblem(detail || undefined)
  }

  /** Reads what the previous process has left in the kernel. */
  async #restore(): Promise<{ history: OwnerHistory; planner: AllNodesPlanner }> {
    const { self, clock, fetchRoutes, nodes } = this.#deps
    const { previous, buckets } = await fetchRoutes()
    const names = new Map(
      [...nodes].flatMap(([name, { addresses }]) =>
        addresses.map((ip) => [formatIp(ip), name] as const),
      ),
    )
    // The previous process has tested these nodes.
    this.#tested.restore(Object.values(previous).flat(), clock.now())
    const restored = Object.entries(previous).map(([key, addresses]): [string, string[]] => {
      const owners = addresses.flatMap((address) => names.get(address) ?? [])
      if (!key.includes(' ')) return [key, owners]
      const current = names.get(buckets[key] ?? '') ?? self
      return [key, [current, ...owners.filter((it) => it !== current)]]
    })
    const history = new OwnerHistory(self, new Map(restored))
    const planner = new AllNodesPlanner(self, new Map(restored))
    history.setDeadNodes(this.#dead)
    history.setOwners(this.#owners, clock.now())
    planner.setDeadNodes(this.#dead, clock.now())
    return { history, planner }
  }
}
