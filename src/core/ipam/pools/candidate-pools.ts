/** Selects the pools that may serve a Service, in order of preference. */
import { findClose } from '../../closest.ts'
import { byName } from '../../compare.ts'
import { anySelectorMatches, selectorMatches } from '../../config/label-selector.ts'
import { indexBySelectors } from '../../config/label-index.ts'
import type { Labels } from '../../config/label-selector.ts'
import type { Pool, Service } from '../../config/model.ts'
import { memoize } from '../../memoize.ts'

/** Among more pools, messages name only those that the Service may use: the others belong to other tenants. */
export const MAX_NAMED_POOLS = 32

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
      : unknownPool(listNamedPools(all, service, namespaceLabels), requestedPool)
    if (rejection) return { pools: [], skipped: [{ pool: requestedPool, ...rejection }] }
    return { pools: pool ? [pool] : [], skipped: [] }
  }
  const check = (pool: Pool) =>
    checkDisabled(pool) ??
    checkAutoAssign(pool, service) ??
    checkServiceAllocation(pool, service, namespaceLabels)
  const skipped = listNamedPools(all, service, namespaceLabels).flatMap((pool) => {
    const rejection = check(pool)
    return rejection ? { pool: pool.name, ...rejection } : []
  })
  const rankOf = ({ eip, autoAssign }: Pool) => (service.openelb && !eip ? 2 : autoAssign ? 0 : 1)
  const pools = assignablePools(all)(service, namespaceLabels)
    .filter((pool) => !check(pool))
    .sort((a, b) => rankOf(a) - rankOf(b) || byPriority(a, b))
  return { pools, skipped }
}

/** Returns the pools that a message about the Service may name, in order of name. */
export function listNamedPools(
  all: ReadonlyMap<string, Pool>,
  service: Service,
  namespaceLabels: Labels,
): readonly Pool[] {
  if (all.size <= MAX_NAMED_POOLS) return [...all.values()]
  return allPools(all)(service, namespaceLabels)
    .values()
    .filter((pool) => !checkServiceAllocation(pool, service, namespaceLabels))
    .take(MAX_NAMED_POOLS)
    .toArray()
}

/** Returns a function that narrows the pools to those whose spec.serviceAllocation may select a Service, in order of name. */
function indexPools(
  pools: readonly Pool[],
): (service: Service, namespaceLabels: Labels) => readonly Pool[] {
  const byNamespace = new Map<string, Pool[]>()
  const [selectingNamespaces, selectingServices, open] = [[], [], []] as [Pool[], Pool[], Pool[]]
  for (const pool of pools) {
    const { namespaces = [], namespaceSelectors, serviceSelectors } = pool.serviceAllocation ?? {}
    for (const it of namespaces) if (!byNamespace.get(it)?.push(pool)) byNamespace.set(it, [pool])
    if (namespaceSelectors?.length) selectingNamespaces.push(pool)
    else if (namespaces.length === 0)
      (serviceSelectors?.length ? selectingServices : open).push(pool)
  }
  const byNamespaceLabels = indexBySelectors(
    selectingNamespaces,
    (it) => it.serviceAllocation?.namespaceSelectors ?? [],
  )
  const byServiceLabels = indexBySelectors(
    selectingServices,
    (it) => it.serviceAllocation?.serviceSelectors ?? [],
  )
  return ({ namespace, labels }, namespaceLabels) => {
    if (open.length === pools.length) return open
    const selecting = [...byNamespaceLabels(namespaceLabels), ...byServiceLabels(labels)]
    return [...open, ...new Set([...(byNamespace.get(namespace) ?? []), ...selecting])].sort(byName)
  }
}

const allPools = memoize((all: ReadonlyMap<string, Pool>) => indexPools([...all.values()]))
/** Of the pools that give addresses without a request. */
const assignablePools = memoize((all: ReadonlyMap<string, Pool>) => {
  const pools = [...all.values()].filter(({ autoAssign, eip }) => autoAssign || eip)
  return pools.length === all.size ? allPools(all) : indexPools(pools)
})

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
function unknownPool(pools: readonly Pool[], requested: string): Rejection {
  const similar = findClose(
    requested,
    pools.map(({ name }) => name),
  )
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
