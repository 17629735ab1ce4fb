/** Why a Service cannot get an address that others hold. It must fit all that they use, also what is not granted. */
import type { Pool, Service } from '../../config/model.ts'
import { formatIp, includesIp } from '../../net/ip.ts'
import type { Family, Ip } from '../../net/ip.ts'
import type { Allocation, ReadonlyLedger } from './ledger.ts'
import { MAX_SHARERS } from './sharers.ts'
import { fullSharingOf, namespaceOf, sharingConflict } from './sharing.ts'
import type { Sharing } from './sharing.ts'

/**
 * Why a Service gets an address:
 * - any: it needs one.
 * - requested: it requests this one. So it may take that of a deleted Service of its namespace, which was renamed.
 */
export type Claim = 'any' | 'requested'

/** Addresses that a Service will have after the decision that is being made. */
export type PlannedAllocation = Pick<Allocation, 'service' | 'sharing' | 'ips'>

/** A Service that needs an address, and the rules by which it shares one. */
export interface Claimant {
  /** Its key. */
  readonly service: string
  readonly sharing: Sharing
  /** Only of a deleted Service, as in `Allocation`. */
  readonly retainedUntil?: number
  /** Only of a Service that is being deleted. */
  readonly pendingFinalizers?: readonly string[]
  /** These count instead of the recorded allocations of their Services. */
  readonly plans?: readonly PlannedAllocation[]
}

export const claimantOf = (service: Service): Claimant => ({
  service: service.key,
  sharing: fullSharingOf(service),
})

/**
 * Returns why the Service cannot get the address, or undefined if it can:
 * `in use by default/web: port TCP/80 is in use`.
 */
export function describeConflict(
  ledger: ReadonlyLedger,
  ip: Ip,
  claimant: Claimant,
  claim: Claim = 'any',
): string | undefined {
  const conflict = findConflict(ledger, ip, claimant, claim)
  if (conflict) return describeHolder(ledger, ip, claimant, conflict)
  const { addresses } = ledger.pools
  const isFull =
    addresses.countHolders(ip) >= MAX_SHARERS && !addresses.isHolder(ip, claimant.service)
  return isFull ? `in use by ${MAX_SHARERS} Services, the limit for one address` : undefined
}

/** Names the holder only if the claimant may know it. */
export function describeHolder(
  ledger: ReadonlyLedger,
  ip: Ip,
  claimant: Claimant,
  { holder, problem }: { readonly holder: Claimant; readonly problem: string },
): string {
  const isRetained = holder.retainedUntil !== undefined
  if (isSeparated(ledger, ip, holder, claimant)) {
    return `${isRetained ? 'retained for' : 'in use by'} a Service of another namespace`
  }
  if (isRetained) return `retained for the deleted Service ${holder.service}`
  return holder.pendingFinalizers
    ? `in use by ${holder.service}, which is being deleted`
    : `in use by ${holder.service}: ${problem}`
}

/** Returns the holder that keeps the address from the claimant, if the claimant may know it. */
export function findKnownHolder(
  ledger: ReadonlyLedger,
  ip: Ip,
  claimant: Claimant,
  claim: Claim,
): Claimant | undefined {
  const { holder } = findConflict(ledger, ip, claimant, claim) ?? {}
  return holder && !isSeparated(ledger, ip, holder, claimant) ? holder : undefined
}

/** Yields the existing and deleted Services that hold the address if the plans are carried out. `recorded`: those to consider without plans. */
export function* plannedHolders(
  ledger: ReadonlyLedger,
  ip: Ip,
  { plans = [] }: Claimant,
  recorded: Iterable<Claimant> = ledger.holders(ip),
): Generator<Claimant, void> {
  const planned = new Set(plans.map(({ service }) => service))
  for (const holder of recorded) {
    if (!planned.has(holder.service)) yield holder
  }
  yield* plans.filter(({ ips }) => includesIp(ips, ip))
}

/**
 * Returns why the Service cannot share an address of the pool although the sharing key is the same, or
 * undefined if there is no such address: `10.0.0.1 cannot be shared with default/web: port TCP/80 is in use`.
 */
export function describeSharingProblem(
  ledger: ReadonlyLedger,
  pool: Pool,
  family: Family,
  claimant: Claimant,
): string | undefined {
  for (const ip of ledger.shared.addresses(claimant.sharing.key)) {
    if (ip.family !== family || ledger.pools.poolOf([ip]) !== pool) continue
    const { holder, problem } = findConflict(ledger, ip, claimant, 'any') ?? {}
    if (!holder || isSeparated(ledger, ip, holder, claimant)) continue
    return `${formatIp(ip)} cannot be shared with ${holder.service}: ${problem}`
  }
  return undefined
}

/** A holder that is being deleted comes last: its end helps only if no other one is in the way. */
function findConflict(ledger: ReadonlyLedger, ip: Ip, claimant: Claimant, claim: Claim) {
  const { service } = claimant
  let ending: { holder: Claimant; problem: string } | undefined
  const planned = claimant.plans?.map((it) => it.service)
  for (const holder of plannedHolders(ledger, ip, claimant, ledger.rivals(ip, claimant, planned))) {
    if (holder.service === service) continue
    const isOfNamespace = namespaceOf(holder.service) === namespaceOf(service)
    if (claim === 'requested' && holder.retainedUntil !== undefined && isOfNamespace) continue
    const problem = newSharingConflict(ledger, ip, holder, claimant)
    if (problem === undefined) continue
    if (!holder.pendingFinalizers) return { holder, problem }
    ending ??= { holder, problem }
  }
  return ending
}

/** The rules for namespaces only prevent new sharing: Services that share an address already keep it. */
export function newSharingConflict(
  ledger: ReadonlyLedger,
  ip: Ip,
  holder: Claimant,
  claimant: Claimant,
): string | undefined {
  if (isSeparated(ledger, ip, holder, claimant)) return 'in another namespace'
  return sharingConflict(holder.sharing, claimant.sharing) ?? podConflict(holder, claimant)
}

/** Equal selectors in two namespaces select different pods. */
export const podConflict = (holder: Claimant, { service, sharing }: Claimant): string | undefined =>
  sharing.backend === '' || namespaceOf(holder.service) === namespaceOf(service)
    ? undefined
    : 'externalTrafficPolicy Local needs both in the same namespace'

/** Returns true if the pool keeps the two Services apart: neither may learn anything about the other. */
const isSeparated = (
  ledger: ReadonlyLedger,
  ip: Ip,
  holder: Claimant,
  claimant: Claimant,
): boolean =>
  ledger.pools.separatesNamespaces(ip, isRetainedFor(ledger, ip, claimant)) &&
  namespaceOf(holder.service) !== namespaceOf(claimant.service)

const isRetainedFor = (
  ledger: ReadonlyLedger,
  ip: Ip,
  { service, retainedUntil }: Claimant,
): boolean => retainedUntil !== undefined || includesIp(ledger.retained.get(service)?.ips ?? [], ip)
