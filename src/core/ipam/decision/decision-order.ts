/** Lets Services take their former addresses before any others decide: in a full pool, those would get them. */
import type { Service } from '../../config/model.ts'
import { formatIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import type { ReadonlyAllocator } from '../allocator.ts'
import { decide } from './converge.ts'
import { listRecorded, withoutIps } from '../history/former-addresses.ts'
import { fullSharingOf } from '../ledger/sharing.ts'
import { recordOf } from '../stored/stored-addresses.ts'

/** A Service that returns to its address can free that of the next one. Users can build long chains. */
const MAX_ROUNDS = 4

/**
 * Yields each item once: first those whose Service gets a former address, then the others in their order. The caller must converge
 * each before it takes the next. Yields undefined where the caller may pause. `now`: ms since 1970.
 */
export function* formerFirst<T extends { readonly service: Service }>(
  allocator: ReadonlyAllocator,
  items: readonly T[],
  now: number,
): Generator<T | undefined, void> {
  const done = new Set<T>()
  for (let round = 0, count = -1; round < MAX_ROUNDS && count < done.size; round++) {
    count = done.size
    const candidates: ({ readonly item: T } & Available)[] = []
    for (const item of items) {
      const available = done.has(item) ? undefined : findAvailable(allocator, item.service, now)
      if (available) candidates.push({ item, ...available })
      yield
    }
    // If two Services have had an address, it goes to the one that has had fewer others since.
    for (const { item, ips } of candidates.sort((a, b) => a.rank - b.rank)) {
      const decided = decide(allocator, item.service, now).result.ips
      const returns = ips.some((ip) => decided.includes(formatIp(ip)))
      if (returns) done.add(item)
      yield returns ? item : undefined
    }
  }
  for (const item of items) if (!done.has(item)) yield item
}

interface Available {
  readonly ips: readonly Ip[]
  /** Position of the first one in the record; 0 for an own address. */
  readonly rank: number
}

/** Returns the former addresses that may be available. Far cheaper than a decision. */
function findAvailable(
  allocator: ReadonlyAllocator,
  service: Service,
  now: number,
): Available | undefined {
  const record = recordOf(allocator, service, now)
  const recorded = listRecorded(record)
  const ips = withoutIps(recorded, allocator.ledger.allocation(service.key)?.ips ?? []).filter(
    (ip) =>
      allocator.pools.isInPool(ip) &&
      (fullSharingOf(service).key !== '' || !allocator.ledger.hasExisting(ip)),
  )
  const [first] = ips
  return first && { ips, rank: Math.max(0, recorded.indexOf(first) + 1 - record.own.length) }
}
