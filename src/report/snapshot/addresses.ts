/** Addresses of LoadBalancers, with the nodes that announce them: the same facts in all reports. */
import { isAdvertised } from '../../core/bgp/service-routes.ts'
import type { L2Status } from '../../core/cluster-objects/objects.ts'
import type { Service } from '../../core/config/model.ts'
import { formatIp, parseIp, sameIp } from '../../core/net/ip.ts'
import type { Ip } from '../../core/net/ip.ts'
import { formatTime, parseTime } from '../../core/rfc3339.ts'
import { formatAge } from '../text/age.ts'
import { findAnnouncingNode } from './announcing-nodes.ts'
import type { SnapshotIndex } from './snapshot-index.ts'

export interface AssignedAddress {
  readonly ip: string
  /** `namespace/name`. */
  readonly services: readonly string[]
  readonly pool?: string
  /** Absent: no node announces it by ARP or NDP. */
  readonly node?: string
  /** The ServiceL2Statuses could not be read. */
  readonly ownerUnknown?: true
  /** Nodes that announce it by BGP. */
  readonly bgpNodes?: readonly string[]
  /** RFC 3339. */
  readonly since?: string
  readonly age?: string
}

/** Returns the addresses of all these Services, each one once. */
export const addressesOf = (services: readonly Service[]): Ip[] => [
  ...new Map(services.flatMap(({ ips }) => ips.map((ip) => [formatIp(ip), ip]))).values(),
]

export function describeAddress(index: SnapshotIndex, ip: Ip): AssignedAddress {
  const { takenAt, unavailable } = index.snapshot
  const text = formatIp(ip)
  const holders = index.holders(text)
  const node = findOwner(index, text)
  const status = findStatusOn(index, text, node)
  const pool = findPool(index, ip)
  const bgpNodes = findBgpNodes(index, ip)
  // MetalLB's definition of the status has no time.
  const reported = index.speakerViews.reportOf(text, node)
  const ownedMs = reported?.owner === node ? reported?.ownedMs : undefined
  const since = parseTime(status?.since) ?? (ownedMs === undefined ? undefined : takenAt - ownedMs)
  return {
    ip: text,
    services: holders.map(({ key }) => key),
    ...(pool !== undefined && { pool }),
    ...(node !== undefined && { node }),
    ...(unavailable.l2Statuses !== undefined && { ownerUnknown: true }),
    ...(bgpNodes.length > 0 && { bgpNodes }),
    ...(since !== undefined && {
      since: status?.since ?? formatTime(since),
      age: formatAge(takenAt - since),
    }),
  }
}

/** An entry in the status of a Service, and how it is announced. */
export interface AddressPlace {
  readonly ip: string
  /** Undefined: no node announces it by ARP or NDP. */
  readonly status: L2Status | undefined
  readonly bgpNodes: readonly string[]
}

/** Returns the nodes that `describeAddress` names without views of the speakers, for each address of the Service. */
export const listPlaces = (index: SnapshotIndex, { ingress }: Service): AddressPlace[] =>
  ingress.map((text) => {
    const ip = parseIp(text)
    const status = ip && index.ownerStatus(formatIp(ip))
    return { ip: text, status, bgpNodes: ip ? findBgpNodes(index, ip) : [] }
  })

/** A ServiceBGPStatus does not say which addresses of its Service have a route. */
function findBgpNodes(index: SnapshotIndex, ip: Ip): string[] {
  const { bgp, bgpStatuses } = index.snapshot
  if (bgpStatuses.length === 0) return []
  const hasRoute = (service: Service) => {
    const advertised = index
      .addressesOf(service)
      .filter((it) => isAdvertised(service, it, bgp.advertisements))
    const isSelected = advertised.length === 0 || advertised.some((it) => sameIp(it.ip, ip))
    return isSelected && index.hasEndpoints(service, ip.family)
  }
  const routed = index.holders(formatIp(ip)).filter(hasRoute)
  return [...new Set(routed.flatMap((service) => index.bgpNodes(service, [ip])))]
}

/** Returns the pool of an assigned address. */
export const findPool = (index: SnapshotIndex, ip: Ip): string | undefined =>
  index.holders(formatIp(ip)).flatMap((service) => index.poolOf(ip, service) ?? [])[0]

/** The speakers know a new owner before it has written its status. */
export function findOwner(index: SnapshotIndex, ip: string): string | undefined {
  if (index.snapshot.unavailable.l2Statuses !== undefined) return undefined
  const written = index.ownerStatus(ip)?.node
  if (written !== undefined && index.speakerViews.owners(ip)[0]?.owner === written) return written
  return index.holders(ip).flatMap((it) => findAnnouncingNode(index, it, ip) ?? [])[0] ?? written
}

/** Returns the status of the address, unless another node than this one has written it. */
export function findStatusOn(
  index: SnapshotIndex,
  ip: string,
  node: string | undefined,
): L2Status | undefined {
  const status = index.ownerStatus(ip)
  return status?.node === node ? status : undefined
}

/** Returns `w1, BGP from 3 nodes`; '' without an announcing node. */
export const formatNodes = (node: string | null | undefined, bgpNodes?: readonly string[]) =>
  [node, bgpNodes && describeBgpNodes(bgpNodes)].filter(Boolean).join(', ')

/** `BGP from 3 nodes`. */
export const describeBgpNodes = (nodes: readonly string[]): string =>
  `BGP from ${nodes.length === 1 ? nodes.join() : `${nodes.length} nodes`}`
