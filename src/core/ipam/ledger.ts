/** Record of all allocations: one per Service. All indexes in here are derived from it. */
import type { Labels } from '../config/label-selector.ts'
import type { Pool, Service } from '../config/model.ts'
import type { PoolOptions } from '../config/parse/pool-annotations.ts'
import { Counts } from '../counts.ts'
import { sameIp } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import { rangeContains } from '../net/ip-range.ts'
import type { IpRange } from '../net/ip-range.ts'
import { AddressIndex } from './address-index.ts'
import type { AddressRequest } from './address-request.ts'
import { ipsOf, newHolds } from './holds.ts'
import type { Hold } from './holds.ts'
import { SharingIndex, namespaceOf, sameSharing } from './sharing.ts'
import type { Sharing } from './sharing.ts'
import { SpecialAddresses } from './special-addresses.ts'

/** Addresses of one Service. */
export interface Allocation {
  /** Key of the Service. */
  readonly service: string
  /** Pool of the first address, as written to the Service. */
  readonly pool: string
  readonly holds: readonly Hold[]
  /** Address of each hold. */
  readonly ips: readonly Ip[]
  /** Pool of each address when the allocation was recorded. */
  readonly pools: readonly string[]
  /** What the Service uses now. Each hold says how much of it is granted. */
  readonly sharing: Sharing
  /** Set after the Service was deleted: its addresses are retained until then (ms since 1970). */
  readonly retainedUntil?: number
  /** As in `Service`. */
  readonly pendingFinalizers?: readonly string[]
  /** Set if the Service keeps its addresses only until it gets those that it requests. */
  readonly move?: { readonly service: Service; readonly request: AddressRequest }
  /** Suffix of the event `IPAllocated` that the next decision about the Service must record. */
  readonly unreported?: string
}

/** The ledger derives the rest. */
export type NewAllocation = Omit<Allocation, 'ips' | 'pools'>

export type LedgerChanges = 'put' | 'release' | `set${string}` | `take${string}`
/** The ledger as a decision sees it. */
export type LedgerView = Readonly<Omit<Ledger, LedgerChanges>>

export const holdOf = (allocation: Allocation | undefined, ip: Ip): Hold | undefined =>
  allocation?.holds.find((it) => sameIp(it.ip, ip))

/** Returns an allocation of addresses that a Service gets outside its own decision. `unreported`: as in `Allocation`. */
export function newAllocation(
  ledger: LedgerView,
  { service, sharing }: Pick<Allocation, 'service' | 'sharing'>,
  ips: readonly Ip[],
  unreported: string,
): Allocation {
  const pools = ips.map((ip) => ledger.poolOf([ip])?.name ?? '')
  const holds = newHolds(ips, sharing)
  return { service, pool: pools[0] ?? '', pools, ips, holds, sharing, unreported }
}

/** Options of a pool that decide who gets an address. */
export type AllocationOptions = Partial<
  Pick<PoolOptions, 'reserved' | 'shareWithinNamespace' | 'retainMs'>
>

export class Ledger {
  /** Labels by name of the namespace. */
  readonly #namespaces: ReadonlyMap<string, Labels>
  #pools: ReadonlyMap<string, Pool> = new Map()
  /** By pool. */
  #options: ReadonlyMap<string, AllocationOptions> = new Map()
  #special = new SpecialAddresses()
  /** Names of the pools that have existed since the controller started. After a reinstallation, they come one by one. */
  readonly #seenPools = new Set<string>()
  readonly #allocations = new Map<string, Allocation>()
  readonly #deleted = new Map<string, Allocation>()
  readonly #terminating = new Map<string, Allocation>()
  /** Numbers of existing Services. */
  readonly servicesByPool = new Counts()
  readonly servicesByNamespace = new Counts()
  readonly shared = new SharingIndex()
  #addresses = new AddressIndex()
  /** Addresses that several pools contain. */
  #overlaps: readonly IpRange[] = []
  /** Names of the pools whose usage may have changed. */
  #changedPools = new Set<string>()
  /** Since the last `takeFreed`. */
  #isFreed = false

  /** `namespaces`: labels by name, kept up to date by the caller. */
  constructor(namespaces: ReadonlyMap<string, Labels> = new Map()) {
    this.#namespaces = namespaces
  }

  get pools(): ReadonlyMap<string, Pool> {
    return this.#pools
  }

  get addresses(): AddressIndex {
    return this.#addresses
  }

  get special(): SpecialAddresses {
    return this.#special
  }

  /** Returns the labels of its namespace, by which pools select the Service. */
  labelsOf({ namespace }: Service): Labels {
    return this.#namespaces.get(namespace) ?? {}
  }

  /** Changes no allocation, even if its addresses are in no pool any more. */
  setPools(
    pools: ReadonlyMap<string, Pool>,
    options: ReadonlyMap<string, AllocationOptions> = new Map(),
  ): void {
    this.#pools = pools
    this.#options = options
    this.#overlaps = [...pools.values()].flatMap(({ overlaps }) => overlaps ?? [])
    for (const name of pools.keys()) this.#seenPools.add(name)
    this.#buildIndex()
  }

  get seenPools(): ReadonlySet<string> {
    return this.#seenPools
  }

  /** Changes no allocation, even if its addresses are special now. */
  setSpecial(special: SpecialAddresses): void {
    this.#special = special
    // An address that was special may be free now.
    this.#isFreed = true
    this.#buildIndex()
  }

  #buildIndex(): void {
    const { uses, unusable } = this.#special
    const used = uses.map(({ ip }) => ({ family: ip.family, first: ip.value, last: ip.value }))
    const skipped = [...this.#pools.keys()].map(
      (pool) => [pool, [...this.reserved(pool), ...used]] as const,
    )
    const before = this.#addresses
    this.#addresses = new AddressIndex(this.#pools, new Map(skipped), unusable)
    for (const { service, ips } of this.#allocations.values()) {
      for (const ip of ips) this.#addresses.assign(ip, service)
    }
    this.#addresses.rememberAll(before)
    this.#changedPools = new Set(this.#pools.keys())
  }

  takeChangedPools(): ReadonlySet<string> {
    const changed = this.#changedPools
    this.#changedPools = new Set()
    return changed
  }

  /** Returns whether there may be addresses or grants for waiting Services that they could not get at the last call. */
  takeFreed(): boolean {
    const isFreed = this.#isFreed
    this.#isFreed = false
    return isFreed
  }

  /** Addresses that only Services that request them get. */
  reserved(pool: string): readonly IpRange[] {
    return this.#options.get(pool)?.reserved ?? []
  }

  /** Returns how long the pool retains the addresses of a deleted Service; undefined: not at all; `current`: no new ones. */
  retainMs(pool: string): PoolOptions['retainMs'] {
    return this.#options.get(pool)?.retainMs
  }

  /** Returns the allocation of an existing or deleted Service. */
  get(service: string): Allocation | undefined {
    return this.#allocations.get(service)
  }

  /** Returns the allocation of an existing Service. */
  allocation(service: string): Allocation | undefined {
    return this.#deleted.has(service) ? undefined : this.#allocations.get(service)
  }

  /** Allocations of existing Services. */
  get allocations(): readonly Allocation[] {
    return [...this.#allocations.values()].filter(
      ({ retainedUntil }) => retainedUntil === undefined,
    )
  }

  /** Allocations of deleted Services. */
  get deleted(): ReadonlyMap<string, Allocation> {
    return this.#deleted
  }

  /** Allocations of Services that are being deleted. */
  get terminating(): ReadonlyMap<string, Allocation> {
    return this.#terminating
  }

  /** Replaces the allocation of the Service; without holds, releases it. */
  put(added: NewAllocation): void {
    const { service, holds } = added
    if (holds.length === 0) return void this.release(service)
    const ips = ipsOf(holds)
    const allocation = { ...added, ips, pools: this.#findPools(ips, added.pool) }
    const before = this.#allocations.get(service)
    const isMoved = !before || !samePlaces(before, allocation)
    if (before) {
      this.#isFreed ||= before.holds.some((hold) => this.#makesRoom(hold, before, allocation))
      this.#indexGrants(before, 'remove')
      if (isMoved) this.#indexAddresses(before, -1)
    }
    this.#allocations.set(service, allocation)
    if (allocation.retainedUntil === undefined) this.#deleted.delete(service)
    else this.#deleted.set(service, allocation)
    if (allocation.pendingFinalizers) this.#terminating.set(service, allocation)
    else this.#terminating.delete(service)
    this.#indexGrants(allocation, 'add')
    if (isMoved) this.#indexAddresses(allocation, 1)
  }

  /** Releases the addresses of the Service, also retained ones. Returns true if there were any. */
  release(service: string): boolean {
    const allocation = this.#allocations.get(service)
    if (!allocation) return false
    this.#allocations.delete(service)
    this.#deleted.delete(service)
    this.#terminating.delete(service)
    this.#indexGrants(allocation, 'remove')
    this.#indexAddresses(allocation, -1)
    this.#isFreed = true
    return true
  }

  /** Returns whether the change can give another Service the address, a grant on it, or another remedy. */
  #makesRoom({ ip }: Hold, before: Allocation, after: Allocation): boolean {
    // Another Service of the namespace can get a retained address.
    if (!holdOf(after, ip) || before.retainedUntil !== after.retainedUntil) return true
    if (before.pendingFinalizers?.join() !== after.pendingFinalizers?.join()) return true
    if (sameSharing(before.sharing, after.sharing)) return false
    return after.sharing.key !== '' || this.existingAt(ip).length > 1
  }

  #indexGrants({ holds, sharing: { key } }: Allocation, change: 'add' | 'remove'): void {
    for (const { ip, grant } of holds) this.shared[change](ip, { key, ports: grant.ports })
  }

  #indexAddresses(allocation: Allocation, change: 1 | -1): void {
    const { service, ips, retainedUntil } = allocation
    for (const ip of ips) this.#addresses[change > 0 ? 'assign' : 'release'](ip, service)
    const pools = new Set(allocation.pools)
    // A Service can keep an address that another pool contains now.
    const current = ips.flatMap((ip) => this.#addresses.poolOf(ip)?.name ?? [])
    for (const pool of [...pools, ...current]) this.#changedPools.add(pool)
    if (retainedUntil !== undefined) return
    for (const pool of pools) this.servicesByPool.add(pool, change)
    this.servicesByNamespace.add(namespaceOf(service), change)
  }

  /** Addresses in the pool of the first one, and those in no pool, count for the recorded pool. */
  #findPools(ips: readonly Ip[], pool: string): readonly string[] {
    const current = ips.map((ip) => this.#addresses.poolOf(ip)?.name)
    return current.map((name) => (name === undefined || name === current[0] ? pool : name))
  }

  /** Returns the pools of the addresses, that of the first one first; undefined if one is in no pool. */
  poolsOf(ips: readonly Ip[]): readonly Pool[] | undefined {
    const pools = ips.flatMap((ip) => this.#addresses.poolOf(ip) ?? [])
    return pools.length === ips.length ? [...new Set(pools)] : undefined
  }

  /** Returns the pool that contains all the addresses. */
  poolOf(ips: readonly Ip[]): Pool | undefined {
    const [pool, ...others] = ips.map((ip) => this.#addresses.poolOf(ip))
    return others.every((other) => other === pool) ? pool : undefined
  }

  isInPool(ip: Ip): boolean {
    return this.#addresses.poolOf(ip) !== undefined
  }

  /** Returns true if several pools contain the address: only a Service that has it keeps it. */
  isInSeveralPools(ip: Ip): boolean {
    return this.#overlaps.some((range) => rangeContains(range, ip))
  }

  /** Returns whether only Services of one namespace share the address. `isRetained`: the address is retained for the Service that asks. */
  separatesNamespaces(ip: Ip, isRetained = false): boolean {
    const pool = this.#addresses.poolOf(ip)?.name ?? ''
    const separates = this.#options.get(pool)?.shareWithinNamespace ?? false
    return separates === 'new' ? !isRetained : separates
  }

  /** Returns the allocations of existing and deleted Services that contain the address. */
  *holders(ip: Ip): Iterable<Allocation> {
    for (const service of this.#addresses.holders(ip)) {
      const allocation = this.#allocations.get(service)
      if (allocation) yield allocation
    }
  }

  /** Returns the allocations of existing Services that contain the address. */
  existingAt(ip: Ip): readonly Allocation[] {
    return [...this.holders(ip)].filter(({ retainedUntil }) => retainedUntil === undefined)
  }
}

/** Returns whether the two count alike in the statuses of the pools. */
const samePlaces = (a: Allocation, b: Allocation): boolean =>
  a.retainedUntil === b.retainedUntil &&
  sameIps(a.ips, b.ips) &&
  a.pools.every((pool, i) => pool === b.pools[i])

export const sameIps = (a: readonly Ip[], b: readonly Ip[]): boolean =>
  a.length === b.length && a.every((ip, i) => b[i] !== undefined && sameIp(ip, b[i]))
