/** Queries about the Services of a snapshot. */
import type { Service } from '../../core/config/model.ts'
import { withPermittedPools } from '../../core/election/candidates/other-classes.ts'
import { isInPool } from '../../core/election/candidates/service-addresses.ts'
import { parseIp, sameIp } from '../../core/net/ip.ts'
import type { Snapshot } from './snapshot.ts'

/** Returns true for a LoadBalancer of the class that this installation serves. */
export const isManaged = ({ flags }: Pick<Snapshot, 'flags'>, service: Service): boolean =>
  service.type === 'LoadBalancer' && service.loadBalancerClass === flags.loadBalancerClass

/** Returns true also for a LoadBalancer to which another controller assigned addresses of pools that list its class. */
export const canAnnounce = (
  snapshot: Pick<Snapshot, 'flags' | 'config'>,
  service: Service,
): boolean =>
  isManaged(snapshot, service) ||
  (service.type === 'LoadBalancer' &&
    service.ips.length > 0 &&
    service.ips.every((ip) => isInPool(ip, withPermittedPools(snapshot.config, service))))

/** Type before the name, as kubectl accepts it. */
const TYPE = /^(?:svc|services?)\//

/**
 * Finds Services by address, `namespace/name`, `svc/name` or name. `namespace`: for a name; undefined: all
 * namespaces.
 */
export function findServices(
  { services }: Pick<Snapshot, 'services'>,
  query: string,
  namespace?: string,
): readonly Service[] {
  const ip = parseIp(query)
  if (ip) {
    return services.filter(
      (it) => it.type === 'LoadBalancer' && it.ips.some((other) => sameIp(other, ip)),
    )
  }
  const exact = services.filter(({ key }) => key === query)
  if (exact.length > 0) return exact
  const name = query.replace(TYPE, '')
  return services.filter(
    (it) => it.name === name && (namespace === undefined || it.namespace === namespace),
  )
}

/** Returns the namespace in `namespace/name`. */
export const namespaceIn = (query: string): string | undefined =>
  TYPE.test(query) ? undefined : /^([^/]+)\//.exec(query)?.[1]
