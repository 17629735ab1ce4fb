/** Restores the allocation of a Service after a restart of the controller, before the first decision. */
import type { Service } from '../config/model.ts'
import { includesIp } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import { findInvalidAddresses } from './address-checks.ts'
import type { Allocator } from './allocator.ts'
import { KEEP_INVALID_MS } from './current-addresses.ts'
import { hasForeignStatus } from './foreign-status.ts'
import { restorePrevious } from './previous-addresses.ts'
import { sharingOf } from './sharing.ts'

/**
 * Records the addresses in the status, also those that the Service may not keep: `converge` decides about
 * them. `now`: ms since 1970.
 */
export function restoreAllocation(allocator: Allocator, service: Service, now: number): void {
  restorePrevious(allocator, service, now)
  if (service.ips.length === 0 || hasForeignStatus(allocator, service)) return
  const ips = allocator.withCurrentPrefix(service)
  const stays =
    findInvalidAddresses(allocator, service, ips).length === 0 && !givesWay(allocator, service, ips)
  if (stays) return allocator.keep(service, ips)
  // Which sharer has changed is not stored: if a later one conflicts with this Service, it must not be the one to move.
  allocator.keep(service, ips, now + KEEP_INVALID_MS, ips)
}

/** If two Services have dropped their sharing keys, one that requests another address gives way: the order of their changes is not stored. */
function givesWay(allocator: Allocator, service: Service, ips: readonly Ip[]): boolean {
  const parsed = allocator.parseRequest(service)
  if (!parsed.ok || sharingOf(service).key !== '') return false
  const { ips: requested, pool } = parsed.request
  if (requested.some((ip) => !includesIp(ips, ip))) return true
  return pool !== undefined && ips.some((ip) => allocator.poolOf([ip])?.name !== pool)
}
