/**
 * Derives the remedy for a Service that waits for an address, from all that keeps it waiting. The Warning and `explain`
 * both take it from the decision, whether the Service is new or still has another address.
 */
import { ADDRESS_POOL, LOAD_BALANCER_IPS, RELEASE_ADDRESSES } from '../../config/annotations.ts'
import type { Pool, Service } from '../../config/model.ts'
import { formatIp } from '../../net/ip.ts'
import type { Family, Ip } from '../../net/ip.ts'
import { joinRemedies } from '../../reasons/advice.ts'
import type { Fix, Remedy } from '../../reasons/advice.ts'
import { fixClosedPool, listOpenings } from './closed-pools.ts'
import { fixHolder, withAlternative } from './holder-remedies.ts'
import type { ReadonlyLedger } from '../ledger/ledger.ts'
import { fixMissingPools, fixNoPool, fixShortage } from './pool-remedies.ts'
import type { WaitingService } from './pool-remedies.ts'
import { claimantOf, findKnownHolder } from '../ledger/sharing-conflicts.ts'

/** Each reason for which the allocator refuses a Service. */
export type Obstacle =
  | { readonly cause: 'invalidRequest' | 'otherFamilies' | 'clusterIPs' | 'twoPools' }
  /** Of a requested address. */
  | {
      readonly cause: 'inNoPool' | 'inSeveralPools' | 'unusable' | 'gatewayPort' | 'held'
      readonly ip: Ip
    }
  | { readonly cause: 'otherPool' | 'closedPool' | 'buggyIp'; readonly ip: Ip; readonly pool: Pool }
  /** `pools`: those that may serve the Service, the preferred one first. */
  | {
      readonly cause: 'noAddress'
      readonly families: readonly Family[]
      readonly pools: readonly Pool[]
    }

export type Obstacles = readonly [Obstacle, ...Obstacle[]]

/** The object is that of the first obstacle. */
export function findFix(
  ledger: ReadonlyLedger,
  waiting: WaitingService,
  [first, ...others]: Obstacles,
): Fix {
  const fix = (obstacle: Obstacle): Fix => {
    const found = fixObstacle(ledger, waiting, obstacle)
    const object = `Service/${waiting.service.key}`
    return typeof found === 'string' ? { object, remedy: found } : found
  }
  const { object, remedy } = fix(first)
  return { object, remedy: joinRemedies([remedy, ...others.map((it) => fix(it).remedy)]) }
}

function fixObstacle(
  ledger: ReadonlyLedger,
  waiting: WaitingService,
  obstacle: Obstacle,
): Fix | Remedy {
  const { service } = waiting
  const it = `Service ${service.key}`
  const ip = 'ip' in obstacle ? formatIp(obstacle.ip) : ''
  const another: Remedy = `request another address than ${ip} for ${it}`
  switch (obstacle.cause) {
    case 'invalidRequest':
      return `correct the requested address of ${it}: ${LOAD_BALANCER_IPS} or spec.loadBalancerIP`
    case 'otherFamilies':
      return `request one address of each family in spec.ipFamilies of ${it}, or change its ipFamilyPolicy`
    case 'clusterIPs':
      return `set spec.ipFamilyPolicy of ${it} to a value that the Service CIDRs of the cluster allow; if the API server refuses that, recreate it`
    case 'twoPools':
      return `request addresses of one pool for ${it}, or wait until all speakers run this release`
    case 'inNoPool':
      if (ledger.pools.byName.size === 0) return fixMissingPools(service)
      return `request an address of an IPAddressPool for ${it}, or add ${ip} to a pool`
    case 'inSeveralPools':
      return {
        object: 'IPAddressPool',
        remedy: `${another}, or remove ${ip} from all IPAddressPools but one`,
      }
    case 'unusable':
      return another
    case 'gatewayPort':
      return `${another}, or give it other ports than the gateway has`
    case 'held':
      return fixHeld(ledger, service, obstacle.ip, another)
    case 'otherPool':
      return `change ${ADDRESS_POOL} of ${it} to ${obstacle.pool.name}, or remove it`
    case 'closedPool': {
      const steps = listOpenings(ledger, service, obstacle.pool, true)
      if (steps.length === 0) return another
      return fixClosedPool(ledger, service, obstacle.pool, steps, obstacle.ip)
    }
    case 'buggyIp':
      return `${another}, or set spec.avoidBuggyIPs of IPAddressPool ${obstacle.pool.name} to false`
    case 'noAddress': {
      const { families, pools } = obstacle
      const hasFamilies = ({ name }: Pool) =>
        families.every((family) => ledger.pools.addresses.count(name, family).total > 0n)
      const pool = pools.find(hasFamilies) ?? pools[0]
      if (!pool) return fixNoPool(ledger, waiting, families)
      return fixShortage(ledger, waiting, pool, families)
    }
  }
}

function fixHeld(ledger: ReadonlyLedger, service: Service, ip: Ip, another: Remedy): Fix | Remedy {
  const holder = findKnownHolder(ledger, ip, claimantOf(service), 'requested')
  if (!holder) return another
  const fix = fixHolder(service, ip, holder)
  const remedy = fix?.needsOtherTeam ? another : 'request another address'
  if (fix) return withAlternative(fix, { object: `Service/${service.key}`, remedy })
  const pool = ledger.pools.poolOf([ip])?.name ?? ''
  if (holder.retainedUntil !== undefined)
    return `${another}, or add ${formatIp(ip)} to the annotation ${RELEASE_ADDRESSES} of IPAddressPool ${pool}`
  // The holder keeps the address also without a request for it. After its deletion, the pool might retain the address.
  return `${another}, or request another one for Service ${holder.service}`
}
