/**
 * Ports of gateways: of Services whose addresses another controller assigned, and that the nodes announce because the pool
 * lists their class (bellwether.io/announce-classes). Of two Services with the same address and port, the nodes serve ours. So
 * ours may use such a port only if it did so first.
 */
import type { Service } from '../../config/model.ts'
import { formatIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { checkServiceAllocation } from '../pools/candidate-pools.ts'
import type { ReadonlyLedger } from './ledger.ts'
import { commonPorts, portsOf, withoutPorts } from './sharing.ts'
import type { Grant } from './sharing.ts'

function gatewaysAt(ledger: ReadonlyLedger, ip: Ip): readonly Service[] {
  return ledger.pools.special.othersAt(ip).filter((other) => {
    const pool = ledger.pools.poolOf([ip])
    if (!pool?.announceClasses?.includes(other.loadBalancerClass ?? '')) return false
    return checkServiceAllocation(pool, other, ledger.pools.labelsOf(other)) === undefined
  })
}

export const gatewayPortsAt = (ledger: ReadonlyLedger, ip: Ip): readonly string[] =>
  gatewaysAt(ledger, ip).flatMap(portsOf).sort()

/** Returns why the Service may not begin to use its ports on the address, or undefined. `before`: its last grant there. */
export function describeGatewayConflict(
  ledger: ReadonlyLedger,
  ip: Ip,
  service: Service,
  before: Grant | undefined,
): string | undefined {
  const gateways = gatewaysAt(ledger, ip)
  if (gateways.length === 0) return undefined
  const added = withoutPorts(portsOf(service), before?.ports ?? [])
  for (const gateway of gateways) {
    const [port] = commonPorts(portsOf(gateway), added)
    if (port === undefined) continue
    const who = ledger.pools.separatesNamespaces(ip) ? 'a Service' : `Service ${gateway.key}`
    return `${who} of class ${gateway.loadBalancerClass} uses port ${port} of ${formatIp(ip)}`
  }
  return undefined
}
