/** Record of all allocations: one per Service. All indexes in here are derived from it. */
import type { Service } from '../../config/model.ts'
import { Counts } from '../../counts.ts'
import { sameIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { ipKey } from '../pools/address-index.ts'
import type { AddressKey } from '../pools/address-index.ts'
import type { AddressRequest } from '../address-request.ts'
import { ipsOf, newHolds } from './holds.ts'
import type { Hold } from './holds.ts'
import { MovingServices } from './moving-services.ts'
import type { PoolTable, ReadonlyPoolTable } from '../pools/pool-table.ts'
import { Sharers, fitTogether } from './sharers.ts'
import type { Sharer } from './sharers.ts'
import { SharingIndex, namespaceOf, sameSharing } from './sharing.ts'
import type { Sharing } from './sharing.ts'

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

/** The ledger as a decision sees it. */
export type ReadonlyLedger = Readonly<Omit<Ledger, 'put' | 'release' | 'pools'>> & {
  readonly pools: ReadonlyPoolTable
}

export const holdOf = (allocation: Allocation | undefined, ip: Ip): Hold | undefined =>
  allocation?.holds.find((it) => sameIp(it.ip, ip))

/** Returns an allocation of addresses that a Service gets outside its own decision. `unreported`: as in `Allocation`. */
export function newAllocation(
  ledger: ReadonlyLedger,
  { service, sharing }: Pick<Allocation, 'service' | 'sharing'>,
  ips: readonly Ip[],
  unreported: string,
): Allocation {
  const pools = ips.map((ip) => ledger.pools.poolOf([ip])?.name ?? '')
  const holds = newHolds(ips, sharing)
  return { service, pool: pools[0] ?? '', pools, ips, holds, sharing, unreported }
}

export class Ledger {
  /** The ledger keeps the usage of the pools up to date. */
  readonly pools: PoolTable
  readonly #allocations = new Map<string, Allocation>()
  readonly #retained = new Map<string, Allocation>()
  readonly #terminating = new Map<string, Allocation>()
  /** Services that wait for other addresses. */
  readonly moving = new MovingServices()
  /** Numbers of existing Services. */
  readonly servicesByPool = new Counts()
  readonly servicesByNamespace = new Counts()
  readonly shared = new SharingIndex()
  /** Only of addresses with several holders. */
  readonly #sharers = new Map<AddressKey, Sharers>()

  constructor(pools: PoolTable) {
    this.pools = pools
  }

  /** Returns the allocation of an existing or deleted Service. */
  get(service: string): Allocation | undefined {
    return this.#allocations.get(service)
  }

  /** Returns the allocation of an existing Service. */
  allocation(service: string): Allocation | undefined {
    return this.#retained.has(service) ? undefined : this.#allocations.get(service)
  }

  /** Allocations of existing Services. */
  get allocations(): readonly Allocation[] {
    return [...this.#allocations.values()].filter(
      ({ retainedUntil }) => retainedUntil === undefined,
    )
  }

  /** Allocations of deleted Services (history/deleted-services.ts). */
  get retained(): ReadonlyMap<string, Allocation> {
    return this.#retained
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
    const freed = before?.ips.filter((ip) => this.#makesRoom(ip, before, allocation)) ?? []
    if (before) {
      this.#indexGrants(before, 'remove')
      if (isMoved) this.#indexAddresses(before, -1)
    }
    this.#allocations.set(service, allocation)
    if (allocation.retainedUntil === undefined) this.#retained.delete(service)
    else this.#retained.set(service, allocation)
    if (allocation.pendingFinalizers) this.#terminating.set(service, allocation)
    else this.#terminating.delete(service)
    this.moving.replace(before, allocation)
    this.#indexGrants(allocation, 'add')
    if (isMoved) this.#indexAddresses(allocation, 1)
    for (const ip of ips) this.#indexSharer(ip, allocation)
    this.pools.markFreed(freed)
  }

  /** Releases the addresses of the Service, also retained ones. Returns true if there were any. */
  release(service: string): boolean {
    const allocation = this.#allocations.get(service)
    if (!allocation) return false
    this.pools.markFreed(allocation.ips)
    this.#allocations.delete(service)
    this.#retained.delete(service)
    this.#terminating.delete(service)
    this.moving.replace(allocation, undefined)
    this.#indexGrants(allocation, 'remove')
    this.#indexAddresses(allocation, -1)
    return true
  }

  /** Returns whether the change can give another Service the address, a grant on it, or another remedy. */
  #makesRoom(ip: Ip, before: Allocation, after: Allocation): boolean {
    // Another Service of the namespace can get a retained address.
    if (!holdOf(after, ip) || before.retainedUntil !== after.retainedUntil) return true
    if (before.pendingFinalizers?.join() !== after.pendingFinalizers?.join()) return true
    if (sameSharing(before.sharing, after.sharing)) return false
    return after.sharing.key !== '' || this.hasExisting(ip, 2)
  }

  #indexGrants(allocation: Allocation, change: 'add' | 'remove'): void {
    for (const { ip, grant } of allocation.holds)
      this.shared[change](ip, { key: allocation.sharing.key, ports: grant.ports })
  }

  #indexSharer(ip: Ip, allocation: Allocation): void {
    if (this.pools.addresses.countHolders(ip) < 2) return
    const known = this.#sharers.get(ipKey(ip))
    const sharers = known ?? new Sharers()
    this.#sharers.set(ipKey(ip), sharers)
    for (const it of known ? [allocation] : this.holders(ip)) {
      const state = [
        holdOf(it, ip)?.grant.hasKey,
        it.retainedUntil === undefined,
        !it.pendingFinalizers,
      ]
      sharers.set(it, state.join())
    }
  }

  #indexAddresses(allocation: Allocation, change: 1 | -1): void {
    const { service, ips, retainedUntil } = allocation
    for (const ip of ips) {
      this.pools.addresses[change > 0 ? 'assign' : 'release'](ip, service)
      if (this.pools.addresses.countHolders(ip) < 2) this.#sharers.delete(ipKey(ip))
      else if (change < 0) this.#sharers.get(ipKey(ip))?.delete(service)
    }
    const pools = new Set(allocation.pools)
    // A Service can keep an address that another pool contains now.
    const current = ips.flatMap((ip) => this.pools.addresses.poolOf(ip)?.name ?? [])
    this.pools.markChanged([...pools, ...current])
    if (retainedUntil !== undefined) return
    for (const pool of pools) this.servicesByPool.add(pool, change)
    this.servicesByNamespace.add(namespaceOf(service), change)
  }

  /** Addresses in the pool of the first one, and those in no pool, count for the recorded pool. */
  #findPools(ips: readonly Ip[], pool: string): readonly string[] {
    const current = ips.map((ip) => this.pools.addresses.poolOf(ip)?.name)
    return current.map((name) => (name === undefined || name === current[0] ? pool : name))
  }

  /** Returns the allocations of existing and deleted Services that contain the address. */
  *holders(ip: Ip): Iterable<Allocation> {
    for (const service of this.pools.addresses.holders(ip)) {
      const allocation = this.#allocations.get(service)
      if (allocation) yield allocation
    }
  }

  /**
   * Returns the other holders of the address with which the Service may be in conflict, in their order: those with one of its ports,
   * and the first of each group (sharers.ts). `ignored`: keys of Services that do not count.
   */
  rivals(ip: Ip, sharer: Sharer, ignored: readonly string[] = []): readonly Allocation[] {
    const { service, sharing } = sharer
    const { addresses } = this.pools
    if (addresses.countHolders(ip) === (addresses.isHolder(ip, service) ? 1 : 0)) return []
    const needsOneNamespace = sharing.backend !== '' || this.pools.separatesNamespaces(ip)
    const fitting = needsOneNamespace || sharing.key === '' ? undefined : sharing
    return this.#findSharers(ip, sharing.ports, [service, ...ignored], fitting).filter(
      (holder) => !fitTogether(holder, sharer, needsOneNamespace),
    )
  }

  /** Returns the first of each group (sharers.ts) of the holders of the address, without this Service. */
  otherGroups(ip: Ip, service: string): readonly Allocation[] {
    return this.#findSharers(ip, [], [service])
  }

  #findSharers(ip: Ip, ...args: Parameters<Sharers['find']>): readonly Allocation[] {
    const [, ignored] = args
    const keys =
      this.#sharers.get(ipKey(ip))?.find(...args) ??
      [...this.pools.addresses.holders(ip)].filter((key) => !ignored.includes(key))
    return keys.flatMap((key) => this.#allocations.get(key) ?? [])
  }

  /** Returns whether at least `count` existing Services have the address. */
  hasExisting(ip: Ip, count = 1): boolean {
    if (this.pools.addresses.countHolders(ip) < count) return false
    for (const service of this.pools.addresses.holders(ip)) {
      if (!this.#retained.has(service) && --count === 0) return true
    }
    return false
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
