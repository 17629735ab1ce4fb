/** Warns of the Services from which the edit or deletion of a pool takes addresses. */
import * as z from 'zod'
import { ALLOCATED_FROM_POOL } from '../config/annotations.ts'
import type { Labels } from '../config/label-selector.ts'
import type { Pool } from '../config/model.ts'
import { nameOf } from '../config/parse/object.ts'
import { parsePool } from '../config/parse/pool.ts'
import { countOf, formatList } from '../format-list.ts'
import { checkServiceAllocation } from '../ipam/candidate-pools.ts'
import { isUsable } from '../ipam/pool-range.ts'
import { formatIps, parseIps } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import { rangeContains } from '../net/ip-range.ts'
import type { AddressHolder, ClusterObjects } from './cluster-objects.ts'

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
  const known = existing.IPAddressPool.find((it) => nameOf(it) === name)
  // Any pod can send a review. Only a client that may read the pool knows its UID, and learns the names of its Services.
  const before = known !== undefined && uidOf(known) === uidOf(oldObject) && parsePool(known, [])
  if (!before) return []
  const problems: Parameters<typeof parsePool>[1] = []
  const changed = object ? parsePool(object, problems) : undefined
  // An invalid pool is denied.
  if (problems.length > 0) return []
  const others = existing.IPAddressPool.flatMap((it) => (it !== known && parsePool(it, [])) || [])
  const after = changed ? [changed, ...others] : others
  const namespaces = new Map(existing.namespaces?.map((it) => [it.name, it.labels]))
  const losers = (existing.holders ?? []).flatMap((holder) => {
    const labels = namespaces.get(holder.namespace) ?? {}
    const had = pickAllowed([before], holder, labels, parseIps(holder.addresses))
    const kept = pickAllowed(after, holder, labels, had)
    const lost = had.filter((ip) => !kept.includes(ip))
    return lost.length > 0 ? `${holder.key} (${formatIps(lost)})` : []
  })
  if (losers.length === 0) return []
  const count = countOf(losers.length, 'Service')
  return [`this change takes addresses from ${count}: ${formatList(losers.sort())}`]
}

/** Returns the addresses that one of the pools lets the Service keep. */
function pickAllowed(
  pools: readonly Pool[],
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
      pool.ranges.some((range) => rangeContains(range, ip)) &&
      isUsable(pool, ip) &&
      isOpen(pool) &&
      (typeof pool.maxAddressCount !== 'number' || count < pool.maxAddressCount)
    if (pools.some(allows)) kept.push(ip)
  }
  return kept
}
