/** Warnings about a Service that do not affect which addresses it gets. `ips`: those that it has now. */
import {
  describeAnnotationProblem,
  findAnnotationProblems,
  findMisplacedLabels,
} from '../../config/annotation-problems.ts'
import type { AnnotationProblem } from '../../config/annotation-problems.ts'
import {
  DEPRECATED_ALLOCATED_FROM_POOL,
  LOAD_BALANCER_IPS,
  findKeyInUse,
  isOfOpenElb,
} from '../../config/annotations.ts'
import type { Labels } from '../../config/label-selector.ts'
import type { Service } from '../../config/model.ts'
import { formatList } from '../../format-list.ts'
import { memoize } from '../../memoize.ts'
import { formatIp, includesIp } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import type { KubeEvent } from '../../reasons/event-remedies.ts'
import type { ReadonlyAllocator } from '../allocator.ts'
import { findForbiddenRequests } from '../pools/pool-limits.ts'
import { claimantOf, describeConflict } from '../ledger/sharing-conflicts.ts'
import type { PlannedAllocation } from '../ledger/sharing-conflicts.ts'

/** `before`: its addresses until this decision. `partners`: the other Services of an exchange. */
export const findWarnings = (
  allocator: ReadonlyAllocator,
  service: Service,
  ips: readonly Ip[],
  before: readonly Ip[],
  partners: readonly PlannedAllocation[] = [],
): readonly KubeEvent[] =>
  [
    ...findUsedAddresses(allocator, service, ips, before),
    ...warnOfExternalIps(allocator, service, ips),
    ...findOpenElbWarnings(allocator, service, ips, partners),
    ...warnOfAnnotations(allocator, service, ips),
    ...findForbiddenRequests(service, allocator.pools.poolsOf(ips) ?? [], ips).map(
      ({ message }) => ({
        reason: 'ForbiddenByPool' as const,
        message,
      }),
    ),
  ].map((warning) => ({ type: 'Warning', ...warning }))

/** Returns the keys with the deprecated prefix that a user set. */
export const findDeprecatedAnnotations = (annotations: Labels): string[] =>
  Object.keys(annotations).filter(
    (key) => key.startsWith('metallb.universe.tf/') && key !== DEPRECATED_ALLOCATED_FROM_POOL,
  )

/** Warns of deprecated annotations only when the addresses change, as MetalLB does. */
export function findDeprecations(
  { annotations }: Service,
  ips: readonly Ip[],
  previous: readonly Ip[],
): readonly KubeEvent[] {
  const keys = findDeprecatedAnnotations(annotations)
  const unchanged = ips.length === previous.length && ips.every((ip) => includesIp(previous, ip))
  if (unchanged || keys.length === 0) return []
  const message = `annotations ${formatList(keys)} are deprecated, use the prefix metallb.io/`
  return [{ type: 'Warning', reason: 'deprecatedAnnotation', message }]
}

type Warning = Omit<KubeEvent, 'type'>

/** Finds new addresses that something else uses. */
const findUsedAddresses = (
  allocator: ReadonlyAllocator,
  { key }: Service,
  ips: readonly Ip[],
  previous: readonly Ip[],
): Warning[] =>
  ips.flatMap((ip) => {
    if (isInPoolOfNodes(allocator, ip)) return []
    const namesOthers = !allocator.pools.separatesNamespaces(ip)
    const message = allocator.pools.special.warning(ip, key, namesOthers)
    const isNew = !includesIp(previous, ip)
    return isNew && message !== undefined ? [{ reason: 'AddressInUse', message }] : []
  })

/** Returns true if the pool of the address has nothing but addresses of nodes. That is on purpose, as on a server with one address. */
export function isInPoolOfNodes({ pools }: ReadonlyAllocator, ip: Ip): boolean {
  const { special, addresses } = pools
  const pool = special.isOfNode(ip) && addresses.poolOf(ip)
  if (!pool) return false
  const { total } = addresses.count(pool.name, ip.family)
  return includesIp(special.lastResorts(pool, ip.family, total), ip)
}

/** Returns the external IPs of the Service that are in a pool, but that no Service or node has: they do not work. */
export const findDeadExternalIps = (
  allocator: ReadonlyAllocator,
  { externalIPs }: Service,
): readonly Ip[] =>
  externalIPs.filter(
    (ip) =>
      allocator.pools.isInPool(ip) &&
      !allocator.ledger.hasExisting(ip) &&
      !allocator.pools.special.isAnswered(ip),
  )

/** MetalLB users often expect that it announces spec.externalIPs. */
function warnOfExternalIps(
  allocator: ReadonlyAllocator,
  service: Service,
  ips: readonly Ip[],
): Warning[] {
  if (service.type !== 'LoadBalancer') return []
  const dead = findDeadExternalIps(allocator, service).filter((ip) => !includesIp(ips, ip))
  if (dead.length === 0) return []
  const message = `no node announces spec.externalIPs ${formatList(dead.map(formatIp))}: request an address with the annotation metallb.io/loadBalancerIPs instead`
  return [{ reason: 'ExternalIPNotAnnounced', message }]
}

function findOpenElbWarnings(
  allocator: ReadonlyAllocator,
  service: Service,
  ips: readonly Ip[],
  plans: readonly PlannedAllocation[],
): readonly Warning[] {
  if (!service.openelb) return []
  const conflicts = ips.flatMap((ip): Warning[] => {
    const problem = describeConflict(
      allocator.ledger,
      ip,
      { ...claimantOf(service), plans },
      'requested',
    )
    const message = `${formatIp(ip)} is ${problem}`
    return problem === undefined ? [] : [{ reason: 'AddressShared', message }]
  })
  return [...service.openelb.warnings, ...conflicts]
}

/** Leaves out wrong requested addresses: they make the allocation fail, which has its own events. */
const checkAnnotations = memoize((annotations: Labels) =>
  findAnnotationProblems('Service', annotations).filter(
    ({ key }) => key !== findKeyInUse(annotations, LOAD_BALANCER_IPS),
  ),
)

export const findServiceAnnotationProblems = (
  allocator: ReadonlyAllocator,
  { annotations, labels }: Service,
  ips: readonly Ip[],
): readonly AnnotationProblem[] => [
  ...checkAnnotations(annotations),
  // The serviceSelectors of a pool may select a label with its name.
  ...findMisplacedLabels('Service', labels, annotations).filter(
    ({ key }) => !allocator.pools.poolsOf(ips)?.some(({ name }) => name === labels[key]),
  ),
]

function warnOfAnnotations(
  allocator: ReadonlyAllocator,
  service: Service,
  ips: readonly Ip[],
): Warning[] {
  if (service.type !== 'LoadBalancer') return []
  return findServiceAnnotationProblems(allocator, service, ips).map((problem) => {
    // Both spellings are released.
    const invalid = isOfOpenElb(problem.key) ? 'InvalidAnnotation' : 'invalidAnnotation'
    return {
      reason: problem.effect === undefined ? 'unknownAnnotation' : invalid,
      message: `${problem.key}: ${describeAnnotationProblem(problem)}`,
    }
  })
}
