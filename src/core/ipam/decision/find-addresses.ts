/** Finds the addresses that a Service can get, or says why there are none. Changes nothing. */
import type { Pool, Service } from '../../config/model.ts'
import { formatIp, formatIps, includesIp } from '../../net/ip.ts'
import type { Family, Ip } from '../../net/ip.ts'
import { checkPoolRules } from './address-checks.ts'
import { inFamilyOrder } from '../address-request.ts'
import type { AddressRequest } from '../address-request.ts'
import type { ReadonlyAllocator } from '../allocator.ts'
import { checkDisabled } from '../pools/candidate-pools.ts'
import type { SkippedPool } from '../pools/candidate-pools.ts'
import { AddressChooser } from './choose-addresses.ts'
import { describeFailure } from '../messages/failure-text.ts'
import { NO_RECORD, withoutIps } from '../history/former-addresses.ts'
import type { AddressRecord } from '../history/former-addresses.ts'
import { describeGatewayConflict } from '../ledger/gateway-ports.ts'
import { holdOf } from '../ledger/ledger.ts'
import { withPrefixOf } from '../pools/pool-prefix.ts'
import { isInPoolOfNodes } from '../messages/service-warnings.ts'
import { claimantOf, describeConflict, plannedHolders } from '../ledger/sharing-conflicts.ts'
import type { Claim, Claimant, PlannedAllocation } from '../ledger/sharing-conflicts.ts'
import type { Obstacle, Obstacles } from '../messages/waiting-remedies.ts'

export interface Failure {
  readonly ok: false
  /** Which address or pool failed, and why. */
  readonly message: string
  readonly obstacles: Obstacles
}

export type FoundAddresses =
  | { readonly ok: true; readonly ips: readonly Ip[]; readonly skipped: readonly SkippedPool[] }
  | Failure

export class AddressFinder {
  readonly #allocator: ReadonlyAllocator
  readonly #service: Service
  readonly #kept: readonly Ip[]
  readonly #claimant: Claimant
  readonly #partners: readonly PlannedAllocation[]
  readonly #record: AddressRecord

  /** `kept`: the addresses that the Service keeps; its others count as free. `partners`: the other Services of an exchange. */
  constructor(
    allocator: ReadonlyAllocator,
    service: Service,
    kept: readonly Ip[] = [],
    partners: readonly PlannedAllocation[] = [],
    record = allocator.memory.get(service.key) ?? NO_RECORD,
  ) {
    const own = { ...claimantOf(service), ips: kept }
    this.#allocator = allocator
    this.#service = service
    this.#kept = kept
    this.#partners = partners
    this.#record = record
    this.#claimant = { ...own, plans: [own, ...partners] }
  }

  /** Finds addresses for a Service that keeps none. */
  findAll(request: AddressRequest): FoundAddresses {
    const { ips: requested, pool } = request
    if (requested.length > 0) return this.findExact(requested, 'requested', pool)
    const own = this.#findWithOwn(request)
    if (own) return { ok: true, ips: own, skipped: [] }
    const candidates = this.#allocator.candidatePools(this.#service, pool)
    const { skipped } = candidates
    const combinesPools = this.#allocator.mayCombinePools(this.#service, pool)
    const chooser = new AddressChooser(this.#allocator.ledger, this.#claimant)
    const ips = chooser.chooseAll(request, candidates, combinesPools)
    if (ips) return { ok: true, ips: ips.map((ip) => this.#findFormer(ip) ?? ip), skipped }
    const { pools } = candidates
    const families = chooser.listLacking(request, pools)
    return failed(describeFailure(this.#allocator.ledger, request, skipped), {
      cause: 'noAddress',
      families,
      pools,
    })
  }

  /** Returns exactly these addresses, if pools and sharing rules allow them. */
  findExact(ips: readonly Ip[], claim: Claim, requestedPool: string | undefined): FoundAddresses {
    const [first, ...others] = ips.flatMap((ip) => this.#reject(ip, claim, requestedPool) ?? [])
    if (first) {
      const message = [...new Set([first, ...others].map((it) => it.message))].join('; ')
      const obstacles = [...first.obstacles, ...others.flatMap((it) => it.obstacles)] as const
      return { ok: false, message, obstacles }
    }
    if (this.#allocator.combinesPools || this.#allocator.pools.poolOf(ips))
      return { ok: true, ips, skipped: [] }
    return failed(`${formatIps(ips)} are not in one pool`, { cause: 'twoPools' })
  }

  /** Finds one more address, if possible in `pool`, which has an address that the Service keeps. */
  findAdditional(
    family: Family,
    pool: Pool | undefined,
    requestedPool: string | undefined,
  ): FoundAddresses {
    const lack = { cause: 'noAddress', families: [family] } as const
    if (!pool) return failed('the service has no address of a pool', { ...lack, pools: [] })
    const allocator = this.#allocator
    const combinesPools = allocator.mayCombinePools(this.#service, requestedPool)
    const isFirst = this.#kept.every((it) => it.family !== family)
    const own = this.#listOwn(requestedPool).find((it) => {
      const isOfPool = allocator.pools.poolOf([it]) === pool
      if (it.family !== family) return false
      // A request could not choose further addresses of the family more freely.
      return isFirst
        ? isOfPool || combinesPools
        : isOfPool && allocator.pools.addresses.isAutoAssignable(it)
    })
    if (own) return { ok: true, ips: [own], skipped: [] }
    const others = combinesPools ? allocator.candidatePools(this.#service, undefined).pools : []
    const chooser = new AddressChooser(allocator.ledger, this.#claimant)
    const ip = chooser.chooseAdditional(pool, others, family)
    if (ip)
      return {
        ok: true,
        ips: [this.#findFormer(ip) ?? this.#findWithFormerSuffix(ip) ?? ip],
        skipped: [],
      }
    // The other pools would only repeat that they do not have the family.
    const withFamily = others.filter(
      (it) => allocator.pools.addresses.count(it.name, family).total > 0n,
    )
    const pools = [...new Set([pool, ...withFamily])]
    const shortages = pools.map(
      (it) => `pool "${it.name}": ${chooser.describeShortage(it, family)}`,
    )
    return failed(shortages.join('; '), { ...lack, pools })
  }

  /** Returns whether the Service may have an address that it had before. Meanwhile, a node or another load balancer may use it. */
  mayHaveAgain(ip: Ip, requestedPool: string | undefined): boolean {
    const allocator = this.#allocator
    if (
      !allocator.pools.isInPool(ip) ||
      (allocator.pools.special.isAnswered(ip) && !isInPoolOfNodes(allocator, ip))
    )
      return false
    return this.#reject(ip, 'any', requestedPool) === undefined
  }

  /** Returns the own addresses that the Service lacks, and can have. */
  #listOwn(requestedPool: string | undefined): readonly Ip[] {
    const missing = withoutIps(this.#record.own, this.#kept)
    return missing.filter((ip) => this.mayHaveAgain(ip, requestedPool))
  }

  /** Returns the most recent former address that is as good as the chosen one: of the same pool, and shared if that is. */
  #findFormer(chosen: Ip): Ip | undefined {
    const { pools, ledger } = this.#allocator
    const isShared = (ip: Ip) => !plannedHolders(ledger, ip, this.#claimant).next().done
    return withoutIps(this.#record.former, this.#kept).find(
      (ip) =>
        ip.family === chosen.family &&
        pools.poolOf([ip, chosen]) &&
        pools.addresses.isAutoAssignable(ip) &&
        (isShared(ip) || !isShared(chosen)) &&
        this.mayHaveAgain(ip, undefined),
    )
  }

  /** Returns an own address with which the Service has all that it requires, and one of its other family. */
  #findWithOwn({ families, oneFamilySuffices, pool }: AddressRequest) {
    const [allocator, service] = [this.#allocator, this.#service]
    for (const ip of this.#listOwn(pool)) {
      if (!families.includes(ip.family)) continue
      const other = families.find((it) => it !== ip.family)
      if (other === undefined) return [ip]
      const finder = new AddressFinder(allocator, service, [ip], this.#partners, this.#record)
      const added = finder.findAdditional(other, allocator.pools.poolOf([ip]), pool)
      if (added.ok) return inFamilyOrder(service, [ip, ...added.ips])
      if (oneFamilySuffices) return [ip]
    }
    return undefined
  }

  /**
   * Returns an address of the same pool as `chosen`, with the last 64 bits of one that has lost its pool: that may have got
   * another name together with its prefix.
   */
  #findWithFormerSuffix(chosen: Ip): Ip | undefined {
    const allocator = this.#allocator
    const pool = allocator.pools.poolOf([chosen])
    if (!pool?.prefix || chosen.family !== 6) return undefined
    return allocator.ledger
      .allocation(this.#service.key)
      ?.ips.flatMap((ip) => (allocator.pools.isInPool(ip) ? [] : (withPrefixOf(pool, ip) ?? [])))
      .filter((ip) => !includesIp(this.#kept, ip) && allocator.pools.addresses.isAutoAssignable(ip))
      .find((ip) => this.#reject(ip, 'any', undefined) === undefined)
  }

  #reject(ip: Ip, claim: Claim, requestedPool: string | undefined): Failure | undefined {
    const [allocator, service] = [this.#allocator, this.#service]
    const pool = allocator.pools.poolOf([ip])
    if (!pool) {
      return allocator.pools.isInSeveralPools(ip)
        ? failed(`${formatIp(ip)}: several pools contain this address`, {
            cause: 'inSeveralPools',
            ip,
          })
        : failed(`${formatIp(ip)} is in no pool`, { cause: 'inNoPool', ip })
    }
    const disabled = checkDisabled(pool)
    if (disabled)
      return failed(`pool "${pool.name}": ${disabled.reason}`, { cause: 'closedPool', ip, pool })
    const rule = checkPoolRules(allocator.ledger, service, { ip, pool, requestedPool })
    if (rule) return failed(rule.reason, { cause: rule.cause, ip, pool })
    const special = allocator.pools.special.rejection(ip)
    if (special !== undefined) return failed(special, { cause: 'unusable', ip })
    const conflict = describeConflict(allocator.ledger, ip, this.#claimant, claim)
    if (conflict !== undefined)
      return failed(`${formatIp(ip)} is ${conflict}`, { cause: 'held', ip })
    const port = describeGatewayConflict(
      allocator.ledger,
      ip,
      service,
      holdOf(allocator.ledger.get(service.key), ip)?.grant,
    )
    return port === undefined ? undefined : failed(port, { cause: 'gatewayPort', ip })
  }
}

const failed = (message: string, obstacle: Obstacle): Failure => ({
  ok: false,
  message,
  obstacles: [obstacle],
})
