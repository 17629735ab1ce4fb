/** Restores the allocations from the statuses of the Services, before the first decision of a new leader. */
import { compareText } from '../../compare.ts'
import { ALLOCATED_FROM_POOL } from '../../config/annotations.ts'
import type { Service } from '../../config/model.ts'
import { includesIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { mapInSteps } from '../../steps.ts'
import type { Steps } from '../../steps.ts'
import type { Allocator } from '../allocator.ts'
import { hasForeignStatus } from './foreign-status.ts'
import { renewGrant } from '../ledger/grants.ts'
import type { Hold, HoldState } from '../ledger/holds.ts'
import { commonPorts, fullSharingOf } from '../ledger/sharing.ts'
import { restoreRecord } from './stored-addresses.ts'
import { hasCurrentGrants, readGrant, wasTolerated } from './stored-grants.ts'

/**
 * Current grants come first, the newest first: if two conflict, the older one was given up, and its status was not written since.
 *
 * The fallback is for Services of MetalLB, OpenELB and stored formats 1 to 3, which have no grant, and for one whose key has changed
 * without a leader. These are granted what is left, by age. A Service without a key comes later: on a shared address, it must have
 * changed. Last is one that also requests other addresses. `services`: by age.
 */
export function* inRestoreOrder(
  allocator: Allocator,
  services: readonly Service[],
): Steps<readonly Service[]> {
  const rankAt = yield* mapInSteps(services, (service) => {
    if (hasCurrentGrants(allocator.ledger, service)) return 0
    if (fullSharingOf(service).key !== '') return 1
    return requestsOthers(allocator, service) ? 3 : 2
  })
  const ranks = Map.groupBy(services, (_, i) => rankAt[i])
  ranks.get(0)?.sort((a, b) => compareText(grantTimeOf(b), grantTimeOf(a)))
  return ([0, 1, 2, 3] as const).flatMap((rank) => ranks.get(rank) ?? [])
}

const grantTimeOf = ({ storedGrants }: Service): string => storedGrants?.since ?? ''

function requestsOthers(allocator: Allocator, service: Service): boolean {
  const parsed = allocator.parseRequest(service)
  if (!parsed.ok) return false
  const { ips, pool } = parsed.request
  if (pool !== undefined && pool !== allocator.pools.poolOf(service.ips)?.name) return true
  return ips.some((ip) => !includesIp(service.ips, ip))
}

/**
 * Records the former addresses, and those in the status, also those that the Service may not keep. The allocator must know the gateways already.
 * `now`: ms since 1970.
 */
export function restoreAllocation(allocator: Allocator, service: Service, now: number): void {
  if (hasForeignStatus(allocator, service)) return
  const record = restoreRecord(allocator, service, now)
  const ips = allocator.withCurrentPrefix(service.ips, record.pools)
  if (ips.length > 0) restoreHolds(allocator, service, ips, now)
  allocator.memory.set(service.key, record)
}

function restoreHolds(allocator: Allocator, service: Service, ips: readonly Ip[], now: number) {
  const holds = ips.map((ip, index): Hold => {
    const storedIp = service.ips[index] ?? ip
    const stored = readGrant(allocator.ledger, service, storedIp)
    // Outdated grants can conflict with each other.
    const { grant: possible } = renewGrant(allocator.ledger, ip, service, stored)
    const grant = stored && {
      hasKey: stored.hasKey && possible.hasKey,
      ports: commonPorts(stored.ports, possible.ports),
    }
    const state: HoldState = wasTolerated(service, storedIp)
      ? { name: 'tolerated' }
      : { name: 'restored', at: now }
    return { ip, state, grant: grant ?? possible }
  })
  const pool = choosePool(allocator, service, allocator.pools.poolOf(ips.slice(0, 1))?.name)
  const { key, pendingFinalizers } = service
  const sharing = fullSharingOf(service)
  allocator.ledger.put({
    service: key,
    pool,
    holds,
    sharing,
    ...(pendingFinalizers && { pendingFinalizers }),
  })
}

/** Keeps the stored pool if the Service still requests it. Otherwise, a changed range would look like a changed request. */
function choosePool(allocator: Allocator, service: Service, present: string | undefined): string {
  const stored = service.annotations[ALLOCATED_FROM_POOL] ?? present ?? ''
  if (present === undefined || present === stored) return stored
  const parsed = allocator.parseRequest(service)
  return parsed.ok && parsed.request.pool === stored ? stored : present
}
