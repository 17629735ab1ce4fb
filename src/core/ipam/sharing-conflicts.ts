/** Why a Service cannot have an address that others hold already. */
import type { Pool, Service } from '../config/model.ts'
import { formatIp, includesIp } from '../net/ip.ts'
import type { Family, Ip } from '../net/ip.ts'
import type { Allocation, Ledger } from './ledger.ts'
import {
  NOT_SHARED,
  backendOf,
  commonPorts,
  keepsSharedAddress,
  namespaceOf,
  portsOf,
  sharingConflict,
  sharingOf,
} from './sharing.ts'
import type { Sharing } from './sharing.ts'

/**
 * Why a Service gets an address:
 * - any: it needs one.
 * - requested: it requests this one. So it may take that of a deleted Service of its namespace, which was renamed.
 * - current: it has this one already. Others that must release it themselves do not count, nor do deleted ones.
 */
export type Claim = 'any' | 'requested' | 'current'

/** A Service that needs an address, and the rules by which it shares one. */
export interface Claimant {
  /** Its key. */
  readonly service: string
  readonly sharing: Sharing
  /** Only of a deleted Service, as in `Allocation`. */
  readonly retainedUntil?: number
}

export const claimantOf = (service: Service): Claimant => ({
  service: service.key,
  sharing: sharingOf(service),
})

/**
 * Returns why the Service cannot get the address, or undefined if it can:
 * `in use by default/web: port TCP/80 is in use`.
 */
export function describeConflict(
  ledger: Ledger,
  ip: Ip,
  claimant: Claimant,
  claim: Claim = 'any',
): string | undefined {
  const conflict = findConflict(ledger, ip, claimant, claim)
  if (!conflict) return undefined
  const { holder, problem } = conflict
  const isRetained = holder.retainedUntil !== undefined
  if (isSeparated(ledger, ip, holder, claimant)) {
    return `${isRetained ? 'retained for' : 'in use by'} a Service of another namespace`
  }
  return isRetained
    ? `retained for the deleted Service ${holder.service}`
    : `in use by ${holder.service}: ${problem}`
}

/** Returns true if the sharing rules no longer allow the Service an address that it has. */
export const breaksSharingRules = (ledger: Ledger, ip: Ip, service: Service): boolean =>
  findConflict(ledger, ip, claimantOf(service), 'current') !== undefined

/**
 * Returns what to record for a Service with these addresses. Backend and ports matter without a sharing key, too, while
 * others have an address as well: they had the same key before, or are gateways.
 */
export function recordedSharing(ledger: Ledger, service: Service, ips: readonly Ip[]): Sharing {
  const sharing = sharingOf(service)
  if (sharing !== NOT_SHARED) return sharing
  const holders = ips.flatMap((ip) => ledger.existingAt(ip))
  // Also before a gateway is there: it must be known which ports were first.
  const mayHaveGateway = ips.some((ip) => ledger.poolOf([ip])?.announceClasses !== undefined)
  if (!mayHaveGateway && holders.every((it) => it.service === service.key)) return NOT_SHARED
  return { key: '', backend: backendOf(service), ports: portsOf(service).sort() }
}

/**
 * Returns the port of a Service in another namespace that this one has begun to use on its address, or undefined.
 * Each node would forward the connections to one of the two.
 */
export function findTakenPort(
  ledger: Ledger,
  ip: Ip,
  service: string,
  ports: readonly string[],
): string | undefined {
  const before = ledger.get(service)
  if (!before) return undefined
  for (const holder of ledger.holders(ip)) {
    if (namespaceOf(holder.service) === namespaceOf(service)) continue
    if (holder.retainedUntil !== undefined || countsAsLeaving(holder, ip, service)) continue
    const common = new Set(commonPorts(holder.sharing.ports, ports))
    const [taken] = common.difference(new Set(before.sharing.ports))
    if (taken !== undefined) return taken
  }
  return undefined
}

/**
 * Returns why the Service cannot share an address of the pool although the sharing key is the same, or
 * undefined if there is no such address: `10.0.0.1 cannot be shared with default/web: port TCP/80 is in use`.
 */
export function describeSharingProblem(
  ledger: Ledger,
  pool: Pool,
  family: Family,
  claimant: Claimant,
): string | undefined {
  for (const ip of ledger.shared.addresses(claimant.sharing.key)) {
    if (ip.family !== family || ledger.poolOf([ip]) !== pool) continue
    const { holder, problem } = findConflict(ledger, ip, claimant, 'any') ?? {}
    if (!holder || isSeparated(ledger, ip, holder, claimant)) continue
    return `${formatIp(ip)} cannot be shared with ${holder.service}: ${problem}`
  }
  return undefined
}

function findConflict(ledger: Ledger, ip: Ip, claimant: Claimant, claim: Claim) {
  const { service, sharing } = claimant
  const isCurrent = claim === 'current'
  for (const holder of ledger.holders(ip)) {
    if (holder.service === service) continue
    const isOfNamespace = namespaceOf(holder.service) === namespaceOf(service)
    if (claim === 'requested' && holder.retainedUntil !== undefined && isOfNamespace) continue
    if (isCurrent && staysBeside(holder, ip, claimant)) continue
    const problem = isCurrent
      ? sharingConflict(holder.sharing, sharing)
      : newSharingConflict(ledger, ip, holder, claimant)
    if (problem !== undefined) return { holder, problem }
  }
  return undefined
}

/** Returns whether the Service keeps a current address, whatever the sharing rules say about this holder. */
function staysBeside(holder: Allocation, ip: Ip, { service, sharing }: Claimant): boolean {
  if (holder.retainedUntil !== undefined || keepsSharedAddress(holder.sharing, sharing)) return true
  // Both had the same key when they began to share: the one without a key has changed, and must move. This comes first,
  // or each of the two could expect the other one to move.
  if ((holder.sharing.key === '') !== (sharing.key === '')) return sharing.key !== ''
  return countsAsLeaving(holder, ip, service)
}

/**
 * Returns whether the Service may ignore a holder that breaks the sharing rules at this address. After its 5 s, the holder
 * stays while there is no other address: from then on, only its own namespace may ignore it.
 */
function countsAsLeaving(holder: Allocation, ip: Ip, service: string): boolean {
  if (!includesIp(holder.conflictingIps ?? [], ip)) return false
  return holder.keptUntil !== 0 || namespaceOf(holder.service) === namespaceOf(service)
}

/** The rules for namespaces only prevent new sharing: Services that share an address already keep it. */
function newSharingConflict(
  ledger: Ledger,
  ip: Ip,
  holder: Claimant,
  claimant: Claimant,
): string | undefined {
  const { service, sharing } = claimant
  if (isSeparated(ledger, ip, holder, claimant)) return 'in another namespace'
  const problem = sharingConflict(holder.sharing, sharing)
  if (problem !== undefined || sharing.backend === '') return problem
  return namespaceOf(holder.service) === namespaceOf(service)
    ? undefined
    : 'externalTrafficPolicy Local needs both in the same namespace'
}

/** Returns true if the pool keeps the two Services apart: neither may learn anything about the other. */
const isSeparated = (ledger: Ledger, ip: Ip, holder: Claimant, claimant: Claimant): boolean =>
  ledger.separatesNamespaces(ip, isRetainedFor(ledger, ip, claimant)) &&
  namespaceOf(holder.service) !== namespaceOf(claimant.service)

const isRetainedFor = (ledger: Ledger, ip: Ip, { service, retainedUntil }: Claimant): boolean =>
  retainedUntil !== undefined || includesIp(ledger.deleted.get(service)?.ips ?? [], ip)
