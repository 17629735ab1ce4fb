/** Assigns addresses to Services. choose-addresses.ts has the order in which they get them. */
import { ALLOCATED_FROM_POOL } from '../config/annotations.ts'
import type { Pool, Service } from '../config/model.ts'
import { quote } from '../event-message.ts'
import { formatIp, formatIps, haveSameNetwork, sameIp } from '../net/ip.ts'
import type { Family, Ip } from '../net/ip.ts'
import { SUBNET_SIZE, rangeContains } from '../net/ip-range.ts'
import type { IpPrefix } from '../wire/bgp/prefix.ts'
import { rejectAddress } from './address-checks.ts'
import { inFamilyOrder, parseAddressRequest } from './address-request.ts'
import type { AddressRequest, ParsedAddressRequest } from './address-request.ts'
import { candidatePools } from './candidate-pools.ts'
import type { CandidatePools, SkippedPool } from './candidate-pools.ts'
import { AddressChooser } from './choose-addresses.ts'
import { describeFailure } from './failure-text.ts'
import { Ledger } from './ledger.ts'
import { withPrefixOf } from './pool-prefix.ts'
import { RetainedAddresses } from './retained-addresses.ts'
import { claimantOf, recordedSharing } from './sharing-conflicts.ts'
import type { Claim } from './sharing-conflicts.ts'
import { NOT_SHARED, sharingOf } from './sharing.ts'
import { countUsage } from './usage.ts'
import type { PoolUsage } from './usage.ts'

export type AllocationResult =
  | { readonly ok: true; readonly skipped: readonly SkippedPool[] }
  /** `message`: which address or pool failed, and why. */
  | { readonly ok: false; readonly message: string }

/** End of an event (`Allocation.unreported`). */
const PREFIX_CHANGED = ', whose IPv6 prefix has changed'

/** Addresses of a Service before it lost one that was in no pool any more, or before it was deleted. */
export interface PreviousAddresses {
  readonly ips: readonly Ip[]
  /** It gets them back until then (ms since 1970) if a pool contains them again. */
  readonly until: number
  /** A new Service of this name gets them back if it could get them as any others. */
  readonly isDeleted?: true
}

export class Allocator extends Ledger {
  readonly retained = new RetainedAddresses(this)
  /** By key of the Service. */
  readonly previous = new Map<string, PreviousAddresses>()
  #aliases: ReadonlyMap<string, string> = new Map()
  /** A Service may get its two addresses from two pools. */
  combinesPools = true
  /** Added to times that are stored: the steps of the wall clock since the allocator was restored. */
  dateOffsetMs = 0

  override setPools(...args: Parameters<Ledger['setPools']>): void {
    const before = this.pools
    super.setPools(...args)
    for (const { name, prefix } of before.values()) {
      const pool = this.pools.get(name)
      if (pool && prefix?.network) this.#followPrefix(pool, prefix.network)
    }
    this.retained.checkPools()
  }

  /**
   * Sets other names of pools. An existing pool of that name takes precedence, except over the Eip that a Service of
   * OpenELB names.
   */
  setAliases(aliases: ReadonlyMap<string, string>): void {
    this.#aliases = aliases
  }

  /** Parses the request of a Service; its pool may be an alias. */
  parseRequest(service: Service): ParsedAddressRequest {
    const parsed = parseAddressRequest(service)
    if (!parsed.ok) return parsed
    const request = { ...parsed.request, ips: parsed.request.ips.map((ip) => this.#complete(ip)) }
    const { pool: name } = request
    const pool = name === undefined ? undefined : this.pools.get(name)
    const isName = name === undefined || (pool && (pool.eip || !service.openelb?.namesEip))
    if (isName) return { ok: true, request }
    return { ok: true, request: { ...request, pool: this.#aliases.get(name) ?? name } }
  }

  /** Adds the prefix of a pool to an address that has only the last 64 bits. */
  #complete(ip: Ip): Ip {
    if (ip.value >= SUBNET_SIZE) return ip
    const pools = [...this.pools.values()]
    return pools.flatMap((pool) => withPrefixOf(pool, ip) ?? [])[0] ?? ip
  }

  /** Moves all addresses at once: otherwise, a Service could get the one of another that has not converged yet. */
  #followPrefix(pool: Pool, { prefix, length }: IpPrefix): void {
    const network = pool.prefix?.network?.prefix
    if (!network || sameIp(network, prefix)) return
    for (const allocation of [...this.allocations, ...this.deleted.values()]) {
      const isOld = (ip: Ip) => haveSameNetwork(ip, prefix, length)
      if (!allocation.ips.some(isOld)) continue
      const ips = allocation.ips.map((ip) => (isOld(ip) && withPrefixOf(pool, ip)) || ip)
      const unreported = allocation.retainedUntil === undefined ? PREFIX_CHANGED : undefined
      this.put({ ...allocation, ips, ...(unreported && { unreported }) })
    }
  }

  /** Returns the addresses in the status, those of an earlier prefix of their pool with the current one. */
  withCurrentPrefix({ annotations, ips }: Service): readonly Ip[] {
    const pool = this.pools.get(annotations[ALLOCATED_FROM_POOL] ?? '')
    if (!pool?.prefix) return ips
    return ips.map((ip) => (this.isInPool(ip) ? ip : (withPrefixOf(pool, ip) ?? ip)))
  }

  /** Returns whether the pool contains these addresses, too, although another pool has them as well. */
  overlaps(pool: string, ips: readonly Ip[]): boolean {
    const { overlaps = [] } = this.pools.get(pool) ?? {}
    return ips.every((ip) => overlaps.some((range) => rangeContains(range, ip)))
  }

  /** Returns whether the Service may have addresses from two pools. OpenELB has one Eip for each Service. */
  mayCombinePools({ openelb }: Service, requestedPool: string | undefined): boolean {
    return this.combinesPools && requestedPool === undefined && !openelb
  }

  /** Assigns exactly these addresses, if pool and sharing rules allow it. */
  assign(
    service: Service,
    ips: readonly Ip[],
    claim: Claim = 'any',
    requestedPool?: string,
  ): AllocationResult {
    for (const ip of ips) {
      const pool = this.poolOf([ip])
      if (!pool) {
        const isInSeveral = this.isInSeveralPools(ip)
        const problem = isInSeveral
          ? ': several pools contain this address, remove it from all but one'
          : ' is in no pool'
        return failed(`${formatIp(ip)}${problem}`)
      }
      if (requestedPool !== undefined && pool.name !== requestedPool) {
        const text = `${formatIp(ip)} is in pool "${pool.name}"`
        return failed(`${text}, but pool ${quote(requestedPool)} is requested`)
      }
      const reason = rejectAddress(this, pool, ip, service, claim)
      if (reason !== undefined) return failed(reason)
    }
    if (!this.combinesPools && !this.poolOf(ips)) {
      return failed(`${formatIps(ips)} are not in one pool`)
    }
    this.keep(service, ips)
    return { ok: true, skipped: [] }
  }

  /** Records current addresses of the Service. `keptUntil`, `conflictingIps`: as in `Allocation`. */
  keep(
    service: Service,
    ips: readonly Ip[],
    keptUntil?: number,
    conflictingIps: readonly Ip[] = [],
  ): void {
    if (ips.length === 0) return void this.release(service.key)
    const before = this.allocation(service.key)?.pool ?? service.annotations[ALLOCATED_FROM_POOL]
    const now = this.poolOf(ips.slice(0, 1))?.name
    const pool = (keptUntil === undefined ? (now ?? before) : (before ?? now)) ?? ''
    const sharing = recordedSharing(this, service, ips)
    const allocation = { service: service.key, pool, ips, sharing }
    this.put({ ...allocation, ...(keptUntil !== undefined && { keptUntil, conflictingIps }) })
  }

  /** Returns the pools that may serve the Service. */
  candidatePools(service: Service, requestedPool: string | undefined): CandidatePools {
    return candidatePools(this.pools, service, requestedPool, this.labelsOf(service))
  }

  /** Finds addresses for a Service that has none. */
  allocate(service: Service, request: AddressRequest): AllocationResult {
    const { ips: requested, pool } = request
    if (requested.length > 0) return this.assign(service, requested, 'requested', pool)
    const candidates = this.candidatePools(service, pool)
    const { skipped } = candidates
    const combinesPools = this.mayCombinePools(service, pool)
    const chooser = new AddressChooser(this, claimantOf(service))
    const ips = chooser.chooseAll(request, candidates, combinesPools)
    if (!ips) return failed(describeFailure(service, request, skipped))
    this.keep(service, ips)
    return { ok: true, skipped }
  }

  /**
   * Adds an address of another family, if possible from the pool of the existing one. The primary family comes first.
   */
  addFamily(service: Service, family: Family, requestedPool: string | undefined): AllocationResult {
    const allocation = this.allocation(service.key)
    // Each family can have its own pool.
    const first = allocation?.ips.find((ip) => ip.family === family)
    const pool = (first && this.poolOf([first])) ?? (allocation && this.pools.get(allocation.pool))
    if (!allocation || !pool) return failed('the service has no address of a pool')
    const others = this.mayCombinePools(service, requestedPool)
      ? this.candidatePools(service, undefined).pools
      : []
    const chooser = new AddressChooser(this, claimantOf(service))
    const ip = chooser.chooseAdditional(pool, others, family)
    if (!ip) {
      // The others would only repeat that they do not have the family.
      const { addresses } = this
      const withFamily = others.filter((it) => addresses.count(it.name, family).total > 0n)
      const shortages = [...new Set([pool, ...withFamily])].map(
        (it) => `pool "${it.name}": ${chooser.describeShortage(it, family)}`,
      )
      return failed(shortages.join('; '))
    }
    this.keep(service, inFamilyOrder(service, [...allocation.ips, ip]))
    return { ok: true, skipped: [] }
  }

  /** Returns whether no pool has an address for a Service that requests none. */
  isExhausted(): boolean {
    return [...this.usage().values()].every(
      ({ exhausted, total }) =>
        (exhausted[4] || total[4] === 0n) && (exhausted[6] || total[6] === 0n),
    )
  }

  /** Returns whether the Service has no address, and requests neither a certain nor a shared one. */
  takesAny(service: Service): boolean {
    const parsed = this.parseRequest(service)
    const isPlain = parsed.ok && parsed.request.ips.length === 0 && !service.openelb
    return isPlain && sharingOf(service) === NOT_SHARED && !this.get(service.key)
  }

  /** Returns the usage of these pools by name, by default of all. */
  usage(names: Iterable<string> = this.pools.keys()): ReadonlyMap<string, PoolUsage> {
    return countUsage(this, names)
  }
}

function failed(message: string): AllocationResult {
  return { ok: false, message }
}
