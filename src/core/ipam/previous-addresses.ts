/**
 * Addresses of Services that lost one because no pool contained it any more. If one does again in time, for
 * example after a reinstallation, the Service gets them back. An annotation of the Service stores them, so that
 * they survive a restart of the controller.
 *
 * A deleted Service that is created again gets them back, too, if they are still free.
 */
import { PREVIOUS_ADDRESSES } from '../config/annotations.ts'
import type { Service } from '../config/model.ts'
import { formatIp, includesIp, parseIps } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import { checkAddresses } from './address-checks.ts'
import { familiesOf, inFamilyOrder } from './address-request.ts'
import type { Allocator, AllocatorView, PreviousAddresses } from './allocator.ts'
import { AddressFinder } from './find-addresses.ts'
import { ipsOf } from './holds.ts'
import { newAllocation } from './ledger.ts'
import type { Allocation } from './ledger.ts'
import { claimantOf } from './sharing-conflicts.ts'

/** Of one Service (ADDRESS_COUNT), with both families. */
const MAX_ADDRESSES = 32
/** Time in which a Service gets its previous addresses back. */
export const GIVE_BACK_MS = 60_000
/** The same after its deletion. */
export const GIVE_BACK_DELETED_MS = 600_000
/** When there are more deleted Services, the first ones are forgotten. */
const MAX_DELETED = 10_000

/**
 * Handles the deletion of a Service. Unless its addresses are retained, they are free for others, but a new Service of this
 * name can get them back. `now`: ms since 1970. `waiting`: as for `retainOrRelease`.
 */
export function forgetService(
  allocator: Allocator,
  service: string,
  now: number,
  waiting: Iterable<string> = [],
): void {
  const { previous, retained } = allocator
  const before = allocator.allocation(service)
  previous.delete(service)
  retained.retainOrRelease(service, now, waiting)
  if (!before) return
  const allRetain = before.pools.every((pool) => typeof allocator.retainMs(pool) === 'number')
  if (allRetain && retained.get(service)) return
  for (const [key, { until, isDeleted }] of previous) {
    if (!isDeleted) continue
    if (until > now && previous.size < MAX_DELETED) break
    previous.delete(key)
  }
  previous.set(service, { ips: before.ips, until: now + GIVE_BACK_DELETED_MS, isDeleted: true })
}

/**
 * Assigns the previous addresses as far as they are in a pool again. Must run for all Services before any of them
 * converges: otherwise others could get these addresses. `now`: ms since 1970.
 */
export function giveBackPrevious(allocator: Allocator, service: Service, now: number): void {
  const allocation = findPrevious(allocator, service, now)
  if (!allocation) return
  allocator.put(allocation)
  const { previous } = allocator
  if (allocation.ips.length === previous.get(service.key)?.ips.length) previous.delete(service.key)
}

/** Returns the allocation that `giveBackPrevious` records, or undefined. Changes nothing. */
export function findPrevious(
  view: AllocatorView,
  service: Service,
  now: number,
): Allocation | undefined {
  const { key, type } = service
  const previous = view.previous.get(key)
  if (!previous || previous.until <= now || type !== 'LoadBalancer') return undefined
  const parsed = view.parseRequest(service)
  // With an invalid request, a Service keeps what it has.
  const { ips: requested, pool } = parsed.ok ? parsed.request : { ips: [], pool: undefined }
  const families = familiesOf(service)
  const candidates = previous.ips.filter(({ family }) => families.includes(family))
  const offered = previous.isDeleted ? pickOffered(view, service, candidates, pool) : candidates
  let ips = ipsOf(checkAddresses(view, service, offered).filter(({ problem }) => !problem))
  const current = view.allocation(key)?.ips ?? []
  if (ips.every((ip) => includesIp(current, ip))) return undefined
  const needsBoth = service.ipFamilyPolicy === 'RequireDualStack'
  if (previous.isDeleted) {
    const isNew = current.length === 0 && parsed.ok && requested.length === 0
    const needed = candidates.map(({ family }) => family)
    if (!isNew || !needed.every((it) => ips.some(({ family }) => family === it))) return undefined
    // A Service that requires both families gets one back only together with the other.
    const missing = needsBoth && families.find((it) => !needed.includes(it))
    const finder = new AddressFinder(view, service, ips)
    const added = missing && finder.findAdditional(missing, view.poolOf(ips.slice(0, 1)), pool)
    if (added && !added.ok) return undefined
    if (added) ips = inFamilyOrder(service, [...ips, ...added.ips])
  }
  // A Service that requires both families gets no single one back: the next decision would move it again.
  if (needsBoth && ips.length < current.length) return undefined
  // A Service that requests one of its two addresses has kept the other one.
  const isRequested =
    ips.every((ip) => includesIp(requested, ip)) || requested.every((ip) => includesIp(ips, ip))
  const isPossible =
    isRequested && new AddressFinder(view, service).findExact(ips, 'requested', pool).ok
  return isPossible ? newAllocation(view, claimantOf(service), ips, ' again') : undefined
}

/** Returns the addresses that the Service could get as any other new one. */
function pickOffered(
  view: AllocatorView,
  service: Service,
  ips: readonly Ip[],
  pool: string | undefined,
): readonly Ip[] {
  const { pools } = view.candidatePools(service, pool)
  const finder = new AddressFinder(view, service)
  return ips.filter(
    (ip) =>
      pools.some((it) => it === view.poolOf([ip])) &&
      view.addresses.isAutoAssignable(ip) &&
      finder.findExact([ip], 'any', pool).ok,
  )
}

/**
 * Returns the previous addresses after a decision that leaves the Service with `ips`. `lost`: all that it had, if it has lost
 * one with its pool.
 */
export function nextPrevious(
  before: PreviousAddresses | undefined,
  { lost, ips, now }: { lost: readonly Ip[] | undefined; ips: readonly Ip[]; now: number },
): PreviousAddresses | undefined {
  const previous = before && before.until > now ? before : undefined
  if (lost) return { ips: previous?.ips ?? lost, until: now + GIVE_BACK_MS }
  // A Service that was created again keeps the first addresses that it gets.
  return previous?.isDeleted && ips.length > 0 ? undefined : previous
}

/** Restores the value of the annotation after a restart. Ignores an invalid one. `now`: ms since 1970. */
export function restorePrevious(
  { previous }: Pick<Allocator, 'previous'>,
  { key, annotations }: Service,
  now: number,
): void {
  const [list = '', time = ''] = (annotations[PREVIOUS_ADDRESSES] ?? '').split(' until ')
  // Users can write the annotation, too.
  const ips = parseIps(list.split(',', MAX_ADDRESSES))
  const until = Math.min(Date.parse(time), now + GIVE_BACK_MS)
  if (ips.length > 0 && !Number.isNaN(until)) previous.set(key, { ips, until })
}

/** Returns the value of the annotation: `10.0.0.1,fd00::1 until 2026-01-01T00:00:00.000Z`. */
export const formatPreviousAddresses = ({ ips, until }: PreviousAddresses): string =>
  `${ips.map(formatIp).join()} until ${new Date(until).toISOString()}`
