/** Services that the next pass decides about: those that have changed, or that a change of pools or namespaces concerns. */
import type { Pool } from '../../core/config/model.ts'
import {
  MAX_CHANGED_POOLS,
  affectedByPools,
  claimedPools,
  mayUseOne,
} from '../../core/ipam/affected-services.ts'
import type { PoolChange } from '../../core/ipam/affected-services.ts'
import type { Allocator } from '../../core/ipam/allocator.ts'
import { namespaceOf } from '../../core/ipam/sharing.ts'
import { memoize } from '../../core/memoize.ts'
import type { ServiceRecord, ServiceRecords } from './service-records.ts'

/** One tenant can have thousands of Services in a pass: after so many decisions, the changes of other tenants come first. */
export const MAX_IN_A_ROW = 100

const selectsNamespaces = memoize((pools: ReadonlyMap<string, Pool>) =>
  pools.values().some((pool) => pool.serviceAllocation?.namespaceSelectors.length),
)

const byNamespace = (keys: Iterable<string>) => [...Map.groupBy(keys, namespaceOf).values()]

export class ChangedServices {
  readonly keys = new Set<string>()
  readonly #allocator: Allocator
  readonly #services: ServiceRecords
  #isAll = true
  /** Names of the pools whose change has concerned many Services since the last `take`. */
  readonly #contested = new Set<string>()

  constructor(allocator: Allocator, services: ServiceRecords) {
    this.#allocator = allocator
    this.#services = services
  }

  get isEmpty(): boolean {
    return !this.#isAll && this.keys.size === 0
  }

  addAll(): void {
    this.#isAll = true
  }

  /** The namespace is new, or has other labels. */
  addNamespace(name: string): void {
    if (selectsNamespaces(this.#allocator.pools)) this.#add((it) => it.service.namespace === name)
  }

  /** `isSettled`: as for `affectedByPools`. */
  addPools(change: PoolChange, isSettled: (key: string) => boolean): void {
    if (change.names.size === 0) return
    // Services without their namespace have been left out.
    this.#isAll ||= selectsNamespaces(change.before) && !selectsNamespaces(this.#allocator.pools)
    const isAffected = affectedByPools(this.#allocator, change)
    const count = this.#add(({ service, solePool }) =>
      isAffected(service, solePool !== undefined || isSettled(service.key), solePool),
    )
    if (count > MAX_IN_A_ROW) for (const name of change.names) this.#contested.add(name)
  }

  /** Returns the number of Services that the change concerns. */
  #add(isAffected: (record: ServiceRecord) => boolean): number {
    if (this.#isAll) return this.#services.byKey.size
    let count = 0
    this.#services.byKey.forEach((record, key) => {
      if (!isAffected(record)) return
      record.solePool = undefined
      this.keys.add(key)
      count++
    })
    return count
  }

  /** Returns the pools with these names, and those whose change has concerned many of the Services that are not taken yet. */
  changedPools(names: ReadonlySet<string> = new Set()): readonly Pool[] {
    return [...this.#contested.union(names)].flatMap((it) => this.#allocator.pools.get(it) ?? [])
  }

  take(): readonly ServiceRecord[] {
    const keys = [...(this.#isAll ? this.#services.byKey.keys() : this.keys)]
    this.#isAll = false
    this.keys.clear()
    this.#contested.clear()
    return this.#inOrder(keys)
  }

  /** Takes only those that `pickIndependent` returns, and that have no use for a pool for which many of the others wait. */
  takeIndependent(pools: readonly Pool[]): readonly ServiceRecord[] {
    const changed = this.changedPools()
    const claimed = this.claimedByMany(this.keys)
    const records = this.pickIndependent(this.keys, [
      ...new Set([...pools, ...changed, ...claimed]),
    ])
    for (const { service } of records) this.keys.delete(service.key)
    return records
  }

  /** Returns the Services that need not wait for a long pass: of namespaces that have few of the `keys`, and with no use for the `pools`. */
  pickIndependent(keys: Iterable<string>, pools: readonly Pool[]): readonly ServiceRecord[] {
    if (pools.length > MAX_CHANGED_POOLS) return []
    const few = byNamespace(keys)
      .filter(({ length }) => length <= MAX_IN_A_ROW)
      .flat()
    return this.#inOrder(few).filter(({ service }) => !mayUseOne(this.#allocator, service, pools))
  }

  /** Returns the `claimedPools` of the namespaces that have many of the `keys`. */
  claimedByMany(keys: Iterable<string>): readonly Pool[] {
    const many = byNamespace(keys)
      .filter(({ length }) => length > MAX_IN_A_ROW)
      .flat()
    const services = many.flatMap((key) => this.#services.byKey.get(key)?.service ?? [])
    return claimedPools(this.#allocator, services)
  }

  /** Leaves out a Service that has arrived before its namespace, if the labels of that decide about the pool. */
  #inOrder(keys: readonly string[]): readonly ServiceRecord[] {
    const records = this.#services.inOrder(keys)
    if (!selectsNamespaces(this.#allocator.pools)) return records
    return records.filter(({ service }) => this.#services.namespaces.has(service.namespace))
  }
}
