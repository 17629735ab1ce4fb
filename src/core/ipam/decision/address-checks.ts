/** Checks the addresses that a Service has, by the rules of the pools and by the grants of the others there. */
import type { Pool, Service } from '../../config/model.ts'
import { quote } from '../../event-message.ts'
import { formatIp, formatIps } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import { checkAccess } from '../pools/candidate-pools.ts'
import { describeGatewayConflict } from '../ledger/gateway-ports.ts'
import { renewGrant } from '../ledger/grants.ts'
import type { AddressProblem } from '../ledger/holds.ts'
import { holdOf } from '../ledger/ledger.ts'
import type { ReadonlyLedger } from '../ledger/ledger.ts'
import { addressCountOf } from '../pools/pool-limits.ts'
import { isUsable } from '../pools/pool-range.ts'
import type { Grant } from '../ledger/sharing.ts'
import { readGrant } from '../stored/stored-grants.ts'

export interface CheckedAddress {
  readonly ip: Ip
  readonly grant: Grant
  /** Undefined: the Service may keep the address. */
  readonly problem: AddressProblem | undefined
}

/** `requestedPool`: pool from which the Service requested and got the addresses. */
export function checkAddresses(
  ledger: ReadonlyLedger,
  service: Service,
  ips: readonly Ip[],
  requestedPool?: string,
): readonly CheckedAddress[] {
  // Harmless addresses are counted apart: they must not displace allowed ones.
  const counted = { allowed: [] as Ip[], harmless: [] as Ip[] }
  return ips.map((ip): CheckedAddress => {
    const checked = checkAddress(ledger, service, ip, requestedPool)
    const result = checked.problem?.severity ?? 'allowed'
    if (result === 'harmful' || result === 'urgent' || ledger.pools.isInSeveralPools(ip))
      return checked
    const others = counted[result].filter(({ family }) => family === ip.family)
    if (others.length >= addressCountOf(service, ledger.pools.poolOf([ip])).max) {
      const reason = `${formatIps(others)} is already its IPv${ip.family} address`
      return { ...checked, problem: { severity: 'harmful', reason, cause: 'surplus' } }
    }
    counted[result].push(ip)
    return checked
  })
}

function checkAddress(
  ledger: ReadonlyLedger,
  service: Service,
  ip: Ip,
  requestedPool: string | undefined,
): CheckedAddress {
  const before = holdOf(ledger.get(service.key), ip)?.grant ?? readGrant(ledger, service, ip)
  const { grant, problem: conflict } = renewGrant(ledger, ip, service, before)
  const result = (problem: AddressProblem | undefined) => ({ ip, grant, problem })
  if (conflict?.severity === 'urgent') return result(conflict)
  const port = describeGatewayConflict(ledger, ip, service, before)
  if (port !== undefined) return result({ severity: 'urgent', reason: port })
  const host = ledger.pools.special.rejection(ip, true)
  if (host !== undefined) return result({ severity: 'urgent', reason: host, cause: 'host' })
  if (ledger.pools.isInSeveralPools(ip)) return result(undefined)
  const pool = ledger.pools.poolOf([ip])
  if (!pool) {
    const reason = `${formatIp(ip)} is in no pool`
    return result({ severity: 'harmful', reason, cause: 'noPool' })
  }
  const { reason } = checkPoolRules(ledger, service, { ip, pool, requestedPool }) ?? {}
  if (reason === undefined) return result(conflict)
  return result({ severity: 'harmless', ...conflict, reason, cause: 'poolRule' })
}

/** Returns why the Service may neither get nor keep the address of the pool, or undefined. */
export function checkPoolRules(
  ledger: ReadonlyLedger,
  service: Service,
  { ip, pool, requestedPool }: { ip: Ip; pool: Pool; requestedPool: string | undefined },
): { readonly cause: 'otherPool' | 'closedPool' | 'buggyIp'; readonly reason: string } | undefined {
  if (requestedPool !== undefined && pool.name !== requestedPool) {
    const reason = `${formatIp(ip)} is in pool "${pool.name}", but pool ${quote(requestedPool)} is requested`
    return { cause: 'otherPool', reason }
  }
  const rejection = checkAccess(pool, service, ledger.pools.labelsOf(service))
  if (rejection) return { cause: 'closedPool', reason: `pool "${pool.name}": ${rejection.reason}` }
  if (isUsable(pool, ip)) return undefined
  const reason = `${formatIp(ip)} is excluded by avoidBuggyIPs of pool "${pool.name}"`
  return { cause: 'buggyIp', reason }
}
