/**
 * Exchange of addresses between two Services that keep theirs until they get others: if each requests what the other
 * has, neither could ever move.
 */
import { includesIp } from '../../net/ip.ts'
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

/** Returns the new addresses of the Service and the new allocation of its partner, or undefined. Changes nothing. */
export function findExchange(
  allocator: ReadonlyAllocator,
  own: Moving,
): { readonly ips: readonly Ip[]; readonly partner: Allocation } | undefined {
  const { ips: requested = [], pool } = own.move?.request ?? {}
  const isWanted = (ip: Ip) =>
    requested.length > 0 ? includesIp(requested, ip) : allocator.pools.poolOf([ip])?.name === pool
  const seen = new Set([own.service])
  // An address that it requests itself is no offer.
  const partners = withoutIps(own.ips, requested)
    .values()
    .flatMap((ip) => allocator.ledger.moving.requesting(ip, allocator.pools.poolOf([ip])?.name))
    .filter((key) => !seen.has(key) && seen.add(key))
    .flatMap((key) => [allocator.ledger.get(key) ?? []].flat())
    .filter(({ ips }) => ips.some(isWanted))
  for (const partner of partners.take(MAX_ATTEMPTS)) {
    const ips = findRequested(allocator, own, { ...partner, ips: [] })
    const others = ips && findRequested(allocator, partner, { ...own, ips })
    if (others) return { ips, partner: newAllocation(allocator.ledger, partner, others, EXCHANGED) }
  }
  return undefined
}

/** A request for an address does not take the one of the other family from the Service. */
function findRequested(
  allocator: ReadonlyAllocator,
  { ips, move }: Moving,
  partner: PlannedAllocation,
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
  const found = new AddressFinder(allocator, service, [], partner).findAll(all)
  return found.ok ? found.ips : undefined
}
