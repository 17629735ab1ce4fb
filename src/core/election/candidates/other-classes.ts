/**
 * Services whose addresses another controller assigned, such as that of a gateway. A pool lists their classes in the
 * annotation `bellwether.io/announce-classes`: only such a pool, and only within its serviceAllocation. Otherwise, all who may
 * write a status could take any address of the segment.
 */
import type { Config, Pool, Service } from '../../config/model.ts'
import { checkServiceAllocation } from '../../ipam/candidate-pools.ts'

/** Returns whether a pool lists the class. */
export const announcesClass = ({ pools }: Config, loadBalancerClass: string | undefined): boolean =>
  loadBalancerClass !== undefined &&
  [...pools.values()].some((pool) => pool.announceClasses?.includes(loadBalancerClass))

/** Returns the configuration with only those pools whose addresses are announced for this Service. */
export const withPermittedPools = (config: Config, service: Service): Config => ({
  ...config,
  pools: new Map([...config.pools].filter(([, pool]) => isPermitted(pool, service))),
})

function isPermitted(pool: Pool, service: Service): boolean {
  const { announceClasses = [], serviceAllocation } = pool
  if (!announceClasses.includes(service.loadBalancerClass ?? '')) return false
  const { namespaces = [], namespaceSelectors = [] } = serviceAllocation ?? {}
  // Speakers do not know the labels of namespaces.
  if (namespaceSelectors.length > 0 && !namespaces.includes(service.namespace)) return false
  return checkServiceAllocation(pool, service, {}) === undefined
}
