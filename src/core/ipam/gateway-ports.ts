/**
 * Ports of gateways: of Services whose addresses another controller assigned, and that the nodes announce because the pool
 * lists their class (bellwether.io/announce-classes). Of two Services with the same address and port, the nodes serve ours. So
 * ours may use such a port only if it did so first.
 */
import type { Service } from '../config/model.ts'
import { formatIp, includesIp } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import { checkServiceAllocation } from './candidate-pools.ts'
import type { Ledger } from './ledger.ts'
import { commonPorts, portsOf } from './sharing.ts'

function gatewaysAt(ledger: Ledger, ip: Ip): readonly Service[] {
  return ledger.special.othersAt(ip).filter((other) => {
    const pool = ledger.poolOf([ip])
    if (!pool?.announceClasses?.includes(other.loadBalancerClass ?? '')) return false
    return checkServiceAllocation(pool, other, ledger.labelsOf(other)) === undefined
  })
}

/** Returns why the Service may not begin to use its ports on the address, or undefined. */
export function describeGatewayConflict(
  ledger: Ledger,
  ip: Ip,
  service: Service,
): string | undefined {
  const gateways = gatewaysAt(ledger, ip)
  if (gateways.length === 0) return undefined
  const allocation = ledger.get(service.key)
  const recorded =
    allocation && includesIp(allocation.ips, ip) ? allocation.sharing.ports : undefined
  // It had the address before the pool listed a class.
  if (recorded?.length === 0) return undefined
  const added = [...new Set(portsOf(service)).difference(new Set(recorded))]
  for (const gateway of gateways) {
    const [port] = commonPorts(portsOf(gateway), added)
    if (port === undefined) continue
    const who = ledger.separatesNamespaces(ip) ? 'a Service' : `Service ${gateway.key}`
    return `${who} of class ${gateway.loadBalancerClass} uses port ${port} of ${formatIp(ip)}`
  }
  return undefined
}
