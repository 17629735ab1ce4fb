/**
 * Part of waiting-remedies.ts: a pool that is closed to a Service. It usually belongs to another team, so the remedy leads away
 * from it, and names the way to open it last.
 */
import { byName } from '../../compare.ts'
import { ADDRESS_POOL } from '../../config/annotations.ts'
import { anySelectorMatches } from '../../config/label-selector.ts'
import type { Pool, Service } from '../../config/model.ts'
import { formatIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import type { Fix, Remedy } from '../../reasons/advice.ts'
import type { ReadonlyLedger } from '../ledger/ledger.ts'
import { checkAccess, checkServiceAllocation, listNamedPools } from '../pools/candidate-pools.ts'

/** Returns the changes that open the pool to the Service, all of which are needed. Empty: it is open. */
export function listOpenings(
  ledger: ReadonlyLedger,
  service: Service,
  pool: Pool,
  isRequested: boolean,
): Remedy[] {
  const { key, namespace, labels } = service
  const { name, eip, serviceAllocation } = pool
  const check = isRequested ? checkAccess : checkServiceAllocation
  const rejection = check(pool, service, ledger.pools.labelsOf(service))
  const steps: Remedy[] = []
  if (eip?.disabled) steps.push(`set spec.disable of the Eip of pool ${name} to false`)
  if (rejection?.cause === 'namespace') {
    steps.push(`add ${namespace} to spec.serviceAllocation.namespaces of IPAddressPool ${name}`)
  }
  if (rejection && !anySelectorMatches(serviceAllocation?.serviceSelectors ?? [], labels)) {
    steps.push(
      `change spec.serviceAllocation.serviceSelectors of IPAddressPool ${name} to select Service ${key}`,
    )
  }
  return steps
}

/** `steps`: give the Service an address of the pool. `request`: an address, the pool, or nothing. */
export function fixClosedPool(
  ledger: ReadonlyLedger,
  service: Service,
  pool: Pool,
  steps: readonly Remedy[],
  request: Ip | 'pool' | undefined,
): Fix {
  const it = `Service ${service.key}`
  const opening = steps.join('; also ')
  // Its clients expect it there, so any other address does harm.
  if (hasAddressOf(ledger, service, pool)) {
    const remedy: Remedy = `correct IPAddressPool ${pool.name} if it excludes ${it} by mistake: ${opening}; otherwise use another pool`
    return { object: `IPAddressPool/${pool.name}`, remedy }
  }
  const last = `only if pool ${pool.name} is meant for this Service, ${opening}`
  const create: Remedy = `create an IPAddressPool for namespace ${service.namespace}`
  if (request === undefined) return { object: 'IPAddressPool', remedy: `${create}; ${last}` }
  const own = findOpenPool(ledger, service)?.name
  const what = request === 'pool' ? ADDRESS_POOL : `the request for ${formatIp(request)}`
  const first: Remedy =
    own === undefined
      ? `remove ${what} from ${it}, and ${create}`
      : request === 'pool'
        ? `change ${what} of ${it} to ${own}`
        : `change ${what} of ${it} to an address of pool ${own}`
  return { object: `Service/${service.key}`, remedy: `${first}; ${last}` }
}

/** Returns a pool that the Service may request. One that selects it comes before one for all. */
function findOpenPool(ledger: ReadonlyLedger, service: Service): Pool | undefined {
  const rank = ({ serviceAllocation, autoAssign }: Pool) =>
    serviceAllocation ? 0 : autoAssign ? 1 : 2
  return listNamedPools(ledger.pools.byName, service, ledger.pools.labelsOf(service))
    .filter((pool) => listOpenings(ledger, service, pool, true).length === 0)
    .toSorted((a, b) => rank(a) - rank(b) || byName(a, b))[0]
}

/** A Service keeps its address when its pool excludes it, until it gets another one (ledger/holds.ts). */
export const hasAddressOf = (ledger: ReadonlyLedger, { ips }: Service, pool: Pool): boolean =>
  ips.some((ip) => ledger.pools.poolOf([ip]) === pool)
