/** Part of waiting-remedies.ts: what gives a Service an address that another one holds. */
import { ADDRESS_COUNT, ALLOW_SHARED_IP, readAnnotation } from '../../config/annotations.ts'
import type { Pool, Service } from '../../config/model.ts'
import { formatList } from '../../format-list.ts'
import { formatIp } from '../../net/ip.ts'
import type { Family, Ip } from '../../net/ip.ts'
import type { Fix, Remedy } from '../../reasons/advice.ts'
import type { Allocation, ReadonlyLedger } from '../ledger/ledger.ts'
import { claimantOf, findKnownHolder, podConflict } from '../ledger/sharing-conflicts.ts'
import type { Claimant } from '../ledger/sharing-conflicts.ts'
import { commonPorts, namespaceOf, searchSharingOf } from '../ledger/sharing.ts'

/** `key`: of a Service that is being deleted. The controller of a finalizer may be gone, as ServiceLB of k3s. */
export function removeFinalizers(key: string, finalizers: readonly string[]): Remedy {
  const [namespace, name] = key.split('/')
  const what = `${finalizers.length > 1 ? 'finalizers' : 'finalizer'} ${formatList(finalizers, 3)}`
  return `remove the ${what} of Service ${key}, which is being deleted, if no controller does it: kubectl -n ${namespace} edit service ${name}`
}

export interface HolderFix extends Fix {
  /** It changes a Service in another namespace that has not agreed to share its address. */
  readonly needsOtherTeam: boolean
}

/** Returns both remedies. That which needs another team comes last. */
export const withAlternative = ({ object, remedy, needsOtherTeam }: HolderFix, other: Fix): Fix =>
  needsOtherTeam
    ? { ...other, remedy: `${other.remedy}; or, if the other team agrees, ${remedy}` }
    : { object, remedy: `${remedy}; otherwise ${other.remedy}` }

/** Returns undefined if the holder stays, and the two are not meant to share the address. */
export function fixHolder(service: Service, ip: Ip, holder: Claimant): HolderFix | undefined {
  const { pendingFinalizers, retainedUntil } = holder
  const isOwn = namespaceOf(holder.service) === service.namespace
  if (pendingFinalizers) {
    const remedy = removeFinalizers(holder.service, pendingFinalizers)
    return { object: `Service/${holder.service}`, remedy, needsOtherTeam: !isOwn }
  }
  if (retainedUntil !== undefined) return undefined
  const claimant = claimantOf(service)
  const [own, other] = [claimant.sharing, holder.sharing]
  const hasCommonPort = commonPorts(own.ports, other.ports).length > 0
  // With the same port and no key, one Service rather replaces the other.
  if (hasCommonPort && searchSharingOf(own).key === '') return undefined
  const hasSameKey = own.key !== '' && own.key === other.key
  const changes = [
    !hasSameKey && `the same value of ${ALLOW_SHARED_IP}`,
    hasCommonPort && 'different ports',
    (own.backend !== other.backend || podConflict(holder, claimant) !== undefined) &&
      `externalTrafficPolicy Cluster${isOwn ? ' (or Local with the same selector)' : ''}`,
  ].filter((it) => it !== false)
  const remedy: Remedy = `give Services ${service.key} and ${holder.service} ${changes.join(' and ')} to share ${formatIp(ip)}`
  return { object: `Service/${service.key}`, remedy, needsOtherTeam: !isOwn && !hasSameKey }
}

/** A larger pool is meant to give each Service its own address. */
const MAX_SHARED_POOL_SIZE = 10n

/** Returns how the Service can share an address of a small, full pool with holders that have other ports. */
export function offerSharing(
  ledger: ReadonlyLedger,
  service: Service,
  pool: Pool,
  families: readonly Family[],
): HolderFix | undefined {
  const ranges = pool.ranges.filter(({ family }) => family === families[0])
  const size = ranges.reduce((sum, { first, last }) => sum + last - first + 1n, 0n)
  // A Service with several addresses of a family shares none.
  const count = readAnnotation(service.annotations, ADDRESS_COUNT) ?? 1
  if (size > MAX_SHARED_POOL_SIZE || count !== 1) return undefined
  const claimant = claimantOf(service)
  const countOf = ({ ips }: Allocation, family: Family) =>
    ips.filter((it) => it.family === family).length
  const fits = (holder: Allocation) =>
    !holder.pendingFinalizers &&
    holder.retainedUntil === undefined &&
    families.every((family) => countOf(holder, family) === 1) &&
    commonPorts(claimant.sharing.ports, holder.sharing.ports).length === 0
  for (const { family, first, last } of ranges) {
    for (let value = first; value <= last; value++) {
      const ip = { family, value }
      if (!ledger.pools.addresses.isAutoAssignable(ip) || ![...ledger.holders(ip)].every(fits))
        continue
      const holder = findKnownHolder(ledger, ip, claimant, 'any')
      if (holder) return fixHolder(service, ip, holder)
    }
  }
  return undefined
}
