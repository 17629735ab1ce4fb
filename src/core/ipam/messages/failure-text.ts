/** Explains why a Service gets no address from the pools. Users read it in the event AllocationFailed. */
import type { Pool } from '../../config/model.ts'
import { quote } from '../../event-message.ts'
import type { Family } from '../../net/ip.ts'
import type { AddressRequest } from '../address-request.ts'
import type { SkippedPool } from '../pools/candidate-pools.ts'
import type { ReadonlyLedger } from '../ledger/ledger.ts'
import { describeSharingProblem } from '../ledger/sharing-conflicts.ts'
import type { Claimant } from '../ledger/sharing-conflicts.ts'

/** Describes why no pool has an address for the Service. */
export function describeFailure(
  ledger: ReadonlyLedger,
  request: AddressRequest,
  skipped: readonly SkippedPool[],
): string {
  if (ledger.pools.byName.size === 0 && skipped.length === 0)
    return 'no available IPs: there is no IPAddressPool'
  if (skipped.length === 0) return 'no available IPs: no IPAddressPool selects the Service'
  const list = skipped.map(({ pool, reason }) => `pool ${quote(pool)}: ${reason}`).join('; ')
  return request.pool === undefined ? `no available IPs: ${list}` : list
}

/** Describes why the pool has no available address of the family. `plannedChange`: of the number of addresses in use. */
export function describeShortage(
  ledger: ReadonlyLedger,
  pool: Pool,
  family: Family,
  claimant: Claimant,
  plannedChange: number,
): string {
  const { total, inUse: recorded } = ledger.pools.addresses.count(pool.name, family)
  const inUse = recorded + plannedChange
  if (total === 0n) return `no IPv${family} addresses`
  const reserved = total - BigInt(inUse)
  const shortage =
    reserved <= 0n
      ? `all ${total} IPv${family} addresses in use`
      : `${inUse} of ${total} IPv${family} addresses in use, the other ${reserved} only on request`
  const problem = describeSharingProblem(ledger, pool, family, claimant)
  return problem === undefined ? shortage : `${shortage}; ${problem}`
}
