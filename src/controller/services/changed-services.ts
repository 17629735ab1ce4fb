/** Services that the next pass decides about: those that have changed, or that a change of pools or namespaces concerns. */
import type { Pool, Service } from '../../core/config/model.ts'
import { affectedByPools } from '../../core/ipam/affected-services.ts'
import type { PoolChange } from '../../core/ipam/affected-services.ts'
import type { Allocator } from '../../core/ipam/allocator.ts'
import { memoize } from '../../core/memoize.ts'
import type { ServiceRecord, ServiceRecords } from './service-records.ts'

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

  /** Leaves out a Service that has arrived before its namespace, if the labels of that decide about the pool. */
  take(): readonly ServiceRecord[] {
    const services = this.#services
    const records = services.inOrder(this.#isAll ? services.byKey.keys() : this.keys)
    this.#isAll = false
    this.keys.clear()
    if (!selectsNamespaces(this.#allocator.pools)) return records
    return records.filter(({ service }) => services.namespaces.has(service.namespace))
  }
}
