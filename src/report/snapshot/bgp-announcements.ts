/** Which nodes announce a Service by BGP: computed as the speakers do, and reported by them. */
import { findServiceRoutes } from '../../core/bgp/service-routes.ts'
import { findNodeReason, findUnannouncedAddresses } from '../../core/bgp/unannounced-service.ts'
import type {
  NodeReason,
  UnannouncedAddress,
  UnannouncedInput,
} from '../../core/bgp/unannounced-service.ts'
import { anySelectorMatches } from '../../core/config/label-selector.ts'
import type { Service } from '../../core/config/model.ts'
import { formatIp } from '../../core/net/ip.ts'
import type { NodeObject } from '../../core/cluster-objects/objects.ts'
import type { SnapshotIndex } from './snapshot-index.ts'
import type { Snapshot } from './snapshot.ts'

export type NotAnnouncedReason = NodeReason | 'notReported'

export interface NodeAnnouncement {
  readonly node: string
  /** Names of the BGPPeers. Empty if there is a `reason` other than `noSession`. */
  readonly peers: readonly string[]
  readonly reason?: NotAnnouncedReason
}

/** Returns one entry for each node. */
export function findAnnouncements(index: SnapshotIndex, service: Service): NodeAnnouncement[] {
  const { snapshot } = index
  const statuses = new Map(
    snapshot.bgpStatuses
      .filter((status) => status.service === service.key)
      .map(({ node, peers }) => [node, peers]),
  )
  const announcing = new Set(index.bgpNodes(service))
  return snapshot.nodes.map((node) => {
    const reported = statuses.get(node.name)
    if (reported) {
      const isDown = !announcing.has(node.name)
      return { node: node.name, peers: reported, ...(isDown && { reason: 'noSession' }) }
    }
    const reason = explainNoRoute(snapshot, service, node) ?? 'notReported'
    return { node: node.name, peers: [], reason }
  })
}

/** Returns the addresses that no session carries, as the speakers find them for their Warning. */
export const findUnannounced = (
  { snapshot, sessionOf }: SnapshotIndex,
  service: Service,
): UnannouncedAddress[] => findUnannouncedAddresses({ ...toInput(snapshot, service), sessionOf })

/** Returns undefined if the node should announce the Service. */
export const explainNoRoute = (
  snapshot: Snapshot,
  service: Service,
  node: NodeObject,
): NotAnnouncedReason | undefined => findNodeReason(toInput(snapshot, service), node)

/**
 * Returns the single addresses that the nodes announce beside a prefix, because nodes without an endpoint announce this
 * prefix, too.
 */
export function findOwnRoutes(snapshot: Snapshot, service: Service): readonly string[] {
  const input = toInput(snapshot, service)
  const routes = snapshot.nodes.flatMap(({ name: self, labels }) => {
    const advertisements = input.allAdvertisements.filter(({ spec }) =>
      anySelectorMatches(spec.nodeSelectors ?? [], labels),
    )
    return findServiceRoutes({ ...input, advertisements, self }).routes
  })
  const own = routes.filter(({ except }) => except !== undefined)
  return [...new Set(own.map(({ route }) => `${formatIp(route.prefix)}/${route.length}`))]
}

const toInput = (
  { bgp, nodes, speakers, config, endpoints, flags }: Snapshot,
  service: Service,
): UnannouncedInput => ({
  service,
  endpoints: endpoints.get(service.key) ?? [],
  config,
  allAdvertisements: bgp.advertisements,
  allPeers: bgp.peers,
  speakers: new Set(speakers.keys()),
  nodes: new Map(nodes.map((it) => [it.name, it])),
  ignoreExcludeLabel: flags.ignoreExcludeLabel,
})
