/** Warns of the Services from which the edit or deletion of a pool takes addresses. */
import * as z from 'zod'
import { ALLOCATED_FROM_POOL } from '../config/annotations.ts'
import type { Labels } from '../config/label-selector.ts'
import type { Pool } from '../config/model.ts'
import { nameOf } from '../config/parse/object.ts'
import { parsePool } from '../config/parse/pool.ts'
import { countOf, formatList } from '../format-list.ts'
import { checkServiceAllocation } from '../ipam/pools/candidate-pools.ts'
import { isUsable } from '../ipam/pools/pool-range.ts'
import { memoize } from '../memoize.ts'
import { formatIps, parseIps } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import { indexRanges, overlapsAny } from '../net/sorted-ranges.ts'
import type { AddressHolder, ClusterObjects } from './cluster-objects.ts'
import { findOverlapping, parsePools } from './related-objects.ts'

/** Users can give a Service thousands, and the webhook thread has little memory. */
const MAX_LABELS = 64

interface ServiceMetadata {
  readonly name: string
  readonly namespace?: string | undefined
  readonly labels?: Labels | undefined
  readonly annotations?: Labels | undefined
}

const withAddresses = z.object({
  loadBalancer: z.object({ ingress: z.array(z.object({ ip: z.string().optional() })) }),
})

/** Returns undefined for a Service without an address from a pool. */
export function toAddressHolder(service: {
  readonly metadata: ServiceMetadata
  readonly status?: unknown
}): AddressHolder | undefined {
  const { name, namespace = '', labels = {}, annotations } = service.metadata
  if (annotations?.[ALLOCATED_FROM_POOL] === undefined) return undefined
  const ingress = withAddresses.safeParse(service.status).data?.loadBalancer.ingress ?? []
  const addresses = ingress.flatMap(({ ip }) => ip ?? [])
  const isSmall = Object.keys(labels).length <= MAX_LABELS
  return { key: `${namespace}/${name}`, namespace, addresses, ...(isSmall && { labels }) }
}

const withUid = z.object({ metadata: z.object({ uid: z.string() }) })
const uidOf = (object: unknown) => withUid.safeParse(object).data?.metadata.uid

/** `object`: undefined or null if the pool is deleted. */
export function findLostAddresses(
  { object, oldObject }: { readonly object?: unknown; readonly oldObject?: unknown },
  existing: ClusterObjects,
): string[] {
  const name = nameOf(oldObject)
  if (name === undefined) return []
  const known = existing.IPAddressPool.find((it) => nameOf(it) === name)
  // Any pod can send a review. Only a client that may read the pool knows its UID, and learns the names of its Services.
  const before = known !== undefined && uidOf(known) === uidOf(oldObject) && parsePool(known, [])
  if (!before) return []
  const problems: Parameters<typeof parsePool>[1] = []
  const changed = object ? parsePool(object, problems) : undefined
  // An invalid pool is denied.
  if (problems.length > 0) return []
  const others = parsePools(findOverlapping([before], existing)).filter((it) => it.name !== name)
  const poolsBefore = indexRanges([before], ({ ranges }) => ranges)
  const poolsAfter = indexRanges(changed ? [changed, ...others] : others, ({ ranges }) => ranges)
  const isInPool = overlapsAny(before.ranges)
  const holders = existing.holders?.filter((it) => rangesOf(it).some(isInPool)) ?? []
  const used = new Set(holders.map(({ namespace }) => namespace))
  const namespaces = new Map(
    existing.namespaces?.filter((it) => used.has(it.name)).map((it) => [it.name, it.labels]),
  )
  const losers = holders.flatMap((holder) => {
    const labels = namespaces.get(holder.namespace) ?? {}
    const ips = rangesOf(holder).map(({ family, first }) => ({ family, value: first }))
    const had = pickAllowed(poolsBefore, holder, labels, ips)
    const kept = pickAllowed(poolsAfter, holder, labels, had)
    const lost = had.filter((ip) => !kept.includes(ip))
    return lost.length > 0 ? `${holder.key} (${formatIps(lost)})` : []
  })
  if (losers.length === 0) return []
  const count = countOf(losers.length, 'Service')
  return [`this change takes addresses from ${count}: ${formatList(losers.sort())}`]
}

/** One range for each address. */
const rangesOf = memoize(({ addresses }: AddressHolder) =>
  parseIps(addresses).map(({ family, value }) => ({ family, first: value, last: value })),
)

/** Returns the addresses that one of the pools that contain them lets the Service keep. */
function pickAllowed(
  poolsAt: (ip: Ip) => readonly Pool[],
  { namespace, labels }: AddressHolder,
  namespaceLabels: Labels,
  ips: readonly Ip[],
): readonly Ip[] {
  // The namespaces of an Eip are no boundary.
  const isOpen = (pool: Pool) =>
    !labels || pool.eip || !checkServiceAllocation(pool, { namespace, labels }, namespaceLabels)
  const kept: Ip[] = []
  for (const ip of ips) {
    const count = kept.filter(({ family }) => family === ip.family).length
    const allows = (pool: Pool) =>
      isUsable(pool, ip) &&
      isOpen(pool) &&
      (typeof pool.maxAddressCount !== 'number' || count < pool.maxAddressCount)
    if (poolsAt(ip).some(allows)) kept.push(ip)
  }
  return kept
}
