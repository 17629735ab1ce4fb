/** Finds the addresses that a Service can get, or says why there are none. Changes nothing. */
import type { Pool, Service } from '../config/model.ts'
import { formatIp, formatIps, includesIp } from '../net/ip.ts'
import type { Family, Ip } from '../net/ip.ts'
import { checkPoolRules } from './address-checks.ts'
import type { AddressRequest } from './address-request.ts'
import type { AllocatorView } from './allocator.ts'
import { checkDisabled } from './candidate-pools.ts'
import type { SkippedPool } from './candidate-pools.ts'
import { formatAdvice } from '../reasons/advice.ts'
import { AddressChooser } from './choose-addresses.ts'
import { describeFailure, fixMissingPools } from './failure-text.ts'
import { describeGatewayConflict } from './gateway-ports.ts'
import { holdOf } from './ledger.ts'
import { withPrefixOf } from './pool-prefix.ts'
import { claimantOf, describeConflict } from './sharing-conflicts.ts'
import type { Claim, Claimant, PlannedAllocation } from './sharing-conflicts.ts'

export type FoundAddresses =
  | { readonly ok: true; readonly ips: readonly Ip[]; readonly skipped: readonly SkippedPool[] }
  /** `message`: which address or pool failed, and why. */
  | { readonly ok: false; readonly message: string }

export class AddressFinder {
  readonly #view: AllocatorView
  readonly #service: Service
  readonly #kept: readonly Ip[]
  readonly #claimant: Claimant

  /** `kept`: the addresses that the Service keeps; its others count as free. `partner`: the other Service of an exchange. */
  constructor(
    view: AllocatorView,
    service: Service,
    kept: readonly Ip[] = [],
    partner?: PlannedAllocation,
  ) {
    const own = { ...claimantOf(service), ips: kept }
    this.#view = view
    this.#service = service
    this.#kept = kept
    this.#claimant = { ...own, plans: partner ? [own, partner] : [own] }
  }

  /** Finds addresses for a Service that keeps none. */
  findAll(request: AddressRequest): FoundAddresses {
    const { ips: requested, pool } = request
    if (requested[0] && this.#view.pools.size === 0) {
      const text = `${formatIp(requested[0])} is in no pool`
      return failed(formatAdvice({ text, remedy: fixMissingPools(this.#service) }))
    }
    if (requested.length > 0) return this.findExact(requested, 'requested', pool)
    const candidates = this.#view.candidatePools(this.#service, pool)
    const { skipped } = candidates
    const combinesPools = this.#view.mayCombinePools(this.#service, pool)
    const chooser = new AddressChooser(this.#view, this.#claimant)
    const ips = chooser.chooseAll(request, candidates, combinesPools)
    return ips
      ? { ok: true, ips, skipped }
      : failed(describeFailure(this.#service, request, skipped))
  }

  /** Returns exactly these addresses, if pools and sharing rules allow them. */
  findExact(ips: readonly Ip[], claim: Claim, requestedPool: string | undefined): FoundAddresses {
    for (const ip of ips) {
      const reason = this.#reject(ip, claim, requestedPool)
      if (reason !== undefined) return failed(reason)
    }
    if (this.#view.combinesPools || this.#view.poolOf(ips)) return { ok: true, ips, skipped: [] }
    return failed(`${formatIps(ips)} are not in one pool`)
  }

  /** Finds one more address, if possible in `pool`, which has an address that the Service keeps. */
  findAdditional(
    family: Family,
    pool: Pool | undefined,
    requestedPool: string | undefined,
  ): FoundAddresses {
    if (!pool) return failed('the service has no address of a pool')
    const view = this.#view
    const others = view.mayCombinePools(this.#service, requestedPool)
      ? view.candidatePools(this.#service, undefined).pools
      : []
    const chooser = new AddressChooser(view, this.#claimant)
    const ip = chooser.chooseAdditional(pool, others, family)
    if (ip) return { ok: true, ips: [this.#findWithFormerSuffix(ip) ?? ip], skipped: [] }
    // The other pools would only repeat that they do not have the family.
    const withFamily = others.filter((it) => view.addresses.count(it.name, family).total > 0n)
    const shortages = [...new Set([pool, ...withFamily])].map(
      (it) => `pool "${it.name}": ${chooser.describeShortage(it, family)}`,
    )
    return failed(shortages.join('; '))
  }

  /**
   * Returns an address of the same pool as `chosen`, with the last 64 bits of one that has lost its pool. A Service stores only its
   * first pool, so a new leader cannot know that the second one has got another prefix.
   */
  #findWithFormerSuffix(chosen: Ip): Ip | undefined {
    const view = this.#view
    const pool = view.poolOf([chosen])
    if (!pool?.prefix || chosen.family !== 6) return undefined
    return view
      .allocation(this.#service.key)
      ?.ips.flatMap((ip) => (view.isInPool(ip) ? [] : (withPrefixOf(pool, ip) ?? [])))
      .filter((ip) => !includesIp(this.#kept, ip) && view.addresses.isAutoAssignable(ip))
      .find((ip) => this.#reject(ip, 'any', undefined) === undefined)
  }

  #reject(ip: Ip, claim: Claim, requestedPool: string | undefined): string | undefined {
    const [view, service] = [this.#view, this.#service]
    const pool = view.poolOf([ip])
    if (!pool) {
      return view.isInSeveralPools(ip)
        ? `${formatIp(ip)}: several pools contain this address, remove it from all but one`
        : `${formatIp(ip)} is in no pool`
    }
    const disabled = checkDisabled(pool)
    if (disabled) return `pool "${pool.name}": ${disabled.reason}`
    const rejection =
      checkPoolRules(view, service, { ip, pool, requestedPool }) ?? view.special.rejection(ip)
    if (rejection !== undefined) return rejection
    const conflict = describeConflict(view, ip, this.#claimant, claim)
    if (conflict !== undefined) return `${formatIp(ip)} is ${conflict}`
    return describeGatewayConflict(view, ip, service, holdOf(view.get(service.key), ip)?.grant)
  }
}

const failed = (message: string): FoundAddresses => ({ ok: false, message })
