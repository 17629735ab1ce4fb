/**
 * The record of deleted Services: one entry for each, with the addresses that it has had. It prefers them when it is created again, and
 * others get them last. While its pool retains them (retained-addresses.ts), it also holds them in the ledger, as it did when it existed.
 *
 * An entry ends with the first decision about a Service of its name, or when it is the oldest of too many. A retained one outlasts the others.
 */
import type { Ip } from '../../net/ip.ts'
import type { ReadonlyLedger } from '../ledger/ledger.ts'

export const MAX_DELETED = 10_000
/** Room in the status of one pool, from which the next leader reads the record. So a pool retains addresses for no more Services. */
export const MAX_STORED = 256

export interface DeletedService {
  readonly service: string
  /** The most recent first. */
  readonly ips: readonly Ip[]
}

export class DeletedServices {
  readonly #ledger: ReadonlyLedger
  /** By key of the Service, in the order of their deletion. */
  readonly #addresses = new Map<string, readonly Ip[]>()

  constructor(ledger: ReadonlyLedger) {
    this.#ledger = ledger
  }

  get(service: string): readonly Ip[] | undefined {
    return this.#addresses.get(service)
  }

  /** Without addresses, an earlier entry stays. */
  add(service: string, ips: readonly Ip[]): void {
    if (ips.length === 0) return
    // Before the earlier entry ends, so that its addresses keep their places in the index.
    for (const ip of ips) this.#ledger.pools.addresses.remember(ip)
    this.remove(service)
    this.#addresses.set(service, ips)
    for (const it of this.#findExcess(this.#addresses.keys(), this.#addresses.size - MAX_DELETED))
      this.remove(it)
  }

  remove(service: string): void {
    for (const ip of this.get(service) ?? []) this.#ledger.pools.addresses.forget(ip)
    this.#addresses.delete(service)
  }

  /** Replaces addresses in all entries, whose order stays. */
  replace(change: (ip: Ip) => Ip): void {
    for (const [service, ips] of this.#addresses.entries().toArray())
      this.add(service, ips.map(change))
  }

  /** Returns what the status of each pool has room for, in the order of their deletion. */
  listStored(): ReadonlyMap<string, readonly DeletedService[]> {
    const { addresses } = this.#ledger.pools
    const byPool = new Map<string, Map<string, readonly Ip[]>>()
    for (const [service, all] of this.#addresses) {
      for (const [pool, ips] of Map.groupBy(all, (ip) => addresses.poolOf(ip)))
        if (pool)
          byPool.set(
            pool.name,
            (byPool.get(pool.name) ?? new Map<string, readonly Ip[]>()).set(service, ips),
          )
    }
    const toList = (entries: Map<string, readonly Ip[]>) => {
      for (const it of this.#findExcess(entries.keys(), entries.size - MAX_STORED))
        entries.delete(it)
      // Services that are retained in other pools can have had addresses of this one.
      return [...entries].slice(-MAX_STORED).map(([service, ips]) => ({ service, ips }))
    }
    return new Map(byPool.entries().map(([pool, entries]) => [pool, toList(entries)]))
  }

  /** Yields the first `count` of the Services that retain nothing. */
  #findExcess(services: MapIterator<string>, count: number): Iterable<string> {
    return services.filter((it) => !this.#ledger.retained.has(it)).take(Math.max(0, count))
  }
}
