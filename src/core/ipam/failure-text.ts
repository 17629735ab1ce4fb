/** Explains why a Service gets no address from the pools. Users read it in the event AllocationFailed. */
import { OPENELB, readAnnotation } from '../config/annotations.ts'
import type { Pool, Service } from '../config/model.ts'
import { quote } from '../event-message.ts'
import type { Family } from '../net/ip.ts'
import { formatAdvice } from '../reasons/advice.ts'
import type { Remedy } from '../reasons/advice.ts'
import type { AddressRequest } from './address-request.ts'
import type { SkippedPool } from './candidate-pools.ts'
import type { LedgerView } from './ledger.ts'
import { describeSharingProblem } from './sharing-conflicts.ts'
import type { Claimant } from './sharing-conflicts.ts'

const WHERE_POOLS_ARE =
  'in the namespace of the controller (kubectl get ipaddresspools -A shows misplaced ones); the ConfigMap of MetalLB before 0.13 is not read: kubectl bellwether convert metallb'

/** Returns what to do if there is no IPAddressPool. The controller sees neither other namespaces, nor Eips without its option. */
export const fixMissingPools = ({ annotations, openelb }: Service): Remedy =>
  !openelb && readAnnotation(annotations, OPENELB) === 'openelb'
    ? 'set BELLWETHER_OPENELB=true for the controller, so that it reads the Eips of OpenELB (docs/openelb.md)'
    : `create an IPAddressPool ${WHERE_POOLS_ARE}`

/** Describes why no pool has an address for the Service. */
export function describeFailure(
  service: Service,
  request: AddressRequest,
  skipped: readonly SkippedPool[],
): string {
  if (skipped.length === 0) {
    const text = 'no available IPs: there is no IPAddressPool'
    return formatAdvice({ text, remedy: fixMissingPools(service) })
  }
  const list = skipped.map(({ pool, reason }) => `pool ${quote(pool)}: ${reason}`).join('; ')
  if (skipped.some(({ cause }) => cause === 'unknown')) {
    const remedy: Remedy = service.openelb
      ? 'create an Eip or an IPAddressPool with this name'
      : `create an IPAddressPool with this name ${WHERE_POOLS_ARE}`
    return formatAdvice({ text: list, remedy })
  }
  return request.pool === undefined ? `no available IPs: ${list}` : list
}

/** Describes why the pool has no available address of the family. `plannedChange`: of the number of addresses in use. */
export function describeShortage(
  ledger: LedgerView,
  pool: Pool,
  family: Family,
  claimant: Claimant,
  plannedChange: number,
): string {
  const { total, inUse: recorded } = ledger.addresses.count(pool.name, family)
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
