/** Services that a change of `--lb-class` has left behind. Their status keeps an address that no node announces. */
import { ALLOCATED_FROM_POOL, readAnnotationText } from '../../config/annotations.ts'
import type { Pool, Service } from '../../config/model.ts'
import { poolsAt } from '../../config/pool-index.ts'

/**
 * `served`: the class of `--lb-class`. MetalLB and other installations of Bellwether write the same annotation, so only an address
 * in our own pools counts.
 */
export function isLeftBehind(
  service: Service,
  served: string | undefined,
  pools: ReadonlyMap<string, Pool>,
): boolean {
  const { type, loadBalancerClass, annotations, storedGrants, ips } = service
  if (type !== 'LoadBalancer' || loadBalancerClass === served) return false
  if (!storedGrants && !readAnnotationText(annotations, ALLOCATED_FROM_POOL)) return false
  return ips
    .flatMap((ip) => poolsAt(pools, ip))
    .some(({ announceClasses }) => !announceClasses?.includes(loadBalancerClass ?? ''))
}
