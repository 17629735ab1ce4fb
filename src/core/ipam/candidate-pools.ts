/** Selects the pools that may serve a Service, in order of preference. */
import { findClose } from '../closest.ts'
import { byName } from '../compare.ts'
import { anySelectorMatches, selectorMatches } from '../config/label-selector.ts'
import type { Labels } from '../config/label-selector.ts'
import type { Pool, Service } from '../config/model.ts'

/** A pool that cannot serve the Service, and why. */
export interface SkippedPool {
  readonly pool: string
  readonly cause: 'unknown' | 'autoAssign' | 'namespace' | 'service' | 'noAddress'
  /** Text for users. */
  readonly reason: string
}

type Rejection = Omit<SkippedPool, 'pool'>

export interface CandidatePools {
  /**
   * Pools with serviceAllocation by priority, then the others; ties by name. A Service of OpenELB has three groups in
   * this order: the Eips for its namespace and the default Eip, the other Eips of its protocol, and the pools without an Eip.
   */
  readonly pools: readonly Pool[]
  readonly skipped: SkippedPool[]
}

/** `requestedPool`: from the annotation of the Service. */
export function candidatePools(
  all: ReadonlyMap<string, Pool>,
  service: Service,
  requestedPool: string | undefined,
  namespaceLabels: Labels,
): CandidatePools {
  if (requestedPool !== undefined) {
    const pool = all.get(requestedPool)
    const rejection = pool
      ? (checkDisabled(pool) ?? checkAccess(pool, service, namespaceLabels))
      : unknownPool(all, requestedPool)
    if (rejection) return { pools: [], skipped: [{ pool: requestedPool, ...rejection }] }
    return { pools: pool ? [pool] : [], skipped: [] }
  }
  const skipped: SkippedPool[] = []
  const pools: Pool[] = []
  const ofProtocol: Pool[] = []
  const withoutEip: Pool[] = []
  for (const pool of all.values()) {
    const rejection =
      checkDisabled(pool) ??
      checkAutoAssign(pool, service) ??
      checkServiceAllocation(pool, service, namespaceLabels)
    if (rejection) skipped.push({ pool: pool.name, ...rejection })
    else if (service.openelb && !pool.eip) withoutEip.push(pool)
    else if (pool.autoAssign) pools.push(pool)
    else ofProtocol.push(pool)
  }
  return { pools: [pools, ofProtocol, withoutEip].flatMap((it) => it.sort(byPriority)), skipped }
}

export function checkAutoAssign(
  { autoAssign, eip }: Pool,
  { openelb }: Service,
): Rejection | undefined {
  if (autoAssign || (eip && eip.protocol === openelb?.protocol)) return undefined
  const reason = eip ? 'only for Services that name this Eip' : 'autoAssign is false'
  return { cause: 'autoAssign', reason }
}

/** Returns why the pool gives no new address at all, or undefined. */
export const checkDisabled = ({ eip }: Pool): Rejection | undefined =>
  eip?.disabled ? { cause: 'autoAssign', reason: 'the Eip is disabled' } : undefined

/**
 * Returns why the Service may not have an address of the pool even if it requests it, or undefined. For a Service
 * of OpenELB, the namespaces of an Eip are a default and no boundary.
 */
export const checkAccess = (
  pool: Pool,
  service: Service,
  namespaceLabels: Labels,
): Rejection | undefined =>
  pool.eip && service.openelb ? undefined : checkServiceAllocation(pool, service, namespaceLabels)

/** Returns why spec.serviceAllocation of the pool excludes the Service, or undefined. */
export function checkServiceAllocation(
  { serviceAllocation }: Pool,
  service: Pick<Service, 'namespace' | 'labels'>,
  namespaceLabels: Labels,
): Rejection | undefined {
  if (!serviceAllocation) return undefined
  const { namespaces, namespaceSelectors, serviceSelectors } = serviceAllocation
  const selectsNamespaces = namespaces.length > 0 || namespaceSelectors.length > 0
  if (
    selectsNamespaces &&
    !namespaces.includes(service.namespace) &&
    !namespaceSelectors.some((selector) => selectorMatches(selector, namespaceLabels))
  ) {
    return { cause: 'namespace', reason: `namespace "${service.namespace}" is not selected` }
  }
  if (!anySelectorMatches(serviceSelectors, service.labels)) {
    return { cause: 'service', reason: 'the service is not selected' }
  }
  return undefined
}

/** Names only a similar pool: with a list of all, each new pool would cause another event. */
function unknownPool(pools: ReadonlyMap<string, Pool>, requested: string): Rejection {
  const similar = findClose(requested, [...pools.keys()])
  const hint = similar === undefined ? '' : `, but "${similar}" does`
  return { cause: 'unknown', reason: `does not exist${hint}` }
}

/** Lowest priority number first, then 0, then pools without serviceAllocation. */
function byPriority(a: Pool, b: Pool): number {
  const rank = (pool: Pool) =>
    pool.serviceAllocation ? pool.serviceAllocation.priority || Number.MAX_SAFE_INTEGER : Infinity
  const [first, second] = [rank(a), rank(b)]
  if (first !== second) return first < second ? -1 : 1
  return byName(a, b)
}
