/** Decides which of its addresses a Service keeps: by pools and sharing rules, and by what it requests. */
import type { Service } from '../config/model.ts'
import { quote } from '../event-message.ts'
import { formatIps, includesIp } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import { findInvalidAddresses } from './address-checks.ts'
import type { InvalidAddress } from './address-checks.ts'
import { familiesOf } from './address-request.ts'
import type { AddressRequest } from './address-request.ts'
import type { Allocator } from './allocator.ts'
import { GIVE_BACK_MS } from './previous-addresses.ts'
import { breaksSharingRules } from './sharing-conflicts.ts'

/** Time for which a Service keeps an address that pools or sharing rules no longer allow. */
export const KEEP_INVALID_MS = 5000
/** The same after a reinstallation, if the address is in no pool yet. */
export const AWAIT_POOL_MS = 60_000

export interface CurrentAddresses {
  /** These reach the Service: it gets them back if there are no others of their family. */
  readonly working: readonly Ip[]
  /** Set if pools or sharing rules do not allow them, as in `Allocation`. */
  readonly keptUntil?: number
  /** As in `Allocation`. */
  readonly conflictingIps?: readonly Ip[]
  /** Until then (ms since 1970), it keeps them although there may be others. */
  readonly deadline?: number
  /** Retained since a Service of this name was deleted: a new Service gets nothing else that it does not request. */
  readonly returned?: readonly Ip[]
  /** Messages of events `ClearAssignment`. */
  readonly losses: readonly string[]
}

/** Releases the addresses that the Service may not keep. `request`: undefined if invalid. `now`: ms since 1970. */
export function confirmAddresses(
  allocator: Allocator,
  service: Service,
  request: AddressRequest | undefined,
  now: number,
): CurrentAddresses {
  const { key } = service
  const allocation = allocator.allocation(key)
  // The allocation is newer than the status while a write is in progress.
  const current = allocation?.ips ?? service.ips
  const families = familiesOf(service)
  const isOfFamily = ({ family }: Ip) => families.includes(family)
  if (current.length === 0) {
    // The deleted Service may have had addresses of two pools.
    const isOfPool = (ip: Ip) =>
      request?.pool === undefined || allocator.poolOf([ip])?.name === request.pool
    const returned = allocator.retained.get(key)?.ips.filter(isOfFamily).filter(isOfPool) ?? []
    const isReturned = returned.length > 0 && allocator.assign(service, returned).ok
    if (!isReturned) allocator.release(key)
    return { working: [], losses: [], ...(isReturned && { returned }) }
  }
  const ips = current.filter(isOfFamily)
  const others = formatIps(current.filter((ip) => !ips.includes(ip)))
  const losses = others === '' ? [] : [`released ${others}: "${key}" no longer has this IP family`]
  // A Service that requests another pool than before releases its addresses at once.
  const pool = request?.pool === allocation?.pool ? request?.pool : undefined
  const found = findInvalidAddresses(allocator, service, ips, pool)
  const invalid = found.length > 0 ? found : findMissingPool(allocator, service, ips, request?.pool)
  const invalidIps = invalid.map(({ ip }) => ip)
  const conflictingIps = invalidIps.filter((ip) => breaksSharingRules(allocator, ip, service))
  if (invalid.length === 0 || !allocator.hasHadPools) {
    allocator.keep(service, ips, invalid.length > 0 ? Infinity : undefined, conflictingIps)
    return { working: ips, losses }
  }
  const isOutside = invalid.some(({ isInPool }) => !isInPool)
  // Addresses that have worked until now get the time again.
  const isNew = allocation?.keptUntil === 0 && invalid.some(({ works }) => !works)
  const until = (isNew ? undefined : allocation?.keptUntil) ?? now + KEEP_INVALID_MS
  const keptUntil = until === Infinity ? now + (isOutside ? AWAIT_POOL_MS : KEEP_INVALID_MS) : until
  if (allocation && now < keptUntil && !invalid.some(({ isUrgent }) => isUrgent)) {
    allocator.keep(service, ips, keptUntil, conflictingIps)
    return { working: ips, keptUntil, conflictingIps, deadline: keptUntil, losses }
  }
  if (allocation && isOutside) {
    const before = allocator.previous.get(key)?.ips ?? ips
    allocator.previous.set(key, { ips: before, until: now + GIVE_BACK_MS })
  }
  const remaining = ips.filter((ip) => !invalidIps.includes(ip))
  allocator.keep(service, remaining)
  const isComplete = request?.families.every((it) => remaining.some(({ family }) => family === it))
  // Tools match the text of MetalLB.
  const next =
    remaining.length > 0 && isComplete !== false ? '' : ', will attempt for new IP assignment'
  const reasons = invalid.map(({ reason }) => reason).join('; ')
  const lost = formatIps(invalidIps)
  const loss = `current IP ${lost} for "${key}" not allowed by config${next}: ${reasons}`
  const working = ips.filter((ip) => !invalid.some((it) => it.ip === ip && !it.works))
  return { working, keptUntil: 0, conflictingIps, losses: [...losses, loss] }
}

/** A tool that renames a pool may change the Services before it creates the pool. */
function findMissingPool(
  allocator: Allocator,
  { openelb }: Service,
  ips: readonly Ip[],
  pool: string | undefined,
): readonly InvalidAddress[] {
  // A Service of OpenELB keeps its addresses until it gets others.
  if (pool === undefined || allocator.pools.has(pool) || openelb) return []
  const reason = `pool ${quote(pool)} does not exist`
  return ips.map((ip) => ({ ip, reason, isInPool: true, works: true }))
}

/**
 * Releases the addresses that the Service does not request any more, or all if it requests another pool. Returns true if
 * there were any. `isKept`: it keeps invalid addresses for a moment.
 */
export function releaseOthers(
  allocator: Allocator,
  service: Service,
  { pool, ips }: AddressRequest,
  isKept: boolean,
): boolean {
  const current = allocator.allocation(service.key)
  if (!current) return false
  const isOtherPool =
    pool !== undefined &&
    pool !== current.pool &&
    // A missing pool may be created in a moment.
    (allocator.pools.has(pool) ? !allocator.overlaps(pool, current.ips) : !isKept)
  // A request for one of its two addresses does not take the other one from the Service.
  if (!isOtherPool && ips.every((ip) => includesIp(current.ips, ip))) return false
  const remaining = current.ips.filter(
    (ip) =>
      (!isOtherPool || allocator.poolOf([ip])?.name === pool) &&
      (ips.length === 0 || includesIp(ips, ip)),
  )
  allocator.keep(service, remaining)
  return true
}
