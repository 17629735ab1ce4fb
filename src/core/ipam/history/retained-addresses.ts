/**
 * Addresses of deleted Services, retained for some time if the pool asks for it
 * (bellwether.io/retain-addresses): a Service that is created again with the same name gets them back.
 *
 * Limits keep a namespace from taking the addresses of others: it retains addresses for at most as many Services
 * as it has had at the same time. So a quota for Services also limits what it retains. When the status of a pool
 * has no more room, the namespace that retains the most releases the allocation that would expire next.
 */
import { compareText } from '../../compare.ts'
import { MAX_RETENTION_MS } from '../../config/annotation-values.ts'
import type { Ip } from '../../net/ip.ts'
import { ipsOf, newHolds } from '../ledger/holds.ts'
import type { Hold } from '../ledger/holds.ts'
import type { Allocation, Ledger } from '../ledger/ledger.ts'
import { describeConflict } from '../ledger/sharing-conflicts.ts'
import { NOT_SHARED, namespaceOf } from '../ledger/sharing.ts'
import { MAX_STORED } from './deleted-services.ts'

/**
 * Maximum length of the sharing rules as JSON, because the status of the pool stores them. Longer
 * rules are replaced by `NOT_SHARED`.
 */
const MAX_SHARING_LENGTH = 1024

type Retained = Pick<Allocation, 'service' | 'pool' | 'ips' | 'sharing' | 'retainedUntil'>

export class RetainedAddresses {
  readonly #ledger: Ledger
  /** Maximum number of retained allocations by namespace, while it has any. */
  readonly #limits = new Map<string, number>()

  constructor(ledger: Ledger) {
    this.#ledger = ledger
  }

  /**
   * Releases the addresses that no pool retains any more. If deleted Services may no longer share
   * an address, the one whose retention ends first gives it up. `changed`: names of pools.
   */
  checkPools(changed: ReadonlySet<string>): void {
    const isChanged = ({ pools, ips }: Allocation) =>
      pools.some((it) => changed.has(it)) ||
      ips.some((ip) => changed.has(this.#poolOf(ip) ?? '') || !this.#ledger.pools.isInPool(ip))
    for (const allocation of this.#sort(isChanged)) {
      const ips = allocation.ips.filter(
        (ip) =>
          this.#ledger.pools.isInSeveralPools(ip) || this.canRetain(this.#poolOf(ip) ?? '', ip),
      )
      this.#retain({ ...allocation, ips })
    }
  }

  /**
   * Retains or releases the addresses of a deleted Service. `now` is in ms since 1970. `waiting`
   * lists the Services that have no address yet, because they count for the limit, too.
   */
  retainOrRelease(service: string, now: number, waiting: Iterable<string> = []): void {
    const allocation = this.#ledger.get(service)
    if (!allocation || allocation.retainedUntil !== undefined) return
    const { pools, sharing } = allocation
    const retainMs = this.#retentionOf(pools, undefined)
    const ips = allocation.ips.filter((_, i) => this.#retentionOf(pools.slice(i, i + 1), undefined))
    const isShared = sharing.key !== '' && JSON.stringify(sharing).length <= MAX_SHARING_LENGTH
    const retained = { ...allocation, ips, sharing: isShared ? sharing : NOT_SHARED }
    if (retainMs === undefined) return void this.#ledger.release(service)
    this.#updateLimits(namespaceOf(service), waiting)
    if (this.#retain({ ...retained, retainedUntil: now + retainMs })) this.#releaseExcess(retained)
  }

  /**
   * Restores a retained allocation after a restart. Leaves out addresses that no pool retains, or
   * that the Service cannot share with their present holders. `until` is absent if the Service was
   * deleted while no controller was running.
   */
  restore(allocation: Omit<Retained, 'retainedUntil'>, now: number, until?: number): void {
    const { service, pool } = allocation
    const poolOf = (ip: Ip) =>
      this.#ledger.pools.isInSeveralPools(ip) ? pool : (this.#poolOf(ip) ?? '')
    const ips = allocation.ips.filter((ip) => this.#retentionOf([poolOf(ip)], until))
    const retainMs = this.#retentionOf(ips.map(poolOf), until)
    if (retainMs === undefined || this.#ledger.get(service)) return
    const retainedUntil = Math.min(until ?? Infinity, now + retainMs)
    // Another Service on this address may have been edited while no controller was leading. Ignore
    // it until it has been checked, because it may have to give the address up. If it keeps the
    // address, `releaseLost` ends the retention.
    const sharers = until === undefined ? [] : ips.flatMap((ip) => this.#ledger.existingAt(ip))
    const unchecked = sharers.filter((it) => it.holds.every(({ state }) => state.name !== 'valid'))
    if (!this.#retain({ ...allocation, ips, retainedUntil }, unchecked)) return
    const namespace = namespaceOf(service)
    this.#limits.set(namespace, (this.#limits.get(namespace) ?? 0) + 1)
    this.#releaseExcess(allocation)
  }

  /**
   * Sets the limit of a namespace, and releases the allocations above it that would expire first.
   * Call it after `restore`, which raises the limit with each allocation.
   */
  setLimit(namespace: string, services: number): void {
    this.#limits.set(namespace, services)
    const own = this.#sort((it) => namespaceOf(it.service) === namespace)
    for (const { service } of own.slice(0, -services)) this.#ledger.release(service)
  }

  /** Returns whether the pool has the address, and retains addresses. */
  canRetain(pool: string, ip: Ip): boolean {
    const isInPool =
      this.#ledger.pools.poolOf([ip])?.name === pool || this.#ledger.pools.isInSeveralPools(ip)
    return isInPool && this.#ledger.pools.retainMs(pool) !== undefined
  }

  /**
   * Releases the retained addresses that cannot be shared with these holds of an existing Service.
   */
  releaseLost(holds: readonly Hold[]): void {
    const { pools, retained } = this.#ledger
    if (retained.size === 0) return
    // Only valid holds count. In any other state, the Service may still give the address up.
    const ips = ipsOf(holds.filter(({ state }) => state.name === 'valid'))
    const beside = ips.flatMap((ip) =>
      [...pools.addresses.holders(ip)].filter((it) => retained.has(it)),
    )
    const allocations = [...new Set(beside)].flatMap((it) => retained.get(it) ?? [])
    for (const it of allocations.sort(byExpiry)) this.#retain(it)
  }

  get(service: string): Allocation | undefined {
    return this.#ledger.retained.get(service)
  }

  /** Returns the retained allocations of the pool, the next to expire first. */
  list(pool: string): readonly Allocation[] {
    return this.#sort((it) => it.pool === pool)
  }

  /** Returns the limits of the namespaces that retain addresses of the pool. */
  listLimits(pool: string): { namespace: string; services: number }[] {
    const namespaces = new Set(this.list(pool).map(({ service }) => namespaceOf(service)))
    return [...namespaces].map((it) => ({ namespace: it, services: this.#limits.get(it) ?? 0 }))
  }

  /**
   * Releases expired allocations. If the retention time of a pool has been reduced, it also
   * shortens the remaining times, because a restart would do the same.
   */
  expire(now: number): void {
    for (const { service } of this.#sort(({ retainedUntil = 0 }) => retainedUntil <= now)) {
      this.#ledger.release(service)
    }
    for (const allocation of this.#ledger.retained.values()) {
      const { pools, retainedUntil = 0 } = allocation
      const latest = now + (this.#retentionOf(pools, retainedUntil) ?? Infinity)
      if (retainedUntil > latest) this.#ledger.put({ ...allocation, retainedUntil: latest })
    }
  }

  /** Time of the next expiry, in ms since 1970. */
  get nextDeadline(): number {
    return this.#ledger.retained
      .values()
      .reduce((min, it) => Math.min(min, it.retainedUntil ?? min), Infinity)
  }

  /** Returns some of the retained allocations, the next to expire first. */
  #sort(condition: (allocation: Allocation) => boolean): readonly Allocation[] {
    return [...this.#ledger.retained.values()].filter(condition).sort(byExpiry)
  }

  /**
   * Returns the shortest retention time of the pools, or undefined if none retains addresses.
   * `until` is set for addresses that are retained already. They stay retained even if the
   * annotation of their pool has become invalid.
   */
  #retentionOf(pools: readonly string[], until: number | undefined): number | undefined {
    const times = pools.flatMap((pool) => {
      const retainMs = this.#ledger.pools.retainMs(pool)
      if (retainMs === 'current') return until === undefined ? [] : MAX_RETENTION_MS
      return retainMs ?? []
    })
    return times.length > 0 ? Math.min(...times) : undefined
  }

  /**
   * Retains the addresses that the Service can get back when it is created again. Returns whether
   * there are any.
   */
  #retain(allocation: Retained, ignored: readonly Allocation[] = []): boolean {
    const plans = ignored.map((it) => ({ ...it, ips: [] }))
    const ips = allocation.ips.filter(
      (ip) =>
        !this.#ledger.pools.isReleased(ip) &&
        describeConflict(this.#ledger, ip, { ...allocation, plans }) === undefined,
    )
    const { service, sharing, retainedUntil = 0 } = allocation
    const pool = this.#ledger.pools.poolOf(ips.slice(0, 1))?.name ?? allocation.pool
    const holds = newHolds(ips, sharing, { name: 'retained' })
    this.#ledger.put({ service, pool, holds, sharing, retainedUntil })
    return ips.length > 0
  }

  #poolOf(ip: Ip): string | undefined {
    return this.#ledger.pools.poolOf([ip])?.name
  }

  /**
   * Raises the limit of the namespace to its present number of Services, and forgets unused limits.
   * Call it before a Service is removed, so that this Service still counts.
   */
  #updateLimits(namespace: string, waiting: Iterable<string>): void {
    const retaining = new Set([...this.#ledger.retained.keys()].map(namespaceOf))
    for (const it of this.#limits.keys()) if (!retaining.has(it)) this.#limits.delete(it)
    const others = [...waiting].filter(
      (it) => namespaceOf(it) === namespace && !this.#ledger.allocation(it),
    )
    const count = this.#ledger.servicesByNamespace.get(namespace) + others.length
    this.#limits.set(namespace, Math.max(this.#limits.get(namespace) ?? 0, count))
  }

  /**
   * Releases one other allocation if the namespace or the pool now exceeds its limit. Call it after
   * each added allocation.
   */
  #releaseExcess({ service }: Retained): void {
    const pool = this.get(service)?.pool
    const namespace = namespaceOf(service)
    const own = this.#sort((it) => it.service !== service && it.service.startsWith(`${namespace}/`))
    if (own.length >= (this.#limits.get(namespace) ?? 0)) return this.#release(own)
    const inPool = this.#sort((it) => it.service !== service && it.pool === pool)
    if (inPool.length < MAX_STORED) return
    const byNamespace = [...Map.groupBy(inPool, (it) => namespaceOf(it.service)).values()]
    this.#release(byNamespace.sort((a, b) => b.length - a.length)[0] ?? [])
  }

  /** Releases the first of the allocations. */
  #release([first]: readonly Allocation[]): void {
    if (first) this.#ledger.release(first.service)
  }
}

function byExpiry(a: Allocation, b: Allocation): number {
  return (a.retainedUntil ?? 0) - (b.retainedUntil ?? 0) || compareText(a.service, b.service)
}
