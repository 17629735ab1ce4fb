/**
 * All that a speaker remembers for open connections: one record for each address. What the previous process has left in the kernel
 * becomes ordinary records at the start. address-record.ts has the states of a record.
 */
import { AddressBuckets } from './address-buckets.ts'
import { SETTLE_MS, assignSlots } from './all-nodes-slots.ts'
import { KEPT_MS } from './address-record.ts'
import type { AddressRecord } from './address-record.ts'
import { moveBuckets } from './bucket-moves.ts'
import type { WeightedAddress } from './bucket-moves.ts'
import { ALL_NODES_LIFETIME_S } from '../rules/all-nodes-rules.ts'
import { choosePeers } from './peer-node.ts'
import type { AllNodesAddress, ForwardingRoute, ForwardingTable } from '../forwarding-table.ts'
import type { NextHops } from './next-hops.ts'
import { OwnerHistory } from './owner-history.ts'
import { MAX_PREVIOUS } from '../forwarding-table.ts'
import type { StoredAddress } from './stored-addresses.ts'

export interface StepInputs {
  /** The addresses that all nodes should serve, those of the oldest Service first. */
  readonly requested: readonly string[]
  /** The requested addresses that have pods. */
  readonly weighted: readonly WeightedAddress[]
  /** Nodes that may be asked after the known owners (peer-node.ts). */
  readonly ready: ReadonlySet<string>
  /** While this node is in hold-down, all members that are. */
  readonly returned?: readonly string[]
  /** Nodes whose last network test has failed. */
  readonly failing?: readonly string[]
  /** Dead nodes that may be back soon. They are asked last, so that their connections go on before gossip has found them again. */
  readonly silent?: readonly string[]
  /** Addresses that BGP announces, too. Any node can get their packets. */
  readonly routed?: ReadonlySet<string> | undefined
  /** Addresses whose Services have switched the forwarding of UDP off. */
  readonly withoutUdp?: ReadonlySet<string>
  /** Names of the nodes by address. Undefined: the nodes without a name are no longer awaited. */
  readonly names?: ReadonlyMap<string, string> | undefined
  readonly hops: Pick<NextHops, 'find' | 'findUnnamed' | 'isNeighbor' | 'hasFirewall'>
}

export interface Plan extends Pick<ForwardingTable, 'routes' | 'allNodes'> {
  /** When buckets move next; Infinity: never. */
  readonly switchAt: number
  /** The nodes to which this one passes packets without a deadline: those of buckets, and those that it asks about new UDP flows. */
  readonly inUse: ReadonlySet<string>
}

export class AddressRecords {
  readonly #self: string
  readonly #records = new Map<string, AddressRecord>()
  #dead: ReadonlySet<string> = new Set()
  #gone: ReadonlySet<string> = new Set()

  constructor(self: string) {
    this.#self = self
  }

  /** Returns the addresses that the election lists; with `among`, only those of them. */
  listUsed(among: Iterable<string> = this.#records.keys()): IteratorObject<string> {
    return Iterator.from(among).filter((ip) => this.isUsed(ip))
  }

  listOwn(): string[] {
    const ips: string[] = []
    this.#records.forEach(({ owner }, ip) => owner === this.#self && ips.push(ip))
    return ips
  }

  isUsed(ip: string): boolean {
    return (this.#records.get(ip)?.use.is ?? 'unused') !== 'unused'
  }

  ownerOf(ip: string): string | undefined {
    return this.#records.get(ip)?.owner
  }

  /** Returns whether the address has buckets, or requests a slot for them. */
  isAllNodes(ip: string): boolean {
    const record = this.#records.get(ip)
    return record !== undefined && (record.slot.is !== 'none' || record.buckets !== undefined)
  }

  /** Returns whether open connections can depend on the next plan, if the address gets this owner. */
  isMove(ip: string, owner: string | undefined): boolean {
    const record = this.#records.get(ip)
    if (!record || record.owner === owner) return false
    return this.isAllNodes(ip) || record.history.owners.length > 0 || record.owner !== undefined
  }

  isOwn(ip: string): boolean {
    return this.ownerOf(ip) === this.#self
  }

  isWaiting(ip: string): boolean {
    return this.#records.get(ip)?.slot.is === 'waiting'
  }

  /** Returns the other nodes that have owned the address, the latest first. */
  findPreviousOwners(ip: string): string[] {
    const record = this.#records.get(ip)
    const reported = record?.reported?.filter((node) => !this.#gone.has(node)) ?? []
    return record?.history.findPrevious(reported) ?? []
  }

  /** Takes an owner and the result of its `findPreviousOwners`. */
  addPreviousOwners(ip: string, nodes: readonly string[], now: number): void {
    const record = this.#open(ip, now)
    const all = new Set([...nodes, ...(record.reported ?? [])])
    record.reported = [...all].slice(0, MAX_PREVIOUS + 1)
  }

  /** Restores the owners and buckets that the kernel has had since `startedAt`. Call it before the first `step`. */
  restore(stored: readonly StoredAddress[], startedAt: number, now: number): void {
    const isJustStarted = now - startedAt < ALL_NODES_LIFETIME_S * 1000
    for (const { ip, previous, unnamed, buckets } of stored) {
      const record = this.#open(ip, startedAt)
      record.unnamed = unnamed
      record.history.addEarlier(previous)
      if (!buckets) continue
      // When all speakers restart, this one can get a bucket before it knows its peers. The other buckets name them.
      const others = new Set(buckets.flat().filter((node) => node !== this.#self))
      if (others.size <= MAX_PREVIOUS) record.history.addEarlier([...others])
      record.buckets = new AddressBuckets(this.#self, (i) => {
        const history = new OwnerHistory(this.#self)
        history.add(buckets[i]?.[0] ?? this.#self, now)
        history.addEarlier(buckets[i] ?? [])
        return history
      })
      if (record.use.is === 'starting' && isJustStarted) record.use = { is: 'restored', since: now }
      // The kernel also has the buckets of addresses without a slot. So an address that several nodes serve counts as older.
      const isSpread = new Set(buckets.map(([node]) => node)).size > 1
      record.slot = { is: 'assigned', since: startedAt - SETTLE_MS * (isSpread ? 2 : 1) }
    }
    this.setDeadNodes(this.#dead, this.#gone, now)
  }

  /** `owner` is undefined if no candidate is alive. */
  setOwner(ip: string, owner: string | undefined, now: number): void {
    const record = this.#open(ip, now)
    if (record.use.is === 'unused') record.use = { is: 'starting', since: now }
    record.owner = owner
    if (this.#isAlive(owner)) record.history.add(owner, now)
  }

  setUnused(ip: string, now: number): void {
    const record = this.#records.get(ip)
    if (!record || record.use.is === 'unused') return
    record.use = { is: 'unused', since: now }
    record.owner = undefined
  }

  /** A dead node serves nothing. `gone`: those of them whose connections are lost; the others are asked again when they are back. */
  setDeadNodes(dead: ReadonlySet<string>, gone: ReadonlySet<string>, now: number): void {
    this.#dead = dead
    this.#gone = gone
    for (const { owner, history, buckets } of this.#records.values()) {
      history.forget(gone)
      buckets?.forget(gone)
      // A node that is back may own the same addresses as before.
      if (this.#isAlive(owner)) history.add(owner, now)
    }
  }

  /** Takes nodes whose speakers have stopped, and those of them that are cordoned. Call it before their addresses get other owners. */
  endUdp(nodes: ReadonlySet<string>, cordoned: ReadonlySet<string>): void {
    for (const { history, buckets } of this.#records.values()) {
      history.endUdp(nodes, cordoned)
      buckets?.endUdp(nodes, cordoned)
    }
  }

  /**
   * Advances the states of all records, and returns what the kernel should have. Pauses after each address: thousands take long.
   * `only`: leaves all other addresses alone. None of them may pass `isAllNodes`, since the slots are shared.
   */
  *step(
    {
      requested,
      weighted,
      ready,
      returned = [],
      failing = [],
      silent = [],
      routed,
      withoutUdp,
      names,
      hops,
    }: StepInputs,
    now: number,
    only?: ReadonlySet<string>,
  ): Generator<void, Plan> {
    if (!only) {
      // -Infinity: the record of an address that is only requested counts as expired, so it puts nothing into the kernel.
      const requestedRecords = new Set(requested.map((ip) => this.#open(ip, -Infinity)))
      assignSlots(this.#records.values(), requestedRecords, now)
    }
    const byIp = new Map(weighted.map((it) => [it.ip, it]))
    const routes: ForwardingRoute[] = []
    const allNodes: AllNodesAddress[] = []
    const inUse = new Set<string>()
    let switchAt = Infinity
    for (const ip of only ?? this.#records.keys()) {
      const record = this.#records.get(ip)
      if (!record) continue
      if (record.use.is === 'unused' && now - record.use.since >= KEPT_MS) {
        this.#forget(ip, record)
        continue
      }
      // Without an owner, the buckets would follow no drain and no pod. The search finds their connections.
      if (record.use.is === 'unused' && record.slot.is === 'none' && routed?.has(ip))
        record.buckets = undefined
      const assigned = record.slot.is === 'assigned' ? byIp.get(ip) : undefined
      moveBuckets(ip, record, assigned, { self: this.#self, dead: this.#dead, returned, hops }, now)
      this.#learnNames(record, names)
      const { history, buckets, unnamed = [] } = record
      const peers = choosePeers(ready, record.reported).concat(unnamed)
      const further = history.findPrevious(peers)
      const hasUdp = !withoutUdp?.has(ip)
      const isOwn = record.owner === this.#self
      if (isOwn && hasUdp) for (const node of history.findUdpOwners(now)) inUse.add(node)
      if (isOwn || routed?.has(ip)) for (const node of buckets?.serving ?? []) inUse.add(node)
      const order = { further, failing: [...failing, ...silent] }
      // While an address has no live owner, a silent node keeps its buckets. It must get no new connections.
      const askedSilent = silent.filter((node) => !buckets?.serving.includes(node))
      const findHop = (node: string) => {
        if (unnamed.includes(node)) return hops.findUnnamed(node)
        return this.#dead.has(node) && !askedSilent.includes(node) ? undefined : hops.find(ip, node)
      }
      if (buckets) {
        // The nodes must have passed their test before a failure brings a bucket to this one.
        for (const node of further) findHop(node)
        // An owner serves the buckets of the nodes that it cannot reach.
        const plan = buckets.plan(findHop, order, now)
        allNodes.push({ ip, ...plan, udp: hasUdp ? plan.udp : plan.udp.map(() => 0) })
        switchAt = Math.min(switchAt, buckets.switchAt)
      } else {
        const isReachable = (node: string) => findHop(node) !== undefined
        const asked = history.findAsked(order, isReachable, now)
        const nodes = asked.nodes.flatMap((node) => findHop(node) ?? [])
        routes.push({ ip, nodes, udp: hasUdp ? asked.udp : 0 })
      }
      yield
    }
    return { routes, allNodes, switchAt, inUse }
  }

  #learnNames(record: AddressRecord, names: StepInputs['names']): void {
    const { history, unnamed } = record
    if (!unnamed) return
    history.addEarlier(unnamed.map((it) => names?.get(it)).filter((it) => this.#isAlive(it)))
    record.unnamed = names && unnamed.filter((it) => !names.has(it))
  }

  /** An address keeps its slot as long as a Service requests one. */
  #forget(ip: string, record: AddressRecord): void {
    if (record.slot.is === 'none') this.#records.delete(ip)
    record.history = new OwnerHistory(this.#self)
    record.buckets = record.reported = record.unnamed = undefined
  }

  /** Returns the record of an address. A new record is `unused` from the time `since`. */
  #open(ip: string, since: number): AddressRecord {
    const record = this.#records.get(ip) ?? {
      use: { is: 'unused', since },
      slot: { is: 'none', since },
      history: new OwnerHistory(this.#self),
    }
    this.#records.set(ip, record)
    return record
  }

  #isAlive(node: string | undefined): node is string {
    return node !== undefined && !this.#dead.has(node)
  }
}
