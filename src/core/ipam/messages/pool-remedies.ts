/** Part of waiting-remedies.ts: what makes a pool available to a Service, and what gives it room. */
import { byName } from '../../compare.ts'
import {
  ADDRESS_POOL,
  OPENELB,
  PREFIX_FROM,
  RESERVED_ADDRESSES,
  readAnnotation,
} from '../../config/annotations.ts'
import type { Pool, Service } from '../../config/model.ts'
import { quote } from '../../event-message.ts'
import type { Family, Ip } from '../../net/ip.ts'
import type { Fix, Remedy } from '../../reasons/advice.ts'
import { checkAutoAssign, listNamedPools } from '../pools/candidate-pools.ts'
import { fixClosedPool, hasAddressOf, listOpenings } from './closed-pools.ts'
import { fixHolder, offerSharing, withAlternative } from './holder-remedies.ts'
import type { ReadonlyLedger } from '../ledger/ledger.ts'
import { claimantOf, findKnownHolder } from '../ledger/sharing-conflicts.ts'
import { namespaceOf, searchSharingOf } from '../ledger/sharing.ts'

export interface WaitingService {
  readonly service: Service
  readonly requestedPool: string | undefined
  /** The addresses that it keeps meanwhile. */
  readonly ips: readonly Ip[]
}

const WHERE_POOLS_ARE =
  'in the namespace of the controller (kubectl get ipaddresspools -A shows misplaced ones); the ConfigMap of MetalLB before 0.13 is not read: kubectl bellwether convert metallb'

/** Each one costs a check, for each of thousands of waiting Services. */
const MAX_HELD_ADDRESSES = 10

/** There is no IPAddressPool. The controller sees neither other namespaces, nor Eips without its option. */
export const fixMissingPools = ({ annotations, openelb }: Service): Fix => ({
  object: 'IPAddressPool',
  remedy:
    !openelb && readAnnotation(annotations, OPENELB) === 'openelb'
      ? 'set BELLWETHER_OPENELB=true for the controller, so that it reads the Eips of OpenELB (docs/openelb.md)'
      : `create an IPAddressPool ${WHERE_POOLS_ARE}`,
})

const ofPool = ({ name }: Pool, remedy: Remedy): Fix => ({
  object: `IPAddressPool/${name}`,
  remedy,
})

/** No pool may serve the Service. Chooses the one that needs the fewest changes, and that of another team last. */
export function fixNoPool(
  ledger: ReadonlyLedger,
  waiting: WaitingService,
  families: readonly Family[],
): Fix | Remedy {
  const { service, requestedPool, ips } = waiting
  if (requestedPool !== undefined && !ledger.pools.byName.has(requestedPool)) {
    const name = quote(requestedPool)
    if (service.openelb) return `create an Eip or an IPAddressPool ${name}, or request another one`
    return `change ${ADDRESS_POOL} of Service ${service.key} to an existing pool, or create IPAddressPool ${name} ${WHERE_POOLS_ARE}`
  }
  const hasRoom = (pool: Pool, family: Family) => {
    const { total, inUse } = ledger.pools.addresses.count(pool.name, family)
    return (
      total > inUse || ips.some((ip) => ip.family === family && ledger.pools.poolOf([ip]) === pool)
    )
  }
  const requested = ledger.pools.byName.get(requestedPool ?? '')
  const options = (
    requested
      ? [requested]
      : listNamedPools(ledger.pools.byName, service, ledger.pools.labelsOf(service))
  )
    .toSorted(byName)
    .map((pool) => {
      const lacking = families.filter((family) => !hasRoom(pool, family))
      const openings = listOpenings(ledger, service, pool, requested !== undefined)
      const request = requested ? [] : requestPool(service, pool)
      const room = lacking.length > 0 ? [addAddresses(ledger, pool, lacking)] : []
      const isOthers = openings.length > 0 && !hasAddressOf(ledger, service, pool)
      // The owner of a Service can change it without an administrator.
      const weight = request.length + 2 * (openings.length + room.length)
      return {
        pool,
        openings,
        request,
        steps: [...openings, ...request, ...room],
        isOthers,
        weight,
      }
    })
  const [best] = options.sort(
    (a, b) => Number(a.isOthers) - Number(b.isOthers) || a.weight - b.weight,
  )
  if (!best && ledger.pools.byName.size > 0) {
    const remedy: Remedy = `create an IPAddressPool for namespace ${service.namespace}, or change spec.serviceAllocation of one to select Service ${service.key}`
    return { object: 'IPAddressPool', remedy }
  }
  if (!best || best.steps.length === 0) return fixMissingPools(service)
  const { pool, openings, request, steps } = best
  if (openings.length > 0) return fixClosedPool(ledger, service, pool, steps, requested && 'pool')
  const remedy = steps.join('; also ') as Remedy
  return request.length > 0 ? remedy : ofPool(pool, remedy)
}

/** Returns the step that a pool needs which gives addresses only on request. */
function requestPool(service: Service, pool: Pool): Remedy[] {
  if (!checkAutoAssign(pool, service)) return []
  const other = pool.eip ? '' : `, or set spec.autoAssign of IPAddressPool ${pool.name} to true`
  return [`annotate Service ${service.key} with ${ADDRESS_POOL}: ${pool.name}${other}`]
}

/** The pool may serve the Service, but has no address of these families for it. */
export function fixShortage(
  ledger: ReadonlyLedger,
  { service, ips }: WaitingService,
  pool: Pool,
  families: readonly Family[],
): Fix {
  const claimant = claimantOf(service)
  const isWanted = (ip: Ip) => families.includes(ip.family) && ledger.pools.poolOf([ip]) === pool
  const add = addAddresses(ledger, pool, families)
  // A deletion in another namespace is not its owner's business, and would change the Warnings of all that wait.
  const ending = [...ledger.terminating.values()].filter(
    (it) => namespaceOf(it.service) === service.namespace,
  )
  // Addresses that it nearly has: of a Service that is being deleted, its own, and those with its key.
  const held = [
    ...ending.flatMap((it) => it.ips),
    ...ips,
    ...ledger.shared.addresses(searchSharingOf(claimant.sharing).key),
  ]
  for (const ip of held.filter(isWanted).slice(0, MAX_HELD_ADDRESSES)) {
    const holder = findKnownHolder(ledger, ip, claimant, 'any')
    const fix = holder && fixHolder(service, ip, holder)
    if (fix) return withAlternative(fix, ofPool(pool, add))
  }
  const counts = families.map((family) => ledger.pools.addresses.count(pool.name, family))
  if (counts.some(({ total }) => total === 0n)) return ofPool(pool, add)
  const sharing = offerSharing(ledger, service, pool, families)
  if (sharing) return withAlternative(sharing, ofPool(pool, add))
  const hasReserved =
    ledger.pools.reserved(pool.name).length > 0 && counts.every(({ total, inUse }) => total > inUse)
  const other = hasReserved
    ? `request an address of its ${RESERVED_ADDRESSES}`
    : // A deleted Service frees nothing at once.
      ledger.pools.retainMs(pool.name) === undefined
      ? 'delete unused Services'
      : 'delete unused Services and shorten its bellwether.io/retain-addresses'
  return ofPool(pool, `${add}, or ${other}`)
}

function addAddresses(ledger: ReadonlyLedger, pool: Pool, families: readonly Family[]): Remedy {
  const { name, prefix } = pool
  const missing = families.filter(
    (family) => ledger.pools.addresses.count(name, family).total === 0n,
  )
  if (missing.includes(6) && prefix && !prefix.network) {
    return `correct ${PREFIX_FROM} of IPAddressPool ${name}, or give all nodes the same global IPv6 prefix on ${prefix.interface}: check the router advertisements, and set net.ipv6.conf.${prefix.interface}.accept_ra to 2`
  }
  const kind = missing.map((family) => `IPv${family} `).join('and ')
  return `add ${kind}addresses to spec.addresses of IPAddressPool ${name}`
}
