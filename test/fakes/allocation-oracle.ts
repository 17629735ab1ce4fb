/**
 * Naive allocator for tests: checks every address of every pool against every holder. Implements the rules
 * independently of the real allocator.
 */
import type { Pool, Service } from '../../src/core/config/model.ts'
import type { LabelSelector, Labels } from '../../src/core/config/label-selector.ts'
import type { Grant } from '../../src/core/ipam/ledger/sharing.ts'
import { memoize } from '../../src/core/memoize.ts'
import { formatIp } from '../../src/core/net/ip.ts'
import type { Family } from '../../src/core/net/ip.ts'

export interface AllocationState {
  readonly pools: readonly Pool[]
  /** Assigned only on request. */
  readonly reserved: ReadonlySet<string>
  /** Assigned on request, or when no other address is available: nodes last. */
  readonly externalIps: ReadonlySet<string>
  readonly nodes: ReadonlySet<string>
  /** Addresses of nodes and of other load balancers. */
  readonly answered: ReadonlySet<string>
  /** Names of the pools in which only Services of the same namespace may share an address. */
  readonly separated: readonly string[]
  /** All other Services. */
  readonly holders: readonly Service[]
  /** Returns what the holder had first on this address. */
  readonly grantOf: (holder: string, ip: string) => Grant | undefined
  /** Deleted Services whose addresses are retained. */
  readonly deleted: readonly Service[]
  readonly namespaceLabels: Labels
  /** Former addresses of any Service, that which has been free for the longest time first. */
  readonly remembered: readonly string[]
}

const familyOf = (ip: string): Family => (ip.includes(':') ? 6 : 4)

const addressesOf = memoize((pool: Pool): readonly string[] => {
  const texts: string[] = []
  for (const { family, first, last } of pool.ranges) {
    for (let value = first; value <= last; value++) texts.push(formatIp({ family, value }))
  }
  return texts.filter((text) => !(pool.avoidBuggyIPs && /\.(0|255)$/.test(text)))
})

const annotationOf = (service: Service, name: string): string =>
  service.annotations[`metallb.io/${name}`] ??
  service.annotations[`metallb.universe.tf/${name}`] ??
  ''

/** Supports only `matchLabels`: the tests use nothing else. */
const matches = (selectors: readonly LabelSelector[], labels: Labels): boolean =>
  selectors.some(({ matchLabels = {} }) =>
    Object.entries(matchLabels).every(([key, value]) => labels[key] === value),
  )

function allows({ serviceAllocation: rules }: Pool, service: Service, labels: Labels): boolean {
  if (!rules) return true
  const selectsNamespaces = rules.namespaces.length + rules.namespaceSelectors.length > 0
  const byNamespace =
    rules.namespaces.includes(service.namespace) || matches(rules.namespaceSelectors, labels)
  if (selectsNamespaces && !byNamespace) return false
  return rules.serviceSelectors.length === 0 || matches(rules.serviceSelectors, service.labels)
}

export function mayShare(a: Service, b: Service): boolean {
  const key = annotationOf(a, 'allow-shared-ip')
  return key !== '' && key === annotationOf(b, 'allow-shared-ip') && fitTogether(a, b)
}

/** Returns true if the Service does no harm on the address of the holder, although they may not share it. */
export const mayStay = (service: Service, holder: Service): boolean =>
  service.namespace === holder.namespace &&
  ([service, holder].some((it) => it.externalTrafficPolicy === 'Cluster') ||
    haveSameBackends(service, holder)) &&
  haveOtherPorts(service, holder)

const fitTogether = (a: Service, b: Service): boolean =>
  haveSameBackends(a, b) && haveOtherPorts(a, b)

function haveSameBackends(a: Service, b: Service): boolean {
  const backends = ({ externalTrafficPolicy, selector }: Service) =>
    externalTrafficPolicy === 'Local' ? JSON.stringify(Object.entries(selector).sort()) : ''
  return backends(a) === backends(b)
}

const haveOtherPorts = (a: Service, b: Service): boolean =>
  a.ports.every(
    ({ protocol, port }) => !b.ports.some((it) => it.protocol === protocol && it.port === port),
  )

/** Services that share an address already may do so in spite of these rules. `isSeparated`: option of the pool. */
export function mayBeginToShare(a: Service, b: Service, isSeparated: boolean): boolean {
  if (!mayShare(a, b)) return false
  return a.namespace === b.namespace || (!isSeparated && a.externalTrafficPolicy !== 'Local')
}

/**
 * Returns the addresses that the Service must get. `retained`: since a Service of this name was deleted; `own`: those that
 * it returns to; `former`: those that it only prefers in the pool that a new Service would get, the most recent first.
 */
export function expectedIps(
  state: AllocationState,
  service: Service,
  retained: readonly string[],
  { own, former }: Readonly<Record<'own' | 'former', readonly string[]>>,
): readonly string[] {
  const { pools, holders, deleted, separated, reserved, externalIps, nodes, namespaceLabels } =
    state
  const clusterFamilies = new Set(service.clusterIPs.map(({ family }) => family))
  const families = ([4, 6] as const).filter((family) => clusterFamilies.has(family))
  if (service.ipFamilies[0] === 6) families.reverse()
  const { ipFamilyPolicy: policy } = service
  if (service.type !== 'LoadBalancer' || families.length === 0) return []
  if (policy === 'RequireDualStack' && families.length < 2) return []

  const poolWith = (ips: readonly string[]) =>
    pools.find((pool) => ips.every((ip) => addressesOf(pool).includes(ip)))
  const isFree = (ip: string, others = [...holders, ...deleted]) => {
    const isSeparated = separated.includes(poolWith([ip])?.name ?? '')
    return others.every(
      (it) => !it.ingress.includes(ip) || mayBeginToShare(it, service, isSeparated),
    )
  }
  /** A request replaces a deleted Service of the namespace. */
  const canRequest = (ip: string) =>
    isFree(ip, [...holders, ...deleted.filter((it) => it.namespace !== service.namespace)])
  /** Returns the holder without the ports that it has taken from others. */
  const asGranted = (it: Service, ip: string): Service => ({
    ...it,
    ports: it.ports.filter(({ port }) => state.grantOf(it.key, ip)?.ports.includes(`TCP/${port}`)),
  })
  const mustLeave = (it: Service, ip: string) =>
    !state.grantOf(it.key, ip)?.hasKey && haveOtherPorts(it, service)
  const conflictsAt = (ip: string) =>
    holders
      .filter((it) => it.ingress.includes(ip))
      .map((it) => asGranted(it, ip))
      .filter((it) => !mayShare(it, service))
  const mayKeep = (ip: string) => conflictsAt(ip).every((it) => mustLeave(it, ip))
  const allowed = (ips: readonly string[], mayHave = (ip: string) => isFree(ip)) =>
    ips.every((ip) => {
      const pool = poolWith([ip])
      return pool !== undefined && allows(pool, service, namespaceLabels) && mayHave(ip)
    })
  const isShared = (ip: string) => [...holders, ...deleted].some((it) => it.ingress.includes(ip))
  const freeIn = (pool: Pool, family: Family) =>
    addressesOf(pool).filter((ip) => familyOf(ip) === family && isFree(ip) && !reserved.has(ip))
  const isAnycast = (ip: string) => /^fd00(:\d)?::$/.test(ip)
  const isOrdinary = (ip: string) => !nodes.has(ip) && !externalIps.has(ip) && !isAnycast(ip)
  const lowest = (pool: Pool, family: Family, allowsUsed = false) => {
    const free = freeIn(pool, family)
    const ordinary = free.filter(isOrdinary)
    const preferred =
      ordinary.find(isShared) ??
      ordinary.find((ip) => !state.remembered.includes(ip)) ??
      state.remembered.find((ip) => ordinary.includes(ip)) ??
      ordinary[0]
    const isAsGood = (ip: string) =>
      ordinary.includes(ip) && (isShared(ip) || !ordinary.some(isShared))
    if (preferred !== undefined || !allowsUsed) return former.find(isAsGood) ?? preferred
    const externalIp = free.find((ip) => externalIps.has(ip) && !nodes.has(ip))
    const all = addressesOf(pool).filter((ip) => familyOf(ip) === family)
    return externalIp ?? (all.every((ip) => nodes.has(ip)) ? free[0] : undefined)
  }

  const annotated = annotationOf(service, 'loadBalancerIPs')
  const listed = (annotated || (service.loadBalancerIP ?? '')).split(',').filter((ip) => ip !== '')
  const possible = listed.filter((ip) => clusterFamilies.has(familyOf(ip)))
  const requested = policy === 'PreferDualStack' && possible.length > 0 ? possible : listed
  const requestedFamilies = new Set(requested.map(familyOf))
  const isEnough =
    requestedFamilies.size === families.length ||
    (requestedFamilies.size === 1 && policy === 'PreferDualStack')
  const isInvalidRequest =
    (annotated !== '' && service.loadBalancerIP !== undefined) ||
    new Set(listed.map(familyOf)).size < listed.length ||
    (requested.length > 0 &&
      (!isEnough || !requestedFamilies.isSubsetOf(new Set<Family>(families))))
  const requestedPool = annotationOf(service, 'address-pool')

  const hasFamily = (ip: string) => families.includes(familyOf(ip))
  const working = service.ingress.filter(
    (ip) =>
      hasFamily(ip) &&
      pools.some((pool) => addressesOf({ ...pool, avoidBuggyIPs: false }).includes(ip)) &&
      (mayKeep(ip) || conflictsAt(ip).every((it) => mayStay(service, it))),
  )
  /** The first family of the status stays first. */
  const isReversed = service.ingress.slice(0, 1).some((ip) => familyOf(ip) === families[1])
  const order = isReversed ? families.toReversed() : families
  /** Adds the current addresses of families for which there is no other one. */
  const orWorking = (found: readonly string[]) => {
    if (found.length === families.length) return found
    const all = order.flatMap((family) => {
      const isOfFamily = (ip: string) => familyOf(ip) === family
      return found.find(isOfFamily) ?? working.find(isOfFamily) ?? []
    })
    const isOnePool = pools.some((pool) =>
      all.every((ip) => addressesOf({ ...pool, avoidBuggyIPs: false }).includes(ip)),
    )
    // A Service that requests a pool gets no address of another one beside those of this pool.
    return found.length === 0 || isOnePool || requestedPool === '' ? all : found
  }
  /** A new Service gets all that it requires or nothing, also if an address was retained for it. */
  const orExisting = (found: readonly string[]) =>
    orWorking(found.filter((ip) => service.ingress.includes(ip)))
  let ips = service.ingress.filter((ip) => hasFamily(ip) && allowed([ip], mayKeep))
  if (service.ingress.length === 0) ips = retained.filter((ip) => hasFamily(ip) && allowed([ip]))
  if (isInvalidRequest) return orWorking(ips)
  const isRequestedPool = (ip: string) =>
    requestedPool === '' || poolWith([ip])?.name === requestedPool
  ips = ips.filter(isRequestedPool)
  if (requested.length > 0) {
    if (requested.every((ip) => ips.includes(ip))) return orWorking(ips)
    ips = ips.filter((ip) => requested.includes(ip))
    if (requested.every(isRequestedPool) && allowed(requested, canRequest))
      return orWorking(requested)
    const current = orExisting(ips)
    if (current.length > 0 || policy !== 'PreferDualStack') return current
    return requested.filter((ip) => isRequestedPool(ip) && allowed([ip], canRequest)).slice(0, 1)
  }

  const isOfKey = (pool: Pool, wanted: readonly Family[]) =>
    wanted.some((family) => freeIn(pool, family).some((ip) => isOrdinary(ip) && isShared(ip)))
  const rank = (pool: Pool, wanted: readonly Family[]) => {
    const { serviceAllocation: rules } = pool
    return (rules ? rules.priority || 1e9 : 2e9) - (isOfKey(pool, wanted) ? 1e10 : 0)
  }
  /** Pools from which the Service may get addresses of these families, best first. */
  const usableFor = (wanted: readonly Family[]) =>
    pools
      .filter((pool) => (requestedPool === '' ? pool.autoAssign : pool.name === requestedPool))
      .filter((pool) => allows(pool, service, namespaceLabels))
      .sort((a, b) => rank(a, wanted) - rank(b, wanted) || (a.name < b.name ? -1 : 1))
  const usable = usableFor(families)
  const firstIn = (list: readonly Pool[], family: Family, allowsUsed: boolean) =>
    list.flatMap((pool) => lowest(pool, family, allowsUsed) ?? [])[0]
  /** One pool for both families is better than two. */
  const choose = (wanted: readonly Family[], allowsUsed: boolean) => {
    for (const pool of usable) {
      const found = wanted.map((family) => lowest(pool, family, allowsUsed))
      if (found.every((ip) => ip !== undefined)) return found
    }
    const apart = wanted.flatMap((family) => firstIn(usable, family, allowsUsed) ?? [])
    return apart.length === wanted.length && requestedPool === '' ? apart : []
  }
  const isOfNodes = (ip: string) =>
    pools.some((pool) => {
      const all = addressesOf(pool).filter((it) => familyOf(it) === familyOf(ip))
      return all.includes(ip) && all.every((it) => nodes.has(it))
    })
  const again = own.filter(
    (ip) =>
      hasFamily(ip) &&
      allowed([ip]) &&
      isRequestedPool(ip) &&
      (!state.answered.has(ip) || isOfNodes(ip)),
  )
  const findSecond = (first: readonly string[], family: Family) => {
    const pool = poolWith(first)
    const others = requestedPool === '' ? usableFor([family]) : []
    return (
      again.find((ip) => familyOf(ip) === family) ??
      (pool && lowest(pool, family, true)) ??
      firstIn(others, family, false) ??
      firstIn(others, family, true)
    )
  }
  const [withFormer] = again.flatMap((ip) => {
    const found = families.map((it) => (it === familyOf(ip) ? ip : findSecond([ip], it)))
    const all = found.filter((it) => it !== undefined)
    return all.length === families.length || policy === 'PreferDualStack' ? [all] : []
  })
  if (ips.length === 0) ips = withFormer ?? []
  if (ips.length === 0) {
    const attempts =
      policy === 'PreferDualStack' && families.length === 2
        ? [families, ...families.map((family) => [family])]
        : [families]
    const results = [false, true].flatMap((allowsUsed) =>
      attempts.map((wanted) => choose(wanted, allowsUsed)),
    )
    ips = results.find((found) => found.length > 0) ?? []
    if (ips.length === 0) return orWorking([])
  }
  const missing = families.find((family) => !ips.some((ip) => familyOf(ip) === family))
  if (missing === undefined) return ips
  const second = findSecond(ips, missing)
  if (second !== undefined) return missing === order[0] ? [second, ...ips] : [...ips, second]
  if (policy === 'PreferDualStack') return orWorking(ips)
  const both = [false, true].map((allowsUsed) => choose(families, allowsUsed))
  // It needs both addresses: the pair that it has is better than one of the requested pool.
  return withFormer ?? both.find((found) => found.length > 0) ?? orWorking([])
}
