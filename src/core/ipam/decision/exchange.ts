/**
 * Exchange of addresses among Services that keep theirs until they get others: in a ring in which each requests what the next one
 * has, none could ever move. Those that share an address of the ring, and are in the way there, move with it.
 */
import { formatIp, includesIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { inFamilyOrder } from '../address-request.ts'
import type { ReadonlyAllocator } from '../allocator.ts'
import { AddressFinder } from './find-addresses.ts'
import { withoutIps } from '../history/former-addresses.ts'
import { newAllocation } from '../ledger/ledger.ts'
import type { Allocation } from '../ledger/ledger.ts'
import { newSharingConflict } from '../ledger/sharing-conflicts.ts'
import type { PlannedAllocation } from '../ledger/sharing-conflicts.ts'

export const EXCHANGED = ', exchanged with another Service'

/** Thousands of Services can share an address. */
const MAX_ATTEMPTS = 10
/** Services that move with a ring. Each of them is checked against all the others. */
const MAX_FOLLOWERS = 100

type Moving = PlannedAllocation & Pick<Allocation, 'move'>

interface Exchange {
  readonly ips: readonly Ip[]
  readonly partners: readonly Allocation[]
}

/** Returns the new addresses of the Service and the new allocations of the others in its ring, or undefined. Changes nothing. */
export function findExchange(allocator: ReadonlyAllocator, own: Moving): Exchange | undefined {
  for (const ring of findRings(allocator, own).take(MAX_ATTEMPTS)) {
    const members = addFollowers(allocator, [own, ...ring])
    const exchange = members && planMoves(allocator, members)
    if (exchange) return exchange
  }
  return undefined
}

/**
 * Yields the other Services of each ring, the shortest ring first (breadth-first search). The first one requests an address of
 * `own`, each further one an address of the one before, and the last one has what `own` requests.
 */
function* findRings(allocator: ReadonlyAllocator, own: Moving): Generator<Moving[], void> {
  const { pools, ledger } = allocator
  const poolOf = (ip: Ip) => pools.poolOf([ip])?.name
  const seen = new Set([own.service])
  const searched = new Set<string>()
  /** By each Service that was found: the one whose address it requests. The loop also visits those that it adds. */
  const givers = new Map<Moving, Moving | undefined>([[own, undefined]])
  for (const giver of givers.keys()) {
    // An address that it requests itself is no offer.
    for (const ip of withoutIps(giver.ips, giver.move?.request.ips ?? [])) {
      for (const key of ledger.moving.requesting(ip, poolOf(ip), searched)) {
        const taker = ledger.get(key)
        if (!taker || seen.has(key)) continue
        seen.add(key)
        givers.set(taker, giver)
        if (!taker.ips.some((it) => isWanted(allocator, own, it))) continue
        const ring: Moving[] = []
        for (let it: Moving = taker; it !== own; it = givers.get(it) ?? own) ring.push(it)
        yield ring.reverse()
      }
    }
  }
}

const requestedBy = ({ move }: Moving): readonly Ip[] => move?.request.ips ?? []

const isWanted = ({ pools }: ReadonlyAllocator, taker: Moving, ip: Ip): boolean =>
  requestedBy(taker).length > 0
    ? includesIp(requestedBy(taker), ip)
    : pools.poolOf([ip])?.name === taker.move?.request.pool

/** Returns the ring, and then the moving Services that must make room for it, or for each other. Undefined: they are too many. */
function addFollowers(
  allocator: ReadonlyAllocator,
  ring: readonly Moving[],
): readonly Moving[] | undefined {
  // The loop also visits those that it adds.
  const members = new Map(ring.map((it) => [it.service, it]))
  const givers = new Map(ring.map((it, i) => [it, ring.at(i - 1)]))
  for (const taker of members.values()) {
    const offered = givers.get(taker)?.ips.filter((ip) => isWanted(allocator, taker, ip)) ?? []
    for (const ip of requestedBy(taker).length > 0 ? requestedBy(taker) : offered) {
      for (const holder of allocator.ledger.holders(ip)) {
        const isMoving = holder.move && holder.retainedUntil === undefined
        if (isMoving && newSharingConflict(allocator.ledger, ip, holder, taker) !== undefined)
          members.set(holder.service, members.get(holder.service) ?? holder)
        if (members.size > ring.length + MAX_FOLLOWERS) return undefined
      }
    }
  }
  return [...members.values()]
}

/** The first member is the Service that is being decided. */
function planMoves(allocator: ReadonlyAllocator, members: readonly Moving[]): Exchange | undefined {
  const plans = new Map(members.map((it): [Moving, PlannedAllocation] => [it, { ...it, ips: [] }]))
  /** By address: the members that have or request it. In a long ring, each needs the plans of only a few others. */
  const concerned = new Map<string, Moving[]>()
  const listAddresses = (it: Moving) => [...it.ips, ...requestedBy(it)].map(formatIp)
  for (const it of members)
    for (const ip of listAddresses(it)) concerned.set(ip, [...(concerned.get(ip) ?? []), it])
  // Those that accept any address of a pool come last, and see all plans.
  const { exact = [], any = [] } = Object.groupBy(members, (it) =>
    requestedBy(it).length > 0 ? 'exact' : 'any',
  )
  for (const taker of [...exact, ...any]) {
    const near = any.includes(taker)
      ? members
      : listAddresses(taker).flatMap((ip) => concerned.get(ip) ?? [])
    const others = [...new Set(near)].flatMap((it) => (it !== taker && plans.get(it)) || [])
    const ips = findRequested(allocator, taker, others)
    if (!ips) return undefined
    plans.set(taker, { ...taker, ips })
  }
  const [own, ...others] = plans.values()
  const partners = others.map((it) => newAllocation(allocator.ledger, it, it.ips, EXCHANGED))
  return own && { ips: own.ips, partners }
}

/** A request for an address does not take the one of the other family from the Service. */
function findRequested(
  allocator: ReadonlyAllocator,
  { ips, move }: Moving,
  plans: readonly PlannedAllocation[],
) {
  if (!move) return undefined
  const { service, request } = move
  const { ips: requested, pool } = request
  const others = ips.filter(
    (ip) =>
      requested.length > 0 &&
      !requested.some(({ family }) => family === ip.family) &&
      (pool === undefined || allocator.pools.poolOf([ip])?.name === pool),
  )
  const all = { ...request, ips: inFamilyOrder(service, [...requested, ...others]) }
  const found = new AddressFinder(allocator, service, [], plans).findAll(all)
  return found.ok ? found.ips : undefined
}
