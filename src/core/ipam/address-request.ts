/**
 * Parses which addresses a Service requests: families, exact addresses, a pool (as MetalLB's
 * controller/service.go).
 */
import {
  ADDRESS_POOL,
  LOAD_BALANCER_IPS,
  checkAnnotation,
  readAnnotation,
  readAnnotationText,
} from '../config/annotations.ts'
import type { Service } from '../config/model.ts'
import { quote } from '../event-message.ts'
import { formatIp, formatIps, parseIp, sameIp, withHiddenFault } from '../net/ip.ts'
import type { Family, Ip } from '../net/ip.ts'

export interface AddressRequest {
  /** One or two families; the first one is the Service's primary family. */
  readonly families: readonly Family[]
  /** True for PreferDualStack: an address of one family is enough. */
  readonly oneFamilySuffices: boolean
  /** Exact addresses; empty: any. */
  readonly ips: readonly Ip[]
  readonly pool: string | undefined
}

export type ParsedAddressRequest =
  | { readonly ok: true; readonly request: AddressRequest }
  | {
      readonly ok: false
      readonly problem: string
      readonly cause: 'invalidRequest' | 'otherFamilies'
    }

/**
 * Services get addresses in the order of this number: 0 has one, 1 requests a certain one, 2 may take any other.
 * Within each group, the oldest comes first.
 */
export const precedenceOf = ({ ingress, loadBalancerIP, annotations }: Service): 0 | 1 | 2 => {
  if (ingress.length > 0) return 0
  return (loadBalancerIP ?? readAnnotationText(annotations, LOAD_BALANCER_IPS)) ? 1 : 2
}

export function parseAddressRequest(service: Service): ParsedAddressRequest {
  const parsed = parseRequestedIps(service)
  if (typeof parsed === 'string') return { ok: false, problem: parsed, cause: 'invalidRequest' }
  const ips = withoutMissingFamily(service, parsed)
  const families = requestedFamilies(service, ips)
  const mismatch = ips.length > 0 && describeFamilyMismatch(ips, families)
  if (mismatch) return { ok: false, problem: mismatch, cause: 'otherFamilies' }
  const pool = readAnnotation(service.annotations, ADDRESS_POOL)
  return {
    ok: true,
    request: {
      families,
      oneFamilySuffices: service.ipFamilyPolicy === 'PreferDualStack',
      ips,
      pool: pool === '' ? undefined : pool,
    },
  }
}

/** Returns a short text that differs when the Service asks for other addresses: `pool,10.0.0.1`. Undefined: the request is invalid. */
export function formatRequest(service: Service): string | undefined {
  const ips = parseRequestedIps(service)
  if (typeof ips === 'string') return undefined
  const pool = readAnnotation(service.annotations, ADDRESS_POOL) ?? ''
  return [pool.slice(0, 253), ...ips.map(formatIp).sort()].join()
}

/** With PreferDualStack, the same request also fits a cluster with one family. */
function withoutMissingFamily(service: Service, ips: readonly Ip[]): readonly Ip[] {
  if (service.ipFamilyPolicy !== 'PreferDualStack') return ips
  const families = familiesOf(service)
  const possible = ips.filter(({ family }) => families.includes(family))
  return possible.length > 0 ? possible : ips
}

/** A Service that requests one address gets no other one, unless it requires both families. */
function requestedFamilies(service: Service, ips: readonly Ip[]): readonly Family[] {
  const families = familiesOf(service)
  if (service.ipFamilyPolicy === 'RequireDualStack') return families
  const requested = families.filter((family) => ips.some((ip) => ip.family === family))
  return requested.length > 0 ? requested : families
}

/** Returns the families of the cluster IPs, the primary family first. */
export function familiesOf(service: Service): readonly Family[] {
  const families = [...new Set(service.clusterIPs.map(({ family }) => family))]
  const primary = service.ipFamilies[0] ?? families[0]
  return families.sort((a, b) => Number(b === primary) - Number(a === primary))
}

/** Returns the addresses in the order of a new assignment: that of the primary family first. */
export function inFamilyOrder(service: Service, ips: readonly Ip[]): readonly Ip[] {
  const families = familiesOf(service)
  return ips.toSorted((a, b) => families.indexOf(a.family) - families.indexOf(b.family))
}

/** Returns the requested addresses, or the problem of the request. */
function parseRequestedIps({ annotations, loadBalancerIP }: Service): readonly Ip[] | string {
  const [problem] = checkAnnotation(annotations, LOAD_BALANCER_IPS)
  if (problem !== undefined) return `invalid ${LOAD_BALANCER_IPS}: ${problem}`
  const ips = readAnnotation(annotations, LOAD_BALANCER_IPS) ?? []
  if (loadBalancerIP === undefined) return ips
  const ip = parseIp(loadBalancerIP)
  if (!ip) {
    const message = `invalid spec.loadBalancerIP ${quote(loadBalancerIP)}: not an IP address`
    return withHiddenFault(message, loadBalancerIP)
  }
  if (ips.length === 0) return [ip]
  if (ips.some((other) => sameIp(other, ip))) return ips
  return `service can not have both metallb.io/loadBalancerIPs and spec.loadBalancerIP with different addresses: ${formatIps(ips)} and ${formatIp(ip)}`
}

function describeFamilyMismatch(
  ips: readonly Ip[],
  families: readonly Family[],
): string | undefined {
  const requested = new Set(ips.map(({ family }) => family))
  if (requested.symmetricDifference(new Set(families)).size === 0) return undefined
  const name = (list: Iterable<Family>) =>
    [...list].map((family) => `IPv${family}`).join(' and ') || 'no address'
  return (
    `requested loadBalancer IP(s) ${formatIps(ips)}: ` +
    `${name(requested)} requested, but the service has ${name(families)} (by its clusterIPs)`
  )
}
