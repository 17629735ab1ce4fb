/**
 * Exchange of addresses among Services that keep theirs until they get others: in a ring in which each requests what the next one
 * has, none could ever move.
 */
import { formatIp, includesIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { inFamilyOrder } from '../address-request.ts'
import type { ReadonlyAllocator } from '../allocator.ts'
import { AddressFinder } from './find-addresses.ts'
import { withoutIps } from '../history/former-addresses.ts'
import { newAllocation } from '../ledger/ledger.ts'
import type { Allocation } from '../ledger/ledger.ts'
import type { PlannedAllocation } from '../ledger/sharing-conflicts.ts'

export const EXCHANGED = ', exchanged with another Service'

/** Thousands of Services can share an address. */
const MAX_ATTEMPTS = 10

type Moving = PlannedAllocation & Pick<Allocation, 'move'>

interface Exchange {
  readonly ips: readonly Ip[]
  readonly partners: readonly Allocation[]
}

/** Returns the new addresses of the Service and the new allocations of the others in its ring, or undefined. Changes nothing. */
export function findExchange(allocator: ReadonlyAllocator, own: Moving): Exchange | undefined {
  for (const ring of findRings(allocator, own).take(MAX_ATTEMPTS)) {
    const exchange = planRing(allocator, own, ring)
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
  const { ips: requested = [], pool } = own.move?.request ?? {}
  const isWanted = (ip: Ip) =>
    requested.length > 0 ? includesIp(requested, ip) : poolOf(ip) === pool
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
        if (!taker.ips.some(isWanted)) continue
        const ring: Moving[] = []
        for (let it: Moving = taker; it !== own; it = givers.get(it) ?? own) ring.push(it)
        yield ring.reverse()
      }
    }
  }
}

function planRing(
  allocator: ReadonlyAllocator,
  own: Moving,
  ring: readonly Moving[],
): Exchange | undefined {
  const ips = findRequested(allocator, own, { ...(ring.at(-1) ?? own), ips: [] })
  if (!ips) return undefined
  const partners: Allocation[] = []
  for (const taker of ring) {
    const found = findRequested(allocator, taker, partners.at(-1) ?? { ...own, ips })
    if (!found) return undefined
    partners.push(newAllocation(allocator.ledger, taker, found, EXCHANGED))
  }
  // Each has seen the plan of only one other. With more than two, the same address could be in two plans.
  const all = [...ips, ...partners.flatMap((it) => it.ips)].map(formatIp)
  return ring.length === 1 || new Set(all).size === all.length ? { ips, partners } : undefined
}

/** A request for an address does not take the one of the other family from the Service. */
function findRequested(
  allocator: ReadonlyAllocator,
  { ips, move }: Moving,
  giver: PlannedAllocation,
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
  const found = new AddressFinder(allocator, service, [], [giver]).findAll(all)
  return found.ok ? found.ips : undefined
}
