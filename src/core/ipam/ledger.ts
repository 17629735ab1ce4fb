/** Record of all allocations: one per Service. All indexes in here are derived from it. */
import type { Labels } from '../config/label-selector.ts'
import type { Pool, Service } from '../config/model.ts'
import type { PoolOptions } from '../config/parse/pool-annotations.ts'
import { Counts } from '../counts.ts'
import { sameIp } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import { rangeContains } from '../net/ip-range.ts'
import type { IpRange } from '../net/ip-range.ts'
import { AddressIndex, ipKey } from './address-index.ts'
import type { AddressRequest } from './address-request.ts'
import { NOT_SHARED, SharingIndex, namespaceOf, sameSharing } from './sharing.ts'
import type { Sharing } from './sharing.ts'
import { SpecialAddresses } from './special-addresses.ts'

/** Addresses of one Service. */
export interface Allocation {
  /** Key of the Service. */
  readonly service: string
  /** Pool of the first address, as written to the Service. It stays while the Service keeps addresses that are not allowed. */
  readonly pool: string
  readonly ips: readonly Ip[]
  /** Pool of each address when the allocation was recorded. */
  readonly pools: readonly string[]
  readonly sharing: Sharing
  /**
   * Set if pools or sharing rules no longer allow an address. The Service keeps all until then (ms since 1970),
   * because another change may allow them again, and until there are others. Infinity: there has been no pool yet.
   * 0: the time is over, but they work, and there are no others.
   */
  readonly keptUntil?: number
  /**
   * With `keptUntil`: the addresses at which this Service is the one that breaks the sharing rules, so that the others there
   * stay valid. A pool rule alone puts no address here: it can apply to all sharers, and each would expect the others to move.
   */
  readonly conflictingIps?: readonly Ip[]
  /** Set after the Service was deleted: its addresses are retained until then (ms since 1970). */
  readonly retainedUntil?: number
  /** Set if the Service keeps its addresses only until it gets those that it requests. */
  readonly move?: { readonly service: Service; readonly request: AddressRequest }
  /** End of the event about these addresses, if the Service has not converged since it got them. */
  readonly unreported?: string
}

/** The ledger finds the pools. */
export type NewAllocation = Omit<Allocation, 'pools'>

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
  /** False after a reinstallation until the first pool is created. */
  hasHadPools = false
  readonly #allocations = new Map<string, Allocation>()
  readonly #deleted = new Map<string, Allocation>()
  /** Numbers of existing Services. */
  readonly servicesByPool = new Counts()
  readonly servicesByNamespace = new Counts()
  readonly shared = new SharingIndex()
  #addresses = new AddressIndex()
  /** Addresses that several pools contain. */
  #overlaps: readonly IpRange[] = []
  /** Names of the pools whose usage may have changed. */
  #changedPools = new Set<string>()
  /** By use (`useOf`) since the last `commit`. Above 0: a Service has lost an address, or shares it by other rules. */
  #released = new Counts()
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
    this.hasHadPools ||= pools.size > 0
    this.#buildIndex()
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
    this.#addresses = new AddressIndex(this.#pools, new Map(skipped), unusable)
    for (const { service, ips } of this.#allocations.values()) {
      for (const ip of ips) this.#addresses.assign(ip, service)
    }
    this.#changedPools = new Set(this.#pools.keys())
  }

  takeChangedPools(): ReadonlySet<string> {
    const changed = this.#changedPools
    this.#changedPools = new Set()
    return changed
  }

  /** Call it before a decision, which may wait for any address that is held now. Until then, a `put` undoes a `release`. */
  commit(): void {
    this.#isFreed ||= this.#released.max > 0
    this.#released = new Counts()
  }

  /** Returns whether there may be addresses for waiting Services that they could not get at the last call. */
  takeFreed(): boolean {
    this.commit()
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

  /** Replaces the allocation of the Service. */
  put(added: NewAllocation): void {
    const { service, ips, sharing } = added
    const allocation = { ...added, pools: this.#findPools(added) }
    const previous = this.#allocations.get(service)
    if (previous && sameAllocation(previous, allocation)) return
    this.release(service)
    this.#allocations.set(service, allocation)
    if (allocation.retainedUntil !== undefined) this.#deleted.set(service, allocation)
    this.#count(allocation, 1)
    for (const ip of ips) {
      this.#addresses.assign(ip, service)
      this.shared.add(ip, sharing)
      // Another Service of the namespace can get a retained address.
      if (allocation.retainedUntil === undefined) this.#released.add(useOf(ip, allocation), -1)
    }
  }

  /** Releases the addresses of the Service, also retained ones. Returns true if there were any. */
  release(service: string): boolean {
    const allocation = this.#allocations.get(service)
    if (!allocation) return false
    this.#allocations.delete(service)
    this.#deleted.delete(service)
    this.#count(allocation, -1)
    for (const ip of allocation.ips) {
      this.#addresses.release(ip, service)
      this.shared.remove(ip, allocation.sharing)
      this.#released.add(useOf(ip, allocation), 1)
    }
    return true
  }

  #count(allocation: Allocation, change: 1 | -1): void {
    const { service, ips, retainedUntil } = allocation
    const pools = new Set(allocation.pools)
    // A Service can keep an address that another pool contains now.
    const current = ips.flatMap((ip) => this.#addresses.poolOf(ip)?.name ?? [])
    for (const pool of [...pools, ...current]) this.#changedPools.add(pool)
    if (retainedUntil !== undefined) return
    for (const pool of pools) this.servicesByPool.add(pool, change)
    this.servicesByNamespace.add(namespaceOf(service), change)
  }

  /** Addresses in the pool of the first one, and those in no pool, count for the recorded pool. */
  #findPools({ ips, pool }: NewAllocation): readonly string[] {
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

  /** Returns whether only Services of one namespace share the address. `isRetained`: for the Service that claims it. */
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

/** Who uses the address, and by which rules others can share it. */
const useOf = (ip: Ip, { service, sharing }: Allocation): string =>
  `${service} ${ipKey(ip)} ${sharing === NOT_SHARED ? '' : JSON.stringify(sharing)}`

const sameAllocation = (a: Allocation, b: Allocation): boolean =>
  a.pool === b.pool &&
  a.pools.every((pool, i) => pool === b.pools[i]) &&
  a.keptUntil === b.keptUntil &&
  a.move === b.move &&
  a.unreported === b.unreported &&
  a.retainedUntil === b.retainedUntil &&
  sameIps(a.ips, b.ips) &&
  sameIps(a.conflictingIps ?? [], b.conflictingIps ?? []) &&
  sameSharing(a.sharing, b.sharing)

const sameIps = (a: readonly Ip[], b: readonly Ip[]): boolean =>
  a.length === b.length && a.every((ip, i) => b[i] !== undefined && sameIp(ip, b[i]))
