/** Services that the next pass decides about: those that have changed, or that a change of pools or namespaces concerns. */
import type { Pool, Service } from '../../core/config/model.ts'
import { affectedByPools, mayUseOne } from '../../core/ipam/affected-services.ts'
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

export class ChangedServices {
  readonly keys = new Set<string>()
  readonly #allocator: Allocator
  readonly #services: ServiceRecords
  #isAll = true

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
    if (selectsNamespaces(this.#allocator.pools)) this.#add(({ namespace }) => namespace === name)
  }

  /** `isSettled`: as for `affectedByPools`. */
  addPools(change: PoolChange, isSettled: (key: string) => boolean): void {
    if (change.names.size === 0) return
    // Services without their namespace have been left out.
    this.#isAll ||= selectsNamespaces(change.before) && !selectsNamespaces(this.#allocator.pools)
    const isAffected = affectedByPools(this.#allocator, change)
    this.#add((service) => isAffected(service, isSettled(service.key)))
  }

  #add(isAffected: (service: Service) => boolean): void {
    if (this.#isAll) return
    this.#services.byKey.forEach(({ service }, key) => isAffected(service) && this.keys.add(key))
  }

  take(): readonly ServiceRecord[] {
    const keys = [...(this.#isAll ? this.#services.byKey.keys() : this.keys)]
    this.#isAll = false
    this.keys.clear()
    return this.#inOrder(keys)
  }

  /** Takes only those that `pickIndependent` returns. */
  takeIndependent(pools: readonly Pool[]): readonly ServiceRecord[] {
    const records = this.pickIndependent(this.keys, pools)
    for (const { service } of records) this.keys.delete(service.key)
    return records
  }

  /** Returns the Services that need not wait for a long pass: of namespaces that have few of the `keys`, and with no use for the `pools`. */
  pickIndependent(keys: Iterable<string>, pools: readonly Pool[]): readonly ServiceRecord[] {
    const groups = [...Map.groupBy(keys, namespaceOf).values()]
    const few = groups.filter(({ length }) => length <= MAX_IN_A_ROW).flat()
    return this.#inOrder(few).filter(({ service }) => !mayUseOne(this.#allocator, service, pools))
  }

  /** Leaves out a Service that has arrived before its namespace, if the labels of that decide about the pool. */
  #inOrder(keys: readonly string[]): readonly ServiceRecord[] {
    const records = this.#services.inOrder(keys)
    if (!selectsNamespaces(this.#allocator.pools)) return records
    return records.filter(({ service }) => this.#services.namespaces.has(service.namespace))
  }
}
