/** The pools with their options, their special addresses, and the index of their ranges. */
import { changedKeys } from '../../config/config-changes.ts'
import type { Labels } from '../../config/label-selector.ts'
import type { Pool, Service } from '../../config/model.ts'
import type { PoolOptions } from '../../config/parse/pool-annotations.ts'
import { poolsAt } from '../../config/pool-index.ts'
import type { Ip } from '../../net/ip.ts'
import { rangeContains, singleRange } from '../../net/ip-range.ts'
import type { IpRange } from '../../net/ip-range.ts'
import { AddressIndex } from './address-index.ts'
import { SpecialAddresses } from './special-addresses.ts'

/** Options of a pool that decide who gets an address. */
export type AllocationOptions = Partial<
  Pick<PoolOptions, 'reserved' | 'shareWithinNamespace' | 'retainMs' | 'released'>
>

/** The table as a decision sees it. */
export type ReadonlyPoolTable = Readonly<
  Omit<PoolTable, `set${string}` | `take${string}` | `mark${string}`>
>

export class PoolTable {
  /** Labels by name of the namespace. */
  readonly #namespaces: ReadonlyMap<string, Labels>
  #pools: ReadonlyMap<string, Pool> = new Map()
  /** Before their last change. */
  #previous = this.#pools
  /** By pool. */
  #options: ReadonlyMap<string, AllocationOptions> = new Map()
  #special = new SpecialAddresses()
  /** Names of the pools that have existed since the controller started. After a reinstallation, they come one by one. */
  readonly #seen = new Set<string>()
  readonly addresses = new AddressIndex()
  #hasOverlaps = false
  /** Names of the pools whose usage may have changed. */
  #changed = new Set<string>()
  /** Since the last `takeFreed`. */
  #freed: IpRange[] = []

  /** `namespaces`: labels by name, kept up to date by the caller. */
  constructor(namespaces: ReadonlyMap<string, Labels>) {
    this.#namespaces = namespaces
  }

  get byName(): ReadonlyMap<string, Pool> {
    return this.#pools
  }

  get special(): SpecialAddresses {
    return this.#special
  }

  /** Returns the labels of its namespace, by which pools select the Service. */
  labelsOf({ namespace }: Service): Labels {
    return this.#namespaces.get(namespace) ?? {}
  }

  /**
   * Changes no allocation, even if its addresses are in no pool any more. Returns the names of the changed pools: all but those
   * whose pool and options are the same objects as before.
   */
  setPools(
    pools: ReadonlyMap<string, Pool>,
    options: ReadonlyMap<string, AllocationOptions> = new Map(),
  ): ReadonlySet<string> {
    const withOtherOptions = [...changedKeys(this.#options, options, Object.is)]
    const changed = changedKeys(this.#pools, pools, Object.is)
    for (const name of withOtherOptions) if (pools.has(name)) changed.add(name)
    if (changed.size > 0) this.#previous = this.#pools
    this.#pools = pools
    this.#options = options
    this.#hasOverlaps = [...pools.values()].some(({ overlaps }) => overlaps)
    for (const name of changed) this.#seen.add(name)
    this.#indexPools([...changed])
    return changed
  }

  get seen(): ReadonlySet<string> {
    return this.#seen
  }

  /** Changes no allocation, even if its addresses are special now. */
  setSpecial(special: SpecialAddresses): void {
    const changed = special.differenceTo(this.#special)
    this.#special = special
    // An address that was special may be free now.
    this.#freed = this.#freed.concat(changed)
    this.#indexPools(this.addresses.poolsIn(changed).map(({ name }) => name))
  }

  #indexPools(names: readonly string[]): void {
    const { uses, unusable } = this.#special
    const used = Map.groupBy(uses, ({ ip }) => poolsAt(this.#pools, ip)[0]?.name)
    const skippedIn = (pool: string) => [
      ...this.reserved(pool),
      ...(used.get(pool) ?? []).map(({ ip }) => singleRange(ip)),
    ]
    this.addresses.setPools(
      new Map(names.map((name) => [name, this.#pools.get(name)])),
      new Map(names.map((name) => [name, skippedIn(name)])),
      unusable,
    )
    for (const name of names) if (this.#pools.has(name)) this.#changed.add(name)
  }

  /** Takes pools whose usage may have changed. */
  markChanged(names: Iterable<string>): void {
    for (const name of names) this.#changed.add(name)
  }

  /** Takes addresses at which a waiting Service may have room now. */
  markFreed(ips: readonly Ip[]): void {
    this.#freed.push(...ips.map(singleRange))
  }

  takeChanged(): ReadonlySet<string> {
    const changed = this.#changed
    this.#changed = new Set()
    return changed
  }

  get hasFreed(): boolean {
    return this.#freed.length > 0
  }

  /** Returns what has become free since the last call; undefined: nothing. */
  takeFreed(): readonly IpRange[] | undefined {
    return this.#freed.length > 0 ? this.#freed.splice(0) : undefined
  }

  /** Addresses that only Services that request them get. */
  reserved(pool: string): readonly IpRange[] {
    return this.#options.get(pool)?.reserved ?? []
  }

  /** Returns how long the pool retains the addresses of a deleted Service; undefined: not at all; `current`: no new ones. */
  retainMs(pool: string): PoolOptions['retainMs'] {
    return this.#options.get(pool)?.retainMs
  }

  /** Returns whether its pool excepts the address from the retention. */
  isReleased(ip: Ip): boolean {
    const { released = [] } = this.#options.get(this.addresses.poolOf(ip)?.name ?? '') ?? {}
    return released.some((range) => rangeContains(range, ip))
  }

  /** Returns the pools of the addresses, that of the first one first; undefined if one is in no pool. */
  poolsOf(ips: readonly Ip[]): readonly Pool[] | undefined {
    const pools = ips.flatMap((ip) => this.addresses.poolOf(ip) ?? [])
    return pools.length === ips.length ? [...new Set(pools)] : undefined
  }

  /** Returns the pool that contains all the addresses. */
  poolOf(ips: readonly Ip[]): Pool | undefined {
    const [pool, ...others] = ips.map((ip) => this.addresses.poolOf(ip))
    return others.every((other) => other === pool) ? pool : undefined
  }

  isInPool(ip: Ip): boolean {
    return this.addresses.poolOf(ip) !== undefined
  }

  /** Returns whether no pool had the address before their last change. */
  isNew(ip: Ip): boolean {
    return poolsAt(this.#previous, ip).length === 0
  }

  /** Returns true if several pools contain the address: only a Service that has it keeps it. */
  isInSeveralPools(ip: Ip): boolean {
    return this.#hasOverlaps && !this.isInPool(ip) && poolsAt(this.#pools, ip).length > 0
  }

  /** Returns whether only Services of one namespace share the address. `isRetained`: the address is retained for the Service that asks. */
  separatesNamespaces(ip: Ip, isRetained = false): boolean {
    const pool = this.addresses.poolOf(ip)?.name ?? ''
    const separates = this.#options.get(pool)?.shareWithinNamespace ?? false
    return separates === 'new' ? !isRetained : separates
  }
}
