/** Checks whether a Service may have an address, by the rules of the pool and of the Services that share it. */
import type { Pool, Service } from '../config/model.ts'
import { formatIp, formatIps } from '../net/ip.ts'
import type { Ip } from '../net/ip.ts'
import { addressCountOf } from './pool-limits.ts'
import { checkAccess, checkDisabled } from './candidate-pools.ts'
import { describeGatewayConflict } from './gateway-ports.ts'
import type { Ledger } from './ledger.ts'
import { isUsable } from './pool-range.ts'
import {
  breaksSharingRules,
  claimantOf,
  describeConflict,
  findTakenPort,
} from './sharing-conflicts.ts'
import type { Claim } from './sharing-conflicts.ts'
import { backendOf, commonPorts, namespaceOf, portsOf } from './sharing.ts'

/**
 * Returns why the Service may not have the address of the pool, or undefined.
 */
export function rejectAddress(
  ledger: Ledger,
  pool: Pool,
  ip: Ip,
  service: Service,
  claim: Claim,
): string | undefined {
  const rejection =
    (claim !== 'current' ? checkDisabled(pool) : undefined) ??
    checkAccess(pool, service, ledger.labelsOf(service))
  if (rejection) return `pool "${pool.name}": ${rejection.reason}`
  // A Service that has such an address keeps it: it may work by chance.
  const unusable = claim !== 'current' ? ledger.special.rejection(ip) : undefined
  if (unusable !== undefined) return unusable
  if (!isUsable(pool, ip)) {
    return `${formatIp(ip)} is excluded by avoidBuggyIPs of pool "${pool.name}"`
  }
  const conflict = describeConflict(ledger, ip, claimantOf(service), claim)
  if (conflict !== undefined) return `${formatIp(ip)} is ${conflict}`
  return describeGatewayConflict(ledger, ip, service)
}

/** Current address that a Service may not keep. */
export interface InvalidAddress {
  readonly ip: Ip
  readonly reason: string
  readonly isInPool: boolean
  /** It reaches the Service all the same: the Service keeps it until it gets another one. */
  readonly works: boolean
  /** The Service must release the address at once: it has taken a port of another namespace or of a gateway, or belongs to another host. */
  readonly isUrgent?: boolean
}

/**
 * Finds the current addresses that the Service may not keep. The others are of different families.
 * `requestedPool`: pool from which the Service requested and got them.
 */
export function findInvalidAddresses(
  ledger: Ledger,
  service: Service,
  ips: readonly Ip[],
  requestedPool?: string,
): readonly InvalidAddress[] {
  const valid: Ip[] = []
  /** The number limits them, too: the Service keeps them while there are no others. */
  const working: Ip[] = []
  const ports = portsOf(service)
  return ips.flatMap((ip): readonly InvalidAddress[] => {
    const text = formatIp(ip)
    const port = findTakenPort(ledger, ip, service.key, ports)
    if (port !== undefined) {
      const reason = `a Service of another namespace uses port ${port} of ${text}`
      return [{ ip, reason, isInPool: true, works: false, isUrgent: true }]
    }
    const taken = describeGatewayConflict(ledger, ip, service) ?? ledger.special.rejection(ip, true)
    if (taken !== undefined) {
      return [{ ip, reason: taken, isInPool: true, works: false, isUrgent: true }]
    }
    if (ledger.isInSeveralPools(ip)) return []
    const pool = ledger.poolOf([ip])
    if (!pool) return [{ ip, reason: `${text} is in no pool`, isInPool: false, works: false }]
    const reason =
      requestedPool !== undefined && pool.name !== requestedPool
        ? `${text} is in pool "${pool.name}", but pool "${requestedPool}" is requested`
        : rejectAddress(ledger, pool, ip, service, 'current')
    if (
      reason !== undefined &&
      breaksSharingRules(ledger, ip, service) &&
      disturbsOthers(ledger, ip, service)
    ) {
      return [{ ip, reason, isInPool: true, works: false }]
    }
    const kept = reason === undefined ? valid : working
    const others = kept.filter(({ family }) => family === ip.family)
    if (others.length >= addressCountOf(service, pool).max) {
      const reason = `${formatIps(others)} is already its IPv${ip.family} address`
      return [{ ip, reason, isInPool: true, works: false }]
    }
    kept.push(ip)
    return reason === undefined ? [] : [{ ip, reason, isInPool: true, works: true }]
  })
}

/**
 * Returns true if the Service could take connections of another one on the address. Within a namespace, another sharing key
 * does no harm, nor does policy Local beside policy Cluster: the node with the local endpoint serves both.
 */
function disturbsOthers(ledger: Ledger, ip: Ip, service: Service): boolean {
  const backend = backendOf(service)
  const ports = portsOf(service)
  return ledger.existingAt(ip).some(
    ({ service: key, sharing }) =>
      key !== service.key &&
      (namespaceOf(key) !== service.namespace ||
        // Not recorded yet.
        sharing.ports.length === 0 ||
        (backend !== '' && sharing.backend !== '' && sharing.backend !== backend) ||
        commonPorts(sharing.ports, ports).length > 0),
  )
}
