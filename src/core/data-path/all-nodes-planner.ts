/**
 * Which node serves which bucket of the addresses that all nodes serve, now and before. The buckets of an address have owners,
 * as addresses have (owner-history.ts).
 *
 * The speakers learn of a change at different times. So a bucket first gets its new node in the history of all speakers, and
 * SWITCH_MS later the owner of the address passes packets there. The new node then knows which nodes had the bucket before. A
 * dead node loses its buckets at once.
 */
import { BUCKETS, assignBuckets } from './buckets.ts'
import type { NextHops } from './forwarding-routes.ts'
import { FORWARDING_MAPS } from './forwarding-table.ts'
import type { AllNodesAddress } from './forwarding-table.ts'
import { KEPT_MS, OwnerHistory } from './owner-history.ts'

const SWITCH_MS = 1000
/**
 * The owners serve the others alone. Each address has more than a thousand elements in the kernel: with many of them, the
 * connection filter would not answer in time, and connection forwarding would end for all addresses.
 */
export const MAX_ALL_NODES_ADDRESSES = 100
/** Beyond that, for KEPT_MS: a new address must not end the connections of one that has left its place. */
const MAX_LEAVING = 50

export interface ServedAddress {
  readonly ip: string
  readonly owner: string
  /** Number of ready pods, by the nodes that can serve. None: the owner serves alone. */
  readonly weights: ReadonlyMap<string, number>
  /** All connections of a client go to the same node. */
  readonly byClient: boolean
  /** Nodes that owned the address before all nodes served it, the latest first. */
  readonly formerOwners: readonly string[]
}

interface Buckets {
  readonly address: ServedAddress
  /** Result of `assignBuckets`, with its input as text. */
  readonly assigned?: { readonly weights: string; readonly nodes: readonly string[] }
  /** Node of each bucket. */
  readonly current: readonly string[]
  /** Nodes from `switchAt` on. */
  readonly next: readonly string[]
  readonly switchAt: number
  /** When the address lost its owner. */
  readonly unownedSince?: number
}

/** The costly part of the plan of one address, with its inputs beside the history. */
interface Planned {
  readonly current: readonly string[]
  /** By node. */
  readonly hops: ReadonlyMap<string, string | undefined>
  readonly numbered: Pick<AllNodesAddress, 'current' | 'previous' | 'nodes'>
}

const keyOf = (ip: string, bucket: number): string => `${ip} ${bucket}`
const fill = (node: string): string[] => Array<string>(BUCKETS).fill(node)

export class AllNodesPlanner {
  readonly #self: string
  readonly #history: OwnerHistory
  readonly #restored: ReadonlyMap<string, readonly string[]>
  readonly #buckets = new Map<string, Buckets>()
  /** Those of the history, by address: a lookup by a new string takes several times as long. */
  readonly #keys = new Map<string, readonly string[]>()
  /** By address, until its history changes. Each change of any Service asks for a plan. */
  readonly #planned = new Map<string, Planned>()
  /** Since when all nodes should not serve an address any more, the earliest first. */
  readonly #leftAt = new Map<string, number>()
  /** Addresses of `#restored` that this process has not served yet. */
  readonly #former: Set<string>
  #formerEndsAt: number | undefined
  #dead: ReadonlySet<string> = new Set()

  /** `restored`: nodes of each bucket, the latest first. The key is an address with a bucket, such as `10.0.0.1 5`. */
  constructor(self: string, restored: ReadonlyMap<string, readonly string[]> = new Map()) {
    this.#self = self
    this.#restored = restored
    this.#history = new OwnerHistory(self, restored)
    this.#former = new Set([...restored.keys()].flatMap((key) => /^(\S+) /.exec(key)?.[1] ?? []))
  }

  /** Returns the address as it was last set, also without an owner. */
  find(ip: string): ServedAddress | undefined {
    return this.#buckets.get(ip)?.address
  }

  /** Also those of the previous process: connections to them can be open on all nodes. */
  get addresses(): Iterable<string> {
    return [...this.#buckets.keys(), ...this.#former]
  }

  /** Returns this node for an address that only the previous process has served: clients may still send here. */
  findFormerOwner(ip: string): string | undefined {
    return this.#former.has(ip) ? this.#self : undefined
  }

  /** Takes all addresses that have an owner. The others keep their nodes for a while: connections can be open. */
  setAddresses(addresses: readonly ServedAddress[], now: number): void {
    const ips = new Set(addresses.map(({ ip }) => ip))
    for (const ip of this.#buckets.keys()) if (!ips.has(ip)) this.#setUnowned(ip, now)
    for (const address of addresses) this.setAddress(address, now)
  }

  /**
   * Makes room for the addresses that all nodes should serve. Forgets those of the others that were wanted longest ago: their
   * open connections on other nodes break.
   */
  makeRoom(wanted: ReadonlySet<string>, now: number): void {
    for (const ip of wanted) this.#leftAt.delete(ip)
    for (const ip of this.addresses) {
      if (!wanted.has(ip) && !this.#leftAt.has(ip)) this.#leftAt.set(ip, now)
    }
    for (const [ip, leftAt] of this.#leftAt) {
      const limit = MAX_ALL_NODES_ADDRESSES + (now - leftAt < KEPT_MS ? MAX_LEAVING : 0)
      if (wanted.size + this.#leftAt.size > limit) this.#remove(ip)
    }
  }

  /** The kernels of these nodes do not answer, so their connections are lost. */
  setDeadNodes(dead: ReadonlySet<string>, now: number): void {
    const before = this.#dead
    this.#dead = dead
    this.#history.setDeadNodes(dead)
    for (const [ip, { hops }] of this.#planned) {
      if (dead.has(this.#self) || !dead.isDisjointFrom(hops)) this.#planned.delete(ip)
    }
    for (const { address, next, unownedSince } of [...this.#buckets.values()]) {
      // A node that is back may have kept its buckets.
      if (next.some((node) => before.has(node))) this.#setHistory(address.ip, next, now)
      this.setAddress(address, now)
      if (unownedSince !== undefined) this.#setUnowned(address.ip, unownedSince)
    }
  }

  /** Switches the buckets that are due. Returns the time of the next ones; undefined: none. */
  advance(now: number): number | undefined {
    for (const [ip, { unownedSince = now }] of this.#buckets) {
      if (now - unownedSince >= KEPT_MS) this.#remove(ip)
    }
    this.#formerEndsAt ??= now + KEPT_MS
    if (now >= this.#formerEndsAt) for (const ip of this.#former) this.#remove(ip)
    const deadlines = [...this.#buckets].flatMap(([ip, buckets]) => {
      if (buckets.current === buckets.next) return []
      if (buckets.switchAt > now) return buckets.switchAt
      this.#buckets.set(ip, { ...buckets, current: buckets.next })
      return []
    })
    return deadlines.length > 0 ? Math.min(...deadlines) : undefined
  }

  /** Lazy: a hundred addresses take long. */
  *plan(hops: Pick<NextHops, 'find'>, now: number): Generator<AllNodesAddress, void> {
    for (const [ip, { address, current }] of this.#buckets) {
      const last = this.#planned.get(ip)
      const isSame =
        last?.current === current &&
        [...last.hops].every(([node, it]) => hops.find(ip, node) === it)
      const planned = isSame ? last : this.#number(ip, current, hops)
      this.#planned.set(ip, planned)
      const udp = this.#keysOf(ip).map((key) => (this.#history.hasUdp(key, now) ? 1 : 0))
      yield { ip, byClient: address.byClient, ...planned.numbered, udp }
    }
  }

  #number(ip: string, current: readonly string[], hops: Pick<NextHops, 'find'>): Planned {
    const found = new Map<string, string | undefined>()
    const nodes: string[] = []
    const numbers = new Map([[this.#self, 0]])
    const numberOf = (node: string): number => {
      if (!numbers.has(node)) {
        const hop = hops.find(ip, node)
        found.set(node, hop)
        numbers.set(node, hop === undefined ? 0 : nodes.push(hop))
      }
      return numbers.get(node) ?? 0
    }
    const previous = this.#keysOf(ip).map((key) =>
      this.#history
        .previousOf(key)
        .map(numberOf)
        .filter((number) => number > 0),
    )
    const numbered = {
      current: current.map(numberOf),
      previous: FORWARDING_MAPS.map((_, i) => previous.map((numbers) => numbers[i] ?? 0)),
      nodes,
    }
    return { current, hops: found, numbered }
  }

  /** Takes one address that has an owner, and leaves the others as they are. */
  setAddress(address: ServedAddress, now: number): void {
    const { ip, owner } = address
    const weights = new Map([...address.weights].filter(([node]) => !this.#dead.has(node)))
    const [last, text] = [this.#buckets.get(ip)?.assigned, [...weights].join()]
    const assigned =
      last?.weights === text ? last : { weights: text, nodes: assignBuckets(weights) }
    const target = assigned.nodes.length > 0 ? assigned.nodes : fill(owner)
    const { current, next, switchAt } = this.#buckets.get(ip) ?? this.#start(address, now)
    const isDead = (node: string) => this.#dead.has(node)
    const alive = current.some(isDead)
      ? current.map((node, i) => (isDead(node) ? (target[i] ?? node) : node))
      : current
    const isChanged = target.some((node, i) => node !== next[i])
    if (isChanged) this.#setHistory(ip, target, now)
    this.#buckets.set(ip, {
      address,
      assigned,
      current: alive,
      ...(isChanged ? { next: target, switchAt: now + SWITCH_MS } : { next, switchAt }),
    })
  }

  /** Until now, the owner has served the address alone, or the previous process has served it. */
  #start({ ip, owner, formerOwners }: ServedAddress, now: number): Omit<Buckets, 'address'> {
    this.#former.delete(ip)
    const restored = fill(owner).map((_, i) => this.#restored.get(keyOf(ip, i))?.[0])
    if (restored.every((it) => it === undefined)) {
      for (const former of [...formerOwners].reverse()) this.#setHistory(ip, fill(former), now)
    }
    const current = restored.map((node) => node ?? owner)
    this.#setHistory(ip, current, now)
    return { current, next: current, switchAt: now }
  }

  /** Keeps an earlier time. */
  #setUnowned(ip: string, unownedSince: number): void {
    const buckets = this.#buckets.get(ip)
    if (buckets) this.#buckets.set(ip, { unownedSince, ...buckets })
  }

  #remove(ip: string): void {
    this.#buckets.delete(ip)
    this.#former.delete(ip)
    this.#leftAt.delete(ip)
    this.#history.remove(this.#keysOf(ip))
    this.#keys.delete(ip)
    this.#planned.delete(ip)
  }

  #keysOf(ip: string): readonly string[] {
    const keys = this.#keys.get(ip) ?? fill(ip).map((_, i) => keyOf(ip, i))
    this.#keys.set(ip, keys)
    return keys
  }

  #setHistory(ip: string, nodes: readonly string[], now: number): void {
    this.#planned.delete(ip)
    this.#history.setOwners(new Map(this.#keysOf(ip).map((key, i) => [key, nodes[i]])), now)
  }
}

/** Returns the number of buckets of each node in a plan of the node `self`. `names`: of the other nodes, by address. */
export function countBuckets(
  { current, nodes }: AllNodesAddress,
  self: string,
  names: ReadonlyMap<string, string>,
): ReadonlyMap<string, number> {
  const byNumber = [self, ...nodes.map((address) => names.get(address) ?? self)]
  const groups = Map.groupBy(current, (number) => byNumber[number] ?? self)
  return new Map([...groups].map(([node, { length }]) => [node, length]))
}
