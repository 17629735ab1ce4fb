/**
 * The addresses that undecided Services may get. With thousands of them, the Service of another tenant can be decided ahead if it
 * takes none of these.
 */
import type { Pool, Service } from '../config/model.ts'
import { includesIp, sameIp } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import { ipKey } from './address-index.ts'
import type { AddressKey } from './address-index.ts'
import type { Allocator, AllocatorView } from './allocator.ts'
import { checkAccess, checkServiceAllocation } from './candidate-pools.ts'
import type { Decision } from './converge.ts'
import { listRecorded, withoutIps } from './former-addresses.ts'
import { ipsOf } from './holds.ts'
import { addressCountOf } from './pool-limits.ts'
import { fullSharingOf, namespaceOf, sameSharing } from './sharing.ts'
import { recordOf } from './stored-addresses.ts'

interface Claim {
  readonly service: Service
  /** Addresses that it requests or has had, and does not hold. */
  readonly ips: readonly Ip[]
  /** Number of addresses of a family that it may need or free; 0 if it has just what it requests. */
  readonly demand: number
}

export class Claims {
  readonly #allocator: Allocator
  /** By key of the Service. */
  readonly #claims = new Map<string, Claim>()
  readonly #countByAddress = new Map<AddressKey, number>()
  /** Only namespaces with a demand. */
  readonly #demands = new Map<string, { readonly service: Service; count: number }>()

  constructor(allocator: Allocator) {
    this.#allocator = allocator
  }

  /** Until `delete`, other Services get the claimed addresses last. A Service that is not ours claims nothing, but may free some. */
  set(service: Service, isOurs: boolean, now: number): void {
    const claim = isOurs
      ? findClaim(this.#allocator, service, now)
      : { service, ips: [], demand: this.#allocator.allocation(service.key) ? 1 : 0 }
    this.#count(claim, 1)
    this.delete(service.key)
    this.#claims.set(service.key, claim)
  }

  delete(service: string): void {
    const claim = this.#claims.get(service)
    if (claim) this.#count(claim, -1)
    this.#claims.delete(service)
  }

  clear(): void {
    for (const service of this.#claims.keys()) this.delete(service)
  }

  has(service: string): boolean {
    return this.#claims.has(service)
  }

  /** Returns the demand of the Service's namespace, or 0 if the Service has none itself. */
  demandAround({ key, namespace }: Service): number {
    return this.#claims.get(key)?.demand ? (this.#demands.get(namespace)?.count ?? 0) : 0
  }

  #count({ service, ips, demand }: Claim, change: 1 | -1): void {
    for (const ip of ips) {
      this.#allocator.addresses[change > 0 ? 'remember' : 'forget'](ip)
      const count = (this.#countByAddress.get(ipKey(ip)) ?? 0) + change
      if (count > 0) this.#countByAddress.set(ipKey(ip), count)
      else this.#countByAddress.delete(ipKey(ip))
    }
    if (demand === 0) return
    const count = (this.#demands.get(service.namespace)?.count ?? 0) + change * demand
    if (count > 0) this.#demands.set(service.namespace, { service, count })
    else this.#demands.delete(service.namespace)
  }

  /**
   * Returns whether the decision may come before those about the other Services. `isChanged`: the pool may have room for Services
   * that have waited, so the oldest ones must get its last addresses.
   */
  permits(decision: Decision, isChanged: (pool: string) => boolean): boolean {
    const { addresses } = this.#allocator
    const { service, holds } = decision.allocation
    const { ips: claimed = [], demand = 0 } = this.#claims.get(service) ?? {}
    const mayBeFreed = (ip: Ip) => Iterator.from(addresses.holders(ip)).some((it) => this.has(it))
    // Without its claim, another undecided Service could take the address. With another address, it would not return.
    if (decision.partner || withoutIps(claimed, ipsOf(holds)).some(mayBeFreed)) return false
    // The port for which it leaves an address may be about to become free.
    const mayMakeRoom = (holder: string) =>
      namespaceOf(holder) !== namespaceOf(service) && Boolean(this.#claims.get(holder)?.demand)
    const lost = withoutIps(this.#allocator.allocation(service)?.ips ?? [], ipsOf(holds))
    if (lost.some((ip) => Iterator.from(addresses.holders(ip)).some(mayMakeRoom))) return false
    return listGained(this.#allocator, decision).every((ip) => {
      const own = claimed.filter((it) => sameIp(it, ip)).length
      if ((this.#countByAddress.get(ipKey(ip)) ?? 0) > own) return false
      const pool = addresses.poolOf(ip)
      if (!pool || !isChanged(pool.name)) return true
      const all = this.#demandIn(pool)
      return all <= demand || all <= addresses.count(pool.name, ip.family).available
    })
  }

  /** Counts whole namespaces, whatever the pool says about labels of Services. */
  #demandIn(pool: Pool): number {
    let sum = 0
    for (const { service, count } of this.#demands.values()) {
      const rejection = checkServiceAllocation(pool, service, this.#allocator.labelsOf(service))
      if (pool.eip || rejection?.cause !== 'namespace') sum += count
    }
    return sum
  }
}

/** Returns the addresses that the decision takes, without those that are retained for the Service. */
export const listGained = (view: AllocatorView, { allocation }: Decision): readonly Ip[] =>
  withoutIps(ipsOf(allocation.holds), view.get(allocation.service)?.ips ?? [])

function findClaim(view: AllocatorView, service: Service, now: number): Claim {
  const { key } = service
  const { ips: held = [], holds = [], pool: heldPool, sharing } = view.allocation(key) ?? {}
  const parsed = view.parseRequest(service)
  const { ips: requested = [], families = [], pool } = parsed.ok ? parsed.request : {}
  const retained = view.deleted.get(key)?.ips ?? []
  const recorded = listRecorded(recordOf(view, service, now))
  const ips = withoutIps([...service.ips, ...requested, ...retained, ...recorded], held).filter(
    (ip) => {
      const pool = view.addresses.poolOf(ip)
      return !pool || !checkAccess(pool, service, view.labelsOf(service))
    },
  )
  const count = addressCountOf(service, view.pools.get(heldPool ?? '')).min
  const isServed =
    held.length >= families.length * count &&
    requested.every((ip) => includesIp(held, ip)) &&
    (pool === undefined || pool === heldPool) &&
    held.every(({ family }) => service.clusterIPs.some((it) => it.family === family)) &&
    // Otherwise, early-grants.ts has found a conflict.
    (!sharing || sameSharing(sharing, fullSharingOf(service))) &&
    holds.every(({ state }) => state.name === 'valid' || state.name === 'restored')
  return { service, ips, demand: isServed ? 0 : addressCountOf(service, undefined).min }
}
