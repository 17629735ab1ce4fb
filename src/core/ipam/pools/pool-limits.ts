/**
 * Limits that a pool sets for the annotations of its Services: how many addresses each has, and what else it requests in vain.
 * core/election/candidates/service-addresses.ts applies those of egress and all-nodes.
 */
import { MAX_ADDRESS_COUNT } from '../../config/annotation-values.ts'
import {
  ADDRESS_COUNT,
  ALLOW_ALL_NODES,
  ALLOW_EGRESS,
  ALL_NODES,
  EGRESS,
  MAX_COUNT,
  readAnnotation,
} from '../../config/annotations.ts'
import type { Pool, Service } from '../../config/model.ts'
import type { Ip } from '../../net/ip.ts'

/** Number of addresses of each family. */
export interface AddressCount {
  /** The Service gets addresses up to this number. */
  readonly min: number
  /** It keeps them up to this number, which is higher while a value is wrong. */
  readonly max: number
}

const toCount = (value: number | 'current'): AddressCount =>
  value === 'current' ? { min: 1, max: MAX_ADDRESS_COUNT } : { min: value, max: value }

export const requestedCountOf = ({ annotations }: Service): AddressCount =>
  toCount(readAnnotation(annotations, ADDRESS_COUNT) ?? 1)

/** A pool without a limit adds no addresses, because a quota counts only Services. It takes none away. */
export function addressCountOf(service: Service, pool: Pool | undefined): AddressCount {
  const requested = requestedCountOf(service)
  const limit = toCount(pool?.maxAddressCount ?? 'current')
  return { min: Math.min(requested.min, limit.min), max: Math.min(requested.max, limit.max) }
}

export interface ForbiddenRequest {
  /** Annotation of the Service. */
  readonly key: string
  readonly pool: string
  /** Annotation of the pool. */
  readonly limitKey: string
  readonly message: string
}

/** `pools`: those of its addresses `ips`. */
export const findForbiddenRequests = (
  service: Service,
  pools: readonly Pool[],
  ips: readonly Ip[],
): readonly ForbiddenRequest[] =>
  pools.flatMap((pool) => {
    const { annotations } = service
    const found: ForbiddenRequest[] = []
    const add = (key: string, limitKey: string, text: string) => {
      const message = `${key}: pool "${pool.name}" ${text} (${limitKey})`
      found.push({ key, pool: pool.name, limitKey, message })
    }
    const requested = requestedCountOf(service).min
    const { min, max } = addressCountOf(service, pool)
    const held = ips.filter(({ family }) => family === ips[0]?.family).length
    const allowed = Math.max(min, Math.min(held, max))
    if (allowed < requested)
      add(ADDRESS_COUNT, MAX_COUNT, `allows only ${allowed} of ${requested} addresses`)
    if (pool.forbidsEgress && readAnnotation(annotations, EGRESS))
      add(EGRESS, ALLOW_EGRESS, 'forbids it')
    if (pool.forbidsAllNodes && readAnnotation(annotations, ALL_NODES))
      add(ALL_NODES, ALLOW_ALL_NODES, 'forbids it')
    return found
  })
