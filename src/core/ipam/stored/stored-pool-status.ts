/** Reads the stored status of an IPAddressPool, from which a new allocator gets the addresses of deleted Services. */
import * as z from 'zod'
import { ipAddressPoolStatus } from '../../config/crd/ip-address-pool.ts'
import { mergeRetained } from '../../config/former-retained.ts'
import { compareIp, formatIp, parseIp, parseIps } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import type { Allocator } from '../allocator.ts'
import { MAX_FORMER } from '../history/former-addresses.ts'
import type { RetainedAddresses } from '../history/retained-addresses.ts'
import { NOT_SHARED, namespaceOf } from '../ledger/sharing.ts'

/** Status written by any controller, also by MetalLB's: each field may be missing. */
const storedPoolStatus = ipAddressPoolStatus
  // Counts of IPv6 addresses exceed the integers that zod accepts.
  .extend({ availableIPv4: z.number(), availableIPv6: z.number() })
  .partial()
export type StoredPoolStatus = z.infer<typeof storedPoolStatus>

export interface StoredPool {
  readonly name: string
  readonly status: StoredPoolStatus
}

/** Returns an empty status if the stored one is invalid. */
export function parsePoolStatus(status: unknown): StoredPoolStatus {
  const parsed = storedPoolStatus.safeParse(status ?? {})
  return parsed.success ? parsed.data : {}
}

/** Restores the record of deleted Services. Existing ones must have their addresses already. `now`: ms since 1970. */
export function restoreDeleted(
  allocator: Allocator,
  pools: readonly StoredPool[],
  now: number,
): void {
  restoreRetained(allocator.retained, pools, now)
  const stored = pools.flatMap(({ status }) => status.deleted ?? [])
  // Stored formats 1 to 5 list only the retained ones, and no format those that were deleted while no controller was running.
  const retained = [...allocator.ledger.retained.values()].map(({ service, ips }) => ({
    service,
    addresses: ips.map(formatIp),
  }))
  for (const [service, all] of Map.groupBy([...stored, ...retained], (it) => it.service)) {
    const ips = parseIps([...new Set(all.flatMap((it) => it.addresses))])
    allocator.deleted.add(service, ips.slice(0, MAX_FORMER))
  }
}

/** Also retains the addresses of Services that were deleted while no controller was running. */
function restoreRetained(
  addresses: RetainedAddresses,
  pools: readonly StoredPool[],
  now: number,
): void {
  for (const { name: pool, status } of pools) {
    for (const entry of mergeRetained(status)) {
      const { service, addresses: texts, sharing = NOT_SHARED, until } = entry
      const ips = parseIps(texts)
      addresses.restore({ service, pool, ips, sharing }, now, Date.parse(until))
    }
  }
  // A Service can have addresses of several pools. Their statuses are written one by one, so some may be outdated.
  const held = pools
    .flatMap(listHeld)
    .filter(({ pool, ip }) => addresses.canRetain(pool, ip))
    .sort((a, b) => compareIp(a.ip, b.ip))
  for (const [service, all] of Map.groupBy(held, (it) => it.service)) {
    const [first] = all
    const ips = [...new Map(all.map(({ ip }) => [formatIp(ip), ip])).values()]
    // `holders` has no sharing rules: an address that another Service holds now is not retained.
    if (first) addresses.restore({ service, pool: first.pool, ips, sharing: NOT_SHARED }, now)
  }
  restoreLimits(addresses, pools, held)
}

/** A namespace has had at least as many Services at the same time as are stored as its limit, as retained, or as holders. */
function restoreLimits(
  addresses: RetainedAddresses,
  pools: readonly StoredPool[],
  held: readonly { service: string }[],
): void {
  const entries = pools.flatMap(({ status }) => mergeRetained(status))
  const lists = [entries, held].map((list) =>
    Map.groupBy(new Set(list.map(({ service }) => service)), namespaceOf),
  )
  const limits = pools.flatMap(({ status }) => status.retainedLimits ?? [])
  const stored = Map.groupBy(limits, ({ namespace }) => namespace)
  for (const restored of pools.flatMap(({ name }) => addresses.listLimits(name))) {
    const { namespace } = restored
    // Stored formats 1 to 3 have no limit: all that is restored stays.
    const known = (stored.get(namespace) ?? [restored]).map(({ services }) => services)
    const counts = lists.map((list) => list.get(namespace)?.length ?? 0)
    addresses.setLimit(namespace, Math.max(...known, ...counts))
  }
}

function listHeld({ name: pool, status }: StoredPool): { service: string; pool: string; ip: Ip }[] {
  return (status.holders ?? []).flatMap(({ address, services }) => {
    const ip = parseIp(address)
    return ip ? services.map((service) => ({ service, pool, ip })) : []
  })
}
