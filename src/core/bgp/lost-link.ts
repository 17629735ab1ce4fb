/**
 * A node that has lost the link to the other nodes can keep a session on a second link, but does not reach their pods. It
 * then makes its routes worse (RFC 8326). It does not withdraw them, because all nodes may have lost that link.
 */
import type { Ip } from '../net/ip.ts'
import { isDirectlyConnected } from '../net/links.ts'
import type { LinkAddress } from '../net/links.ts'
import type { PeerSettings } from './peer-settings.ts'
import type { ServiceRoutesInput } from './service-routes.ts'

/** Interfaces that still have a carrier. */
export interface RemainingLinks {
  readonly names: readonly string[]
  readonly addresses: readonly LinkAddress[]
}

/**
 * Returns true if the node still reaches the peer. Any other peer would get the worse routes only when the link is back.
 * `findInterface` returns the index of the interface that the route to an address uses.
 */
export function isReachable(
  peer: PeerSettings,
  { names, addresses }: RemainingLinks,
  findInterface: (ip: Ip) => number | undefined,
): boolean {
  const device = peer.interface ?? peer.vrf
  if (device !== undefined) return names.includes(device)
  if (isDirectlyConnected(peer.address, addresses)) return true
  const routed = findInterface(peer.address)
  return addresses.some(({ index }) => index === routed)
}

/** With policy Local, or with all pods on this node, the node serves the Service as well as before. */
export const needsOtherNodes = (
  { service, endpoints }: Pick<ServiceRoutesInput, 'service' | 'endpoints'>,
  self: string,
): boolean =>
  service.externalTrafficPolicy === 'Cluster' &&
  endpoints.some(({ serving, nodeName }) => serving && nodeName !== self)
