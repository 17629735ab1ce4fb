/** Whom an edit of one pool can treat differently, apart from the addresses that it offers. */
import { isDeepStrictEqual } from 'node:util'
import type { Pool, Service } from '../config/model.ts'
import type { Ip } from '../net/ip.ts'
import { subtractRanges } from '../net/sorted-ranges.ts'
import type { AllocatorView } from './allocator.ts'
import { checkAccess } from './candidate-pools.ts'
import { isLimited } from './pool-limits.ts'
import { isUsable } from './pool-range.ts'

type ServiceTest = (service: Service) => boolean

export interface PoolEdit {
  /** Returns whether the pool has other rules for the Service, or has begun or ceased to select it. */
  readonly changesRules: ServiceTest
  /** Returns whether the Service has an address that the pool no longer has. */
  readonly takesAddress: ServiceTest
}

const never = () => false

/** Undefined: the pool is new or gone. `view` has the pools after the edit. */
export function describeEdit(
  view: AllocatorView,
  before: Pool | undefined,
  after: Pool | undefined,
): PoolEdit {
  if (!before || !after || !isDeepStrictEqual(rulesOf(before), rulesOf(after)))
    return { changesRules: () => true, takesAddress: never }
  const changesAccess: ServiceTest = (service) => {
    const labels = view.labelsOf(service)
    return (
      checkAccess(before, service, labels)?.cause !== checkAccess(after, service, labels)?.cause
    )
  }
  // Most edits leave these alone, and a pool can have thousands of Services.
  const hasOtherAccess = !isDeepStrictEqual(accessOf(before), accessOf(after))
  const hasOtherLimits = !isDeepStrictEqual(limitsOf(before), limitsOf(after))
  const losers = new Set(
    listTaken(view, before, after).flatMap((ip) => [...view.addresses.holders(ip)]),
  )
  return {
    changesRules: (service) =>
      (hasOtherAccess && changesAccess(service)) || (hasOtherLimits && isLimited(service)),
    takesAddress: ({ key }) => losers.has(key),
  }
}

/** The fields whose change counts for all Services. */
const rulesOf = (pool: Pool): unknown => ({
  ...pool,
  ranges: undefined,
  avoidBuggyIPs: undefined,
  serviceAllocation: undefined,
  // Only advertisements select by them, and eligible-nodes.ts follows those.
  labels: undefined,
  autoAssign: undefined,
  ...limitsOf({}),
})

const limitsOf = ({ maxAddressCount, forbidsEgress, forbidsAllNodes }: Partial<Pool>) => ({
  maxAddressCount,
  forbidsEgress,
  forbidsAllNodes,
})

const accessOf = (pool: Pool): unknown => ({ ...pool.serviceAllocation, priority: undefined })

/** Returns the held addresses that the pool no longer has, or that it now avoids. */
function listTaken({ addresses }: AllocatorView, before: Pool, after: Pool): readonly Ip[] {
  const removed = addresses.heldIn(subtractRanges(before.ranges, after.ranges))
  if (before.avoidBuggyIPs || !after.avoidBuggyIPs) return removed
  return [...removed, ...addresses.heldIn(after.ranges).filter((ip) => !isUsable(after, ip))]
}
