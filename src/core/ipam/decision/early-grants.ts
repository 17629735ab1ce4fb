/**
 * Grants a changed Service its new key and ports on the addresses that it has, before the decisions of a pass. Otherwise, a Service
 * that is decided earlier could join one of them by the outdated grant, and drive the holder away.
 */
import type { Service } from '../../config/model.ts'
import { checkAddresses } from './address-checks.ts'
import type { Allocator } from '../allocator.ts'
import { fullSharingOf, sameSharing } from '../ledger/sharing.ts'

/** Changes nothing if an address has a problem: the decision then needs the grant from before. Returns whether key or ports have changed. */
export function grantEarly(allocator: Allocator, service: Service): boolean {
  const allocation = allocator.ledger.allocation(service.key)
  const sharing = fullSharingOf(service)
  if (!allocation || sameSharing(allocation.sharing, sharing)) return false
  if (checkAddresses(allocator.ledger, service, allocation.ips).some(({ problem }) => problem))
    return true
  const grant = { hasKey: true, ports: sharing.ports }
  const holds = allocation.holds.map((hold) => ({ ...hold, grant }))
  allocator.ledger.put({ ...allocation, sharing, holds })
  return true
}
