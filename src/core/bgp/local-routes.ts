/** Services whose BGP routes depend on the readiness of the pods on each node: those with policy Local. */
import { parseService } from '../config/kubernetes-objects.ts'
import { parseBgp } from '../config/parse/bgp.ts'
import { parseConfig } from '../config/parse/config.ts'
import { addressesOf } from '../election/candidates/service-addresses.ts'
import { isAdvertised } from './service-routes.ts'

/** Takes objects of the API server, and returns a test for a Service object. */
export function findLocalRoutes(
  pools: readonly unknown[],
  bgpAdvertisements: readonly unknown[],
): (service: unknown) => boolean {
  if (bgpAdvertisements.length === 0) return () => false
  const parsed = parseConfig({ pools, l2Advertisements: [] })
  const config = parsed.ok ? parsed.config : parsed.usable
  const { advertisements } = parseBgp({ bgpAdvertisements }, [...config.pools.values()], [])
  return (object) => {
    const service = parseService(object)
    return (
      service?.externalTrafficPolicy === 'Local' &&
      addressesOf(service, config).some((it) => isAdvertised(service, it, advertisements))
    )
  }
}
