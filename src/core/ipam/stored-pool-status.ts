/** Reads the stored status of an IPAddressPool, from which a new allocator gets its retained addresses. */
import * as z from 'zod'
import { ipAddressPoolStatus } from '../config/crd/ip-address-pool.ts'
import { mergeRetained } from '../config/former-retained.ts'
import { compareIp, formatIp, parseIp, parseIps } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import type { RetainedAddresses } from './retained-addresses.ts'
import { NOT_SHARED } from './sharing.ts'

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

/**
 * Restores the retained addresses after a restart, and retains those of Services that were deleted
 * while no controller was running. Existing Services must have their addresses already. `now`: ms since 1970.
 */
export function restoreRetained(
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
  const deleted: string[] = []
  for (const [service, all] of Map.groupBy(held, (it) => it.service)) {
    const [first] = all
    if (!first || addresses.get(service)) continue
    const ips = [...new Map(all.map(({ ip }) => [formatIp(ip), ip])).values()]
    // `holders` has no sharing rules: an address that another Service holds now is not retained.
    addresses.restore({ service, pool: first.pool, ips, sharing: NOT_SHARED }, now)
    if (addresses.get(service)) deleted.push(service)
  }
  addresses.countDeleted(deleted)
  for (const { namespace, services } of pools.flatMap((it) => it.status.retainedLimits ?? [])) {
    addresses.restoreLimit(namespace, services)
  }
}

function listHeld({ name: pool, status }: StoredPool): { service: string; pool: string; ip: Ip }[] {
  return (status.holders ?? []).flatMap(({ address, services }) => {
    const ip = parseIp(address)
    return ip ? services.map((service) => ({ service, pool, ip })) : []
  })
}
