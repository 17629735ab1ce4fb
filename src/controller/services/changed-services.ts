/** Services that the next pass decides about: those that have changed, or that a change of pools or namespaces concerns. */
import { selectorMatches } from '../../core/config/label-selector.ts'
import type { Labels } from '../../core/config/label-selector.ts'
import { familiesOf } from '../../core/ipam/address-request.ts'
import { affectedByPools } from '../../core/ipam/affected-services.ts'
import type { PoolChange } from '../../core/ipam/affected-services.ts'
import type { Allocator } from '../../core/ipam/allocator.ts'
import type { ServiceRecord, ServiceRecords } from './service-records.ts'

export class ChangedServices {
  readonly keys = new Set<string>()
  /** Services that a pass has taken in between, and leaves for the next one. */
  readonly postponed = new Set<string>()
  /** Names of the pools that have changed since the last `takePools`. */
  readonly pools = new Set<string>()
  readonly #allocator: Allocator
  readonly #services: ServiceRecords
  /** Names of the pools that select namespaces by their labels. */
  readonly #selecting = new Set<string>()
  #isAll = true

  constructor(allocator: Allocator, services: ServiceRecords) {
    this.#allocator = allocator
    this.#services = services
  }

  get isEmpty(): boolean {
    return !this.#isAll && this.keys.size === 0 && this.postponed.size === 0
  }

  addAll(): void {
    this.#isAll = true
  }

  /** The namespace is new, or has had the labels `before`. Those matter only if other pools select it now. */
  addNamespace(name: string, before: Labels | undefined): void {
    const after = this.#services.namespaces.get(name) ?? {}
    const selects = (pool: string, labels: Labels) =>
      this.#allocator.pools
        .get(pool)
        ?.serviceAllocation?.namespaceSelectors.some((it) => selectorMatches(it, labels))
    const differs = (pool: string) => !before || selects(pool, before) !== selects(pool, after)
    if (this.#selecting.values().some(differs)) this.#add((it) => it.service.namespace === name)
  }

  /** Call it when Services may combine pools, or no longer. `isSettled`: as for `affectedByPools`. */
  addCombining(isSettled: (key: string) => boolean): void {
    this.#add(({ service }) => {
      const { key, type, ips } = service
      const needsNoOther = ips.length === 1 && familiesOf(service).length === 1 && isSettled(key)
      return type === 'LoadBalancer' && !needsNoOther
    })
  }

  /** Call it after each change of the allocator's pools. `isSettled`: as for `affectedByPools`. */
  addPools(change: PoolChange, isSettled: (key: string) => boolean): void {
    if (change.names.size === 0) return
    const hadSelectors = this.#selecting.size > 0
    for (const name of change.names) {
      const pool = this.#allocator.pools.get(name)
      if (pool?.serviceAllocation?.namespaceSelectors.length) this.#selecting.add(name)
      else this.#selecting.delete(name)
    }
    // Services without their namespace have been left out.
    this.#isAll ||= hadSelectors && this.#selecting.size === 0
    const isAffected = affectedByPools(this.#allocator, change)
    this.#add(({ service, solePool }) =>
      isAffected(service, solePool !== undefined || isSettled(service.key), solePool),
    )
    for (const name of change.names) this.pools.add(name)
  }

  #add(isAffected: (record: ServiceRecord) => boolean): void {
    if (this.#isAll) return
    this.#services.byKey.forEach((record, key) => {
      if (!isAffected(record)) return
      record.solePool = undefined
      this.keys.add(key)
    })
  }

  takePools(): ReadonlySet<string> {
    const names = new Set(this.pools)
    this.pools.clear()
    return names
  }

  /** Takes the Services for a new pass. */
  take(): readonly ServiceRecord[] {
    for (const key of this.postponed) this.keys.add(key)
    this.postponed.clear()
    return this.#inOrder(this.#takeKeys())
  }

  /** Takes the Services that have changed since the last call or `take`. The next pass gets them again. */
  takeInBetween(): readonly ServiceRecord[] {
    const keys = this.#takeKeys()
    for (const key of keys) this.postponed.add(key)
    return this.#inOrder(keys)
  }

  #takeKeys(): readonly string[] {
    const keys = [...(this.#isAll ? this.#services.byKey.keys() : this.keys)]
    this.#isAll = false
    this.keys.clear()
    return keys
  }

  /** Leaves out a Service that has arrived before its namespace, if the labels of that decide about the pool. */
  #inOrder(keys: readonly string[]): readonly ServiceRecord[] {
    const records = this.#services.inOrder(keys)
    if (this.#selecting.size === 0) return records
    return records.filter(({ service }) => this.#services.namespaces.has(service.namespace))
  }
}
