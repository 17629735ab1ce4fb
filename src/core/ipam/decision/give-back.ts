/** Returns its own addresses to a displaced Service (history/former-addresses.ts). Changes nothing. */
import type { Service } from '../../config/model.ts'
import { includesIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { checkAddresses } from './address-checks.ts'
import { familiesOf } from '../address-request.ts'
import type { ReadonlyAllocator } from '../allocator.ts'
import { AddressFinder } from './find-addresses.ts'
import { containsAll, withoutIps } from '../history/former-addresses.ts'
import type { AddressRecord } from '../history/former-addresses.ts'
import { ipsOf } from '../ledger/holds.ts'
import { holdOf, newAllocation } from '../ledger/ledger.ts'
import type { Allocation } from '../ledger/ledger.ts'
import { claimantOf } from '../ledger/sharing-conflicts.ts'

/** End of an event `IPAllocated`. */
export const AGAIN = ' again'

/** Returns the allocation with the own addresses that the Service can have; undefined if it gains none. */
export function giveBack(
  allocator: ReadonlyAllocator,
  service: Service,
  { own }: AddressRecord,
  current: Allocation | undefined,
): Allocation | undefined {
  const held = current?.ips ?? []
  const missing = withoutIps(own, held)
  if (missing.length === 0 || service.type !== 'LoadBalancer') return undefined
  // It gets these as retained addresses.
  if (containsAll(allocator.ledger.retained.get(service.key)?.ips ?? [], own)) return undefined
  const parsed = allocator.parseRequest(service)
  // With an invalid request, a Service keeps what it has.
  const { ips: requested, pool } = parsed.ok ? parsed.request : { ips: [], pool: undefined }
  const returning = pickReturning(allocator, service, withoutIps(own, missing), missing, pool)
  if (returning.length === 0) return undefined
  const ownIps = own.filter((ip) => includesIp(held, ip) || includesIp(returning, ip))
  // A Service that requests one of its two addresses has kept the other one.
  if (withoutIps(ownIps, requested).length > 0 && withoutIps(requested, ownIps).length > 0) {
    return undefined
  }
  const fit = (ips: readonly Ip[]) =>
    allocator.combinesPools || allocator.pools.poolOf(ips) !== undefined
  const others = withoutIps(held, own).filter((ip) => !hasFamilyOf(returning, ip))
  const ips = [[...ownIps, ...others], ownIps].find(fit)
  if (!ips) return undefined
  // A Service that requires both families gets no single one back: the next decision would move it again.
  const needsBoth = service.ipFamilyPolicy === 'RequireDualStack'
  if (needsBoth && new Set(ips.map(({ family }) => family)).size < 2) return undefined
  const allocation = newAllocation(allocator.ledger, claimantOf(service), ips, AGAIN)
  return { ...allocation, holds: allocation.holds.map((it) => holdOf(current, it.ip) ?? it) }
}

const hasFamilyOf = (ips: readonly Ip[], ip: Ip): boolean =>
  ips.some(({ family }) => family === ip.family)

function pickReturning(
  allocator: ReadonlyAllocator,
  service: Service,
  kept: readonly Ip[],
  missing: readonly Ip[],
  requestedPool: string | undefined,
): readonly Ip[] {
  const families = familiesOf(service)
  const finder = new AddressFinder(allocator, service)
  const ips = [...kept]
  for (const ip of missing) {
    if (!families.includes(ip.family) || !finder.mayHaveAgain(ip, requestedPool)) continue
    // A request can name only one address of a family that others do not get.
    const isRestricted = (it: Ip) =>
      it.family === ip.family && !allocator.pools.addresses.isAutoAssignable(it)
    if (!isRestricted(ip) || !ips.some(isRestricted)) ips.push(ip)
  }
  if (ips.length === kept.length) return []
  const checked = checkAddresses(allocator.ledger, service, ips).slice(kept.length)
  return ipsOf(checked.filter(({ problem }) => !problem))
}
