/** Whom an edit of one pool can treat differently, apart from the addresses that it offers. */
import { isDeepStrictEqual } from 'node:util'
import type { Pool, Service } from '../config/model.ts'
import { indexRanges } from '../net/sorted-ranges.ts'
import type { AllocatorView } from './allocator.ts'
import { checkAccess } from './candidate-pools.ts'
import { isUsable } from './pool-range.ts'

type ServiceTest = (service: Service) => boolean

export interface PoolEdit {
  /** Returns whether the pool has other rules for the Service, or has begun or ceased to select it. */
  readonly changesRules: ServiceTest
  /** Returns whether the Service has an address that the pool no longer has. All its addresses must be from that pool. */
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
  const takesAddress: ServiceTest = ({ key }) =>
    (view.allocation(key)?.ips ?? []).some(
      (ip) => view.addresses.poolOf(ip)?.name !== after.name || !isUsable(after, ip),
    )
  // Most edits need neither test, and a pool can have thousands of Services.
  return {
    changesRules: isDeepStrictEqual(accessOf(before), accessOf(after)) ? never : changesAccess,
    takesAddress: keepsAddresses(before, after) ? never : takesAddress,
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
})

const accessOf = (pool: Pool): unknown => ({ ...pool.serviceAllocation, priority: undefined })

function keepsAddresses(before: Pool, after: Pool): boolean {
  if (after.avoidBuggyIPs && !before.avoidBuggyIPs) return false
  const findRanges = indexRanges(after.ranges, (range) => [range])
  return before.ranges.every(({ family, first, last }) =>
    findRanges({ family, value: first }).some((it) => it.last >= last),
  )
}
