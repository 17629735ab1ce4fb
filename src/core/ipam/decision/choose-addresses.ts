/**
 * Chooses addresses for a Service that requests no exact ones. The result depends on no map order: pools by priority
 * and name, addresses lowest first, and former ones of other Services last in their pool. Changes nothing.
 */
import type { Pool } from '../../config/model.ts'
import { includesIp } from '../../net/ip.ts'
import type { Family, Ip } from '../../net/ip.ts'
import { rangeContains } from '../../net/ip-range.ts'
import { ipKey } from '../pools/address-index.ts'
import type { AddressRequest } from '../address-request.ts'
import type { CandidatePools } from '../pools/candidate-pools.ts'
import { describeShortage } from '../messages/failure-text.ts'
import type { ReadonlyLedger } from '../ledger/ledger.ts'
import { isUsable } from '../pools/pool-range.ts'
import { describeConflict, plannedHolders } from '../ledger/sharing-conflicts.ts'
import type { Claimant } from '../ledger/sharing-conflicts.ts'
import { searchSharingOf } from '../ledger/sharing.ts'

export class AddressChooser {
  readonly #ledger: ReadonlyLedger
  readonly #claimant: Claimant
  /** Addresses that the plans take or leave: the indexes of the ledger do not know that yet. */
  readonly #planned: readonly Ip[]

  constructor(ledger: ReadonlyLedger, { service, sharing, plans = [] }: Claimant) {
    this.#ledger = ledger
    this.#claimant = { service, sharing: searchSharingOf(sharing), plans }
    this.#planned = plans.flatMap((it) => [...it.ips, ...(ledger.get(it.service)?.ips ?? [])])
  }

  /**
   * Returns the addresses for a Service that has none, or undefined. Adds the pools without enough addresses to
   * `candidates.skipped`. `combinesPools`: they may be of two pools.
   */
  chooseAll(
    request: AddressRequest,
    candidates: CandidatePools,
    combinesPools: boolean,
  ): readonly Ip[] | undefined {
    const [allFamilies, ...fewerFamilies] = familyChoices(request)
    const pools = this.#preferShareable(candidates.pools, allFamilies)
    for (const pool of pools) {
      const { ips, missing } = this.#findInPool(pool, allFamilies, false)
      if (missing.length === 0) return ips
      const reason = missing.map((family) => this.describeShortage(pool, family)).join(' and ')
      candidates.skipped.push({ pool: pool.name, cause: 'noAddress', reason })
    }
    for (const allowsUsed of [false, true]) {
      for (const families of [allFamilies, ...fewerFamilies]) {
        for (const pool of pools) {
          const found = this.#findInPool(pool, families, allowsUsed)
          if (found.missing.length === 0) return found.ips
        }
        const ips = families.flatMap((family) => this.#findFirst(pools, family, allowsUsed) ?? [])
        if (combinesPools && ips.length === families.length) return ips
      }
    }
    return undefined
  }

  /** Returns an address of another family for a Service with an address of `pool`. `others`: pools for it, too. */
  chooseAdditional(pool: Pool, others: readonly Pool[], family: Family): Ip | undefined {
    return (
      this.#findFirst([pool], family, true) ??
      this.#findFirst(this.#preferShareable(others, [family]), family, false) ??
      this.#findFirst(others, family, true)
    )
  }

  /** Returns the families for which `chooseAll` has failed: those that no pool has, or all if no pool has them together. */
  listLacking(request: AddressRequest, pools: readonly Pool[]): readonly Family[] {
    const { families, oneFamilySuffices } = request
    if (oneFamilySuffices || families.length === 1) return families.slice(0, 1)
    const lacking = families.filter((family) => !this.#findFirst(pools, family, true))
    return lacking.length > 0 ? lacking : families
  }

  describeShortage(pool: Pool, family: Family): string {
    const ledger = this.#ledger
    const planned = this.#planned.filter(
      (ip) => ip.family === family && ledger.pools.poolOf([ip]) === pool,
    )
    const count = (isHeld: (ip: Ip) => boolean) => new Set(planned.filter(isHeld).map(ipKey)).size
    const change =
      count((ip) => this.#isHeld(ip)) - count((ip) => ledger.pools.addresses.countHolders(ip) > 0)
    return describeShortage(ledger, pool, family, this.#claimant, change)
  }

  /** Returns an address of the pool that something else uses, but that the Service can get. */
  findLastResort(pool: Pool, family: Family): Ip | undefined {
    const { special, addresses } = this.#ledger.pools
    const reserved = this.#ledger.pools.reserved(pool.name)
    const { total } = addresses.count(pool.name, family)
    return special
      .lastResorts(pool, family, total)
      .find(
        (ip) =>
          !reserved.some((range) => rangeContains(range, ip)) &&
          isUsable(pool, ip) &&
          special.rejection(ip) === undefined &&
          this.#canShare(ip),
      )
  }

  /** Moves the pools to the front that have an address of the same sharing key with room for the Service. */
  #preferShareable(pools: readonly Pool[], families: readonly Family[]): readonly Pool[] {
    const first = new Set(
      pools.filter((pool) => families.some((family) => this.#findShareable(pool, family))),
    )
    return [...first, ...pools.filter((pool) => !first.has(pool))]
  }

  /**
   * Finds one address per family. `missing`: families without an available address. `allowsUsed`: an
   * address that something else uses is better than none.
   */
  #findInPool(pool: Pool, families: readonly Family[], allowsUsed: boolean) {
    const found = families.map(
      (family) =>
        this.#findShareable(pool, family) ??
        this.#findFree(pool, family) ??
        (allowsUsed ? this.findLastResort(pool, family) : undefined),
    )
    return {
      ips: found.filter((ip) => ip !== undefined),
      missing: families.filter((_, index) => found[index] === undefined),
    }
  }

  /** Returns an address of the first pool that has one. */
  #findFirst(pools: readonly Pool[], family: Family, allowsUsed: boolean): Ip | undefined {
    for (const pool of pools) {
      const [ip] = this.#findInPool(pool, [family], allowsUsed).ips
      if (ip) return ip
    }
    return undefined
  }

  /** Returns the lowest address that has the same sharing key and room for the Service; never a reserved one. */
  #findShareable(pool: Pool, family: Family): Ip | undefined {
    const { sharing } = this.#claimant
    if (sharing.key === '') return undefined
    const ips = [...this.#ledger.shared.candidates(sharing), ...this.#planned]
    return this.#findLowest(pool, family, ips, (ip) => this.#isHeld(ip) && this.#canShare(ip))
  }

  #findFree(pool: Pool, family: Family): Ip | undefined {
    const planned = this.#planned
    const { addresses } = this.#ledger.pools
    const free = addresses.lowestAvailable(pool, family, planned)
    const left = planned.filter((ip) => !this.#isHeld(ip))
    const fresh = [...(free ? [free] : []), ...left.filter((ip) => !addresses.isRemembered(ip))]
    return (
      (left.length === 0 ? free : this.#findLowest(pool, family, fresh, () => true)) ??
      addresses.oldestRemembered(pool, family, planned) ??
      this.#findLowest(pool, family, left, () => true)
    )
  }

  #findLowest(pool: Pool, family: Family, ips: readonly Ip[], fits: (ip: Ip) => boolean) {
    const { addresses } = this.#ledger.pools
    let lowest: Ip | undefined
    for (const ip of ips) {
      if (ip.family !== family || addresses.poolOf(ip) !== pool) continue
      if (!addresses.isAutoAssignable(ip)) continue
      if (lowest && !addresses.precedes(ip, lowest)) continue
      if (fits(ip)) lowest = ip
    }
    return lowest
  }

  #isHeld(ip: Ip): boolean {
    return !plannedHolders(this.#ledger, ip, this.#claimant).next().done
  }

  #canShare(ip: Ip): boolean {
    const { service, plans } = this.#claimant
    if (plans?.some((it) => it.service === service && includesIp(it.ips, ip))) return false
    return describeConflict(this.#ledger, ip, this.#claimant) === undefined
  }
}

/** Returns the sets of families that satisfy the request, best first. */
function familyChoices({
  families,
  oneFamilySuffices,
}: AddressRequest): readonly [readonly Family[], ...(readonly Family[])[]] {
  return oneFamilySuffices ? [families, ...families.map((family) => [family])] : [families]
}
