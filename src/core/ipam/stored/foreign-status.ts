/** Recognizes Services that another controller serves, although they have no loadBalancerClass. */
import {
  ADDRESS_POOL,
  ALLOCATED_FROM_POOL,
  LOAD_BALANCER_IPS,
  readAnnotationText,
} from '../../config/annotations.ts'
import type { Service } from '../../config/model.ts'
import { includesIp, parseIps } from '../../net/ip.ts'
import type { Ip } from '../../net/ip.ts'
import type { Allocator } from '../allocator.ts'
import { checkAccess } from '../pools/candidate-pools.ts'

/**
 * Returns true if another controller wrote the status of the Service, and no pool is meant for it: the status
 * must stay unchanged.
 */
export function hasForeignStatus(allocator: Allocator, service: Service): boolean {
  const { key, type, ingress, annotations, loadBalancerIP = '' } = service
  if (type !== 'LoadBalancer' || ingress.length === 0) return false
  if (allocator.ledger.allocation(key)) return false
  // The status may still show an address that the Service has lost.
  if (allocator.memory.get(key)?.own.some((ip) => includesIp(service.ips, ip))) return false
  const ips = [...service.ips, ...parseIps([loadBalancerIP])]
  const isAssigned = readAnnotationText(annotations, ALLOCATED_FROM_POOL) !== undefined
  // OpenELB assigned the address. Its Eip may be invalid here, or the address belongs to a node proxy.
  // Only a request for a pool of metallb.io is certainly meant for this controller.
  if (service.openelb?.namesEip && !isAssigned)
    return !ips.some((ip) => allocator.pools.isInPool(ip))
  const isOurs =
    isAssigned ||
    readAnnotationText(annotations, ADDRESS_POOL) !== undefined ||
    readAnnotationText(annotations, LOAD_BALANCER_IPS) !== undefined
  return !isOurs && !mayServe(allocator, service, ips)
}

/** Returns true if another controller assigns the addresses of the Service. `isOurs`: it is of the class that we serve. */
export const isServedByOther = (allocator: Allocator, service: Service, isOurs: boolean): boolean =>
  (service.type === 'LoadBalancer' && !isOurs) || hasForeignStatus(allocator, service)

/** Returns whether a pool is meant for the Service, or contains one of these addresses and is open to the Service. */
function mayServe(allocator: Allocator, service: Service, ips: readonly Ip[]): boolean {
  if (allocator.candidatePools(service, undefined).pools.length > 0) return true
  return ips.some((ip) => {
    const pool = allocator.pools.poolOf([ip])
    return pool && !checkAccess(pool, service, allocator.pools.labelsOf(service))
  })
}
