/**
 * Predicts the addresses of Services after a move from OpenELB, when only the rules of `metallb.io` apply. The
 * allocator of the controller decides, so that the prediction cannot differ from it.
 */
import {
  ADDRESS_POOL,
  ALLOW_SHARED_IP,
  LOAD_BALANCER_IPS,
  EIP_ADDRESS,
  EIP_NAME,
  NODE_PROXY,
  OPENELB,
  readAnnotation,
  readAnnotationText,
} from '../../../core/config/annotations.ts'
import type { AnnotationKey } from '../../../core/config/annotations.ts'
import type { Labels } from '../../../core/config/label-selector.ts'
import type { Service } from '../../../core/config/model.ts'
import { quote as quoteText } from '../../../core/event-message.ts'
import { checkAddresses } from '../../../core/ipam/decision/address-checks.ts'
import type { Allocator } from '../../../core/ipam/allocator.ts'
import type { ConvergeResult } from '../../../core/ipam/decision/converge.ts'
import { formatIp, includesIp, parseIp } from '../../../core/net/ip.ts'
import { rebuildAllocator, simulateAllAllocations } from '../../../report/snapshot/allocator.ts'
import { isManaged } from '../../../report/snapshot/services.ts'
import type { Snapshot } from '../../../report/snapshot/snapshot.ts'
import { quote } from '../../../report/text/shell.ts'

export interface AffectedService {
  /** `namespace/name`. */
  readonly service: string
  /** Current addresses. */
  readonly addresses: readonly string[]
  /**
   * - shares: it shares its address with others, which needs a sharing key before the move.
   * - loses: it loses its address.
   * - gains: it has no address, and gets one.
   * - requests: an annotation of OpenELB requests its pool or address, which has no effect after the move.
   */
  readonly change: 'shares' | 'loses' | 'gains' | 'requests'
  readonly reason: string
  /** Command that prevents the change. */
  readonly command?: string
}

/** `snapshot`: the Services as they are now, and the pools after the move. */
export function findAffectedServices(snapshot: Snapshot): readonly AffectedService[] {
  const sharingKeys = findMissingSharingKeys(snapshot)
  const withKeys = snapshot.services.map((service) => {
    const key = sharingKeys.get(service.key)
    if (key === undefined) return service
    return { ...service, annotations: { ...service.annotations, [ALLOW_SHARED_IP]: key } }
  })
  const after = { ...snapshot, services: withKeys }
  const allocator = rebuildAllocator(after)
  const results = simulateAllAllocations(rebuildAllocator(after), after)
  return snapshot.services.flatMap((service, index): AffectedService[] => {
    const key = sharingKeys.get(service.key)
    const change = isManaged(snapshot, service)
      ? describeChange(allocator, withKeys[index] ?? service, results.get(service.key))
      : describeClass(service, allocator)
    return [
      ...(key === undefined ? [] : [describeSharing(service, key)]),
      ...(change ? [change] : describeRequests(service, allocator)),
    ].map((it) => ({ service: service.key, addresses: service.ingress, ...it }))
  })
}

type Effect = Omit<AffectedService, 'service' | 'addresses'>

/** OpenELB ignores classes. */
function describeClass(service: Service, allocator: Allocator): Effect | undefined {
  const { type, loadBalancerClass = '' } = service
  if (type !== 'LoadBalancer' || !isServedByOpenElb(service)) return undefined
  if (!service.ips.some((ip) => allocator.pools.isInPool(ip))) return undefined
  const reason = `Bellwether does not serve loadBalancerClass "${loadBalancerClass}", which OpenELB ignores: create the Service again with the class of --lb-class, or without one`
  return { change: 'loses', reason }
}

/**
 * Returns undefined if the Service keeps what it has. `allocator`: before the first decision. `result`: undefined if
 * the controller leaves the Service alone.
 */
function describeChange(
  allocator: Allocator,
  service: Service,
  result: ConvergeResult | undefined,
): Effect | undefined {
  if (isServedByOpenElb(service) && readRequest(service.annotations, NODE_PROXY)) {
    const reason = 'pods of OpenELB forward its traffic from the addresses of nodes'
    return { change: 'loses', reason }
  }
  const ips = service.ips
  if (!result) return undefined
  if (ips.some((ip) => !result.ips.includes(formatIp(ip)))) {
    const invalid = checkAddresses(allocator.ledger, service, ips).flatMap((it) => it.problem ?? [])
    return invalid.length > 0
      ? { change: 'loses', reason: invalid.map(({ reason }) => reason).join('; ') }
      : describeOtherRequest(service)
  }
  if (ips.length > 0 || result.pool === undefined) return undefined
  return {
    change: 'gains',
    reason: `pool "${result.pool}" is open to it`,
    command: `kubectl patch service ${placeOf(service)} --patch '{"spec":{"type":"NodePort"}}'`,
  }
}

/** OpenELB 0.6 prefers its annotation to `spec.loadBalancerIP`. */
function describeOtherRequest(service: Service): Effect {
  const { loadBalancerIP, ingress } = service
  if (loadBalancerIP === undefined) {
    return { change: 'loses', reason: 'annotations of metallb.io request another pool or address' }
  }
  const patch = JSON.stringify({ spec: { loadBalancerIP: ingress[0] } })
  return {
    change: 'loses',
    reason: `spec.loadBalancerIP is ${quoteText(loadBalancerIP)}`,
    command: `kubectl patch service ${placeOf(service)} --patch '${patch}'`,
  }
}

/** OpenELB shares a requested address without a key. Returns the keys to add by Service. */
function findMissingSharingKeys(snapshot: Snapshot): ReadonlyMap<string, string> {
  const holders = snapshot.services
    .filter((service) => isManaged(snapshot, service))
    .flatMap((service) => service.ingress.map((ip) => ({ ip, service })))
  const missing = new Map<string, string>()
  for (const [ip, its] of Map.groupBy(holders, (holder) => holder.ip)) {
    const keys = its.map(({ service }) => readAnnotation(service.annotations, ALLOW_SHARED_IP))
    const key = keys.find((it) => it) ?? `openelb-${ip}`
    if (its.length < 2) continue
    its.forEach(({ service }, index) => {
      if (keys[index] !== key) missing.set(service.key, key)
    })
  }
  return missing
}

const describeSharing = (service: Service, key: string): Effect => ({
  change: 'shares',
  reason: 'other Services have the same address',
  command: annotate(service, { [ALLOW_SHARED_IP]: key }),
})

/** Keeps the request for the time when the Service is created again. */
function describeRequests(service: Service, allocator: Allocator): Effect[] {
  const { annotations, ingress, loadBalancerIP } = service
  const current = allocator.ledger.allocation(service.key)
  // With a request, the controller would also change the status that another one has written.
  if (!isServedByOpenElb(service) || (ingress.length > 0 && !current?.pool)) return []
  const eip = readRequest(annotations, EIP_NAME)
  const address = parseIp(readRequest(annotations, EIP_ADDRESS) ?? '')
  const hasOwn = (name: AnnotationKey) => readAnnotationText(annotations, name) !== undefined
  // Another pool or address than the current one would move the Service.
  const pool =
    current?.pool ?? (eip !== undefined && allocator.pools.byName.has(eip) ? eip : undefined)
  const isAvailable =
    address && (current ? includesIp(current.ips, address) : allocator.pools.isInPool(address))
  const requests = {
    ...(eip && pool && !hasOwn(ADDRESS_POOL) && { [ADDRESS_POOL]: pool }),
    ...(isAvailable &&
      loadBalancerIP === undefined &&
      !hasOwn(LOAD_BALANCER_IPS) && { [LOAD_BALANCER_IPS]: formatIp(address) }),
  }
  if (Object.keys(requests).length === 0) return []
  const reason = 'an annotation of OpenELB requests the pool or the address'
  return [{ change: 'requests', reason, command: annotate(service, requests) }]
}

/** PorterLB, the former name of OpenELB, has other keys and values. */
const readRequest = (annotations: Labels, key: string): string | undefined =>
  (annotations[key] ?? annotations[key.replace('openelb', 'porter')])?.trim()

const isServedByOpenElb = ({ annotations }: Service): boolean =>
  readAnnotation(annotations, OPENELB) !== undefined

function annotate(service: Service, values: Labels): string {
  const pairs = Object.entries(values).map(([key, value]) => quote(`${key}=${value}`))
  const overwrites = Object.keys(values).some((key) => key in service.annotations)
  const flags = overwrites ? ['--overwrite'] : []
  return ['kubectl annotate service', placeOf(service), ...flags, ...pairs].join(' ')
}

const placeOf = ({ namespace, name }: Service): string => `--namespace ${namespace} ${name}`
