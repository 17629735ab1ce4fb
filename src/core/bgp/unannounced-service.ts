/** Finds out why a node, or no node at all, announces a Service by BGP. */
import { anySelectorMatches } from '../config/label-selector.ts'
import type { Node } from '../config/model.ts'
import type { BgpPeer } from '../config/parse/bgp-peer.ts'
import { addressesOf } from '../election/candidates/service-addresses.ts'
import { formatIp } from '../net/ip.ts'
import {
  NO_BGP_PEER,
  describeNodeReasons,
  describeNotAnnounced,
  describeSkipped,
} from '../reasons/not-announced.ts'
import { isRouteFor } from './advertised-routes.ts'
import { findServiceRoutes, isAdvertised } from './service-routes.ts'
import type { NoRouteReason, ServiceRoutesInput } from './service-routes.ts'
import { toPeerSettings } from './session-settings.ts'

/** `noPeer`: no BGPPeer selects the node. `noMatchingPeer`: no session of the node carries the routes. */
export type NodeReason = NoRouteReason | 'noPeer' | 'noMatchingPeer' | 'noSession'

export interface UnannouncedInput extends Omit<
  ServiceRoutesInput,
  'advertisements' | 'newNodes' | 'self'
> {
  readonly allPeers: readonly BgpPeer[]
  /** BGPPeers without an established session on any node, with an error. */
  readonly downPeers: ReadonlyMap<string, string>
}

/** Returns undefined if the node announces the Service. */
export function findNodeReason(
  input: UnannouncedInput,
  { name: self, labels }: Pick<Node, 'name' | 'labels'>,
): NodeReason | undefined {
  const isSelected = ({ spec }: Pick<BgpPeer, 'spec'> | ServiceRoutesInput['advertisements'][0]) =>
    anySelectorMatches(spec.nodeSelectors ?? [], labels)
  const peers = input.allPeers.filter(isSelected).flatMap((peer) => toPeerSettings(peer) ?? [])
  if (peers.length === 0) return 'noPeer'
  const advertisements = input.allAdvertisements.filter(isSelected)
  const { routes, reason } = findServiceRoutes({ ...input, advertisements, self })
  if (reason) return reason
  const receiving = peers.filter((peer) => routes.some((route) => isRouteFor(route, peer)))
  if (receiving.length === 0) return 'noMatchingPeer'
  return receiving.every(({ name }) => input.downPeers.has(name)) ? 'noSession' : undefined
}

/**
 * Returns why no node announces all addresses of the Service that need BGP: the reasons of all nodes in one line. '' if one
 * does, undefined if no BGPAdvertisement selects one of them.
 */
export function explainUnannounced(all: UnannouncedInput): string | undefined {
  const { service, config, allAdvertisements } = all
  const withoutLayer2 = addressesOf(service, config).filter((it) => it.advertisements.length === 0)
  const unadvertised = withoutLayer2.filter((it) => !isAdvertised(service, it, allAdvertisements))
  if (unadvertised.length === withoutLayer2.length) return undefined
  const ips = withoutLayer2.map(({ ip }) => ip)
  const reason = explainNodes({ ...all, service: { ...service, ips } })
  if (reason !== undefined) return reason
  const skipped = unadvertised.map(({ ip }) => formatIp(ip))
  return skipped.length > 0 ? describeSkipped(skipped, 'noMatchingAdvertisement') : ''
}

/** Returns undefined if a node announces the Service. */
function explainNodes(input: UnannouncedInput): string | undefined {
  if (input.allPeers.length === 0) return `${NO_BGP_PEER}; create one`
  const hasSpeaker = ({ name }: Node) => input.speakers?.has(name) !== false
  // With policy Local, these are the few among hundreds that can.
  const withEndpoints = input.endpoints.flatMap(
    ({ nodeName = '' }) => input.nodes.get(nodeName) ?? [],
  )
  if (withEndpoints.some((it) => hasSpeaker(it) && !findNodeReason(input, it))) return undefined
  const nodesByReason = new Map<NodeReason, string[]>()
  for (const node of [...input.nodes.values()].filter(hasSpeaker)) {
    const reason = findNodeReason(input, node)
    if (reason === undefined) return undefined
    const names = nodesByReason.get(reason) ?? []
    nodesByReason.set(reason, names)
    names.push(node.name)
  }
  if (nodesByReason.size === 0) return describeNotAnnounced('noSpeaker')
  const errors = nodesByReason.has('noSession')
    ? [...input.downPeers].map(([peer, error]) => `BGPPeer ${peer}: ${error}`)
    : []
  return [describeNodeReasons(nodesByReason), ...errors].join('; ')
}
