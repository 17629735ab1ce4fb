/** Warns of addresses in a pool that no Service can use, or that Services get only on request. */
import * as z from 'zod'
import { MAX_ADDRESSES } from '../config/crd/ip-address-pool.ts'
import { formatProblem } from '../config/config-problem.ts'
import { metadata } from '../config/crd/schema.ts'
import { parsePoolOptions } from '../config/parse/pool-annotations.ts'
import { addPrefix, parsePoolPrefix } from '../config/parse/pool-prefix.ts'
import { formatList } from '../format-list.ts'
import { findUnusable, serviceCidrRange } from '../ipam/pools/special-addresses.ts'
import { isSubnetRouterAnycast, parseRange, rangeContains } from '../net/ip-range.ts'
import type { IpRange, WrittenRange } from '../net/ip-range.ts'
import { ADDRESS_BITS, formatIp, parseIp, parseIps } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import { overlapsAny } from '../net/sorted-ranges.ts'
import type { ClusterObjects } from './cluster-objects.ts'

/** A longer list is denied, whatever it contains. */
const addresses = z.array(z.string()).max(MAX_ADDRESSES)
const pool = z.object({ spec: z.object({ addresses }) })
const withMetadata = z.object({ metadata })
const NO_METADATA = { name: '', annotations: {} }

/** `object`: an IPAddressPool. Invalid ranges are reported elsewhere. */
export function findPoolWarnings(
  object: unknown,
  { serviceCidrs, nodeAddresses }: Pick<ClusterObjects, 'serviceCidrs' | 'nodeAddresses'>,
): string[] {
  const { addresses } = pool.safeParse(object).data?.spec ?? { addresses: [] }
  const cidrs = serviceCidrs.flatMap(serviceCidrRange)
  const parsed = addresses.flatMap((text) => {
    const range = parseRange(text)
    return range.ok ? range.value : []
  })
  const { name, annotations } = withMetadata.safeParse(object).data?.metadata ?? NO_METADATA
  const prefix = parsePoolPrefix(object, annotations, parsed)
  const ranges = addPrefix(parsed, prefix)
  const isInPool = overlapsAny(ranges)
  const nodes = parseIps(nodeAddresses).filter(({ family, value }) =>
    isInPool({ family, first: value, last: value }),
  )
  // Nothing but addresses of nodes in one family is no mistake: Services get them (ipam/pools/special-addresses.ts).
  const familiesWithOthers = new Set(
    ranges.filter((range) => !hasOnlyNodes(range, nodes)).map(({ family }) => family),
  )
  const addressWarnings = ranges.flatMap((range) => {
    const { family, first, last, text } = range
    const unusable = findUnusable(range, cidrs).map(
      (purpose) =>
        `contains addresses that no Service can use (${purpose}): they are never assigned`,
    )
    const isAnycast = first === last && isSubnetRouterAnycast({ family, value: first })
    const warnings = [
      ...findHostBits(range),
      ...unusable,
      ...(isAnycast
        ? ['is a subnet-router anycast address: only Services that request it get it']
        : []),
      ...(unusable.length > 0 || !familiesWithOthers.has(family)
        ? []
        : findNodeAddresses(range, nodes)),
    ]
    return warnings.map((warning) => `spec.addresses: "${text}" ${warning}`)
  })
  const { problems } = parsePoolOptions(name, annotations, ranges, prefix)
  return [...problems.map((it) => formatProblem(it, it.object)), ...addressWarnings]
}

/** Most who write an address with the length of its subnet mean one address. */
function findHostBits({ text, family, first, last }: WrittenRange): string[] {
  const [address = '', length] = text.split('/')
  const ip = parseIp(address.trim())
  if (!ip || length === undefined || ip.value === first) return []
  const [start, end] = [first, last].map((value) => formatIp({ family, value }))
  const single = `${formatIp(ip)}/${ADDRESS_BITS[family]}`
  return [
    `means ${last - first + 1n} addresses, ${start} to ${end}: for one address, write "${single}"`,
  ]
}

function hasOnlyNodes(range: IpRange, nodes: readonly Ip[]): boolean {
  const used = new Set(nodes.filter((ip) => rangeContains(range, ip)).map(({ value }) => value))
  return BigInt(used.size) === range.last - range.first + 1n
}

function findNodeAddresses(range: IpRange, nodes: readonly Ip[]): string[] {
  const used = nodes.filter((ip) => rangeContains(range, ip)).map(formatIp)
  return used.length > 0
    ? [`contains addresses of nodes (${formatList(used, 3)}): exclude them`]
    : []
}
