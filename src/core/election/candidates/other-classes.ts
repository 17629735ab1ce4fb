/**
 * Services whose addresses another controller assigned, such as that of a gateway. A pool lists their classes in the
 * annotation `bellwether.io/announce-classes`: only such a pool, and only within its serviceAllocation. Otherwise, all who may
 * write a status could take any address of the segment.
 */
import { byName } from '../../compare.ts'
import { ALLOCATED_FROM_POOL } from '../../config/annotations.ts'
import type { Config, Pool, Service } from '../../config/model.ts'
import { poolsAt } from '../../config/pool-index.ts'
import { checkServiceAllocation } from '../../ipam/pools/candidate-pools.ts'
import { memoize } from '../../memoize.ts'

/** Returns whether a pool lists the class. */
export const announcesClass = ({ pools }: Config, loadBalancerClass: string | undefined): boolean =>
  loadBalancerClass !== undefined && classesOf(pools).has(loadBalancerClass)

const classesOf = memoize(
  (pools: Config['pools']) =>
    new Set([...pools.values()].flatMap((it) => it.announceClasses ?? [])),
)

/** Returns the configuration with only those pools of the Service whose addresses are announced for it. */
export function withPermittedPools(config: Config, service: Service): Config {
  const recorded = config.pools.get(service.annotations[ALLOCATED_FROM_POOL] ?? '') ?? []
  const pools = service.ips.flatMap((ip) => poolsAt(config.pools, ip)).concat(recorded)
  const permitted = pools.filter((pool) => isPermitted(pool, service)).sort(byName)
  return { ...config, pools: new Map(permitted.map((pool) => [pool.name, pool])) }
}

function isPermitted(pool: Pool, service: Service): boolean {
  const { announceClasses = [], serviceAllocation } = pool
  if (!announceClasses.includes(service.loadBalancerClass ?? '')) return false
  const { namespaces = [], namespaceSelectors = [] } = serviceAllocation ?? {}
  // Speakers do not know the labels of namespaces.
  if (namespaceSelectors.length > 0 && !namespaces.includes(service.namespace)) return false
  return checkServiceAllocation(pool, service, {}) === undefined
}
