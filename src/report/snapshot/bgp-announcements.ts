/** Which nodes announce a Service by BGP: computed as the speakers do, and reported by them. */
import {
  compareByPosition,
  findNodeReason,
  findNodeReasons,
  findRoutesOfNode,
  shareEvaluations,
} from '../../core/bgp/node-reasons.ts'
import type { NodeReason, UnannouncedInput } from '../../core/bgp/node-reasons.ts'
import { findUnannouncedAddresses } from '../../core/bgp/unannounced-service.ts'
import type { UnannouncedAddress } from '../../core/bgp/unannounced-service.ts'
import type { Service } from '../../core/config/model.ts'
import { memoize } from '../../core/memoize.ts'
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

const NO_PEERS: readonly string[] = []

/** Returns one entry for each node, or for each of these. */
export function findAnnouncements(
  index: SnapshotIndex,
  service: Service,
  nodes: readonly string[] = [...commonInput(index.snapshot).nodes.keys()],
): NodeAnnouncement[] {
  const { snapshot } = index
  const statuses = new Map(statusesOf(snapshot, service).map(({ node, peers }) => [node, peers]))
  const announcing = new Set(index.bgpNodes(service))
  let reasonOf: ReturnType<typeof explainNoRoutes> | undefined
  return nodes.map((node) => {
    const peers = statuses.get(node)
    if (peers) return announcing.has(node) ? { node, peers } : { node, peers, reason: 'noSession' }
    reasonOf ??= explainNoRoutes(snapshot, service)
    return { node, peers: NO_PEERS, reason: reasonOf(node) ?? 'notReported' }
  })
}

/** Returns those of these nodes that exist, in the order of all nodes. */
export function sortNodes(snapshot: Snapshot, names: Iterable<string>): string[] {
  const { nodes } = commonInput(snapshot)
  return [...new Set(names)].filter((it) => nodes.has(it)).sort(compareByPosition(nodes))
}

export const statusesOf = (snapshot: Snapshot, { key }: Service): Snapshot['bgpStatuses'] =>
  statusesByService(snapshot).get(key) ?? []

const statusesByService = memoize(({ bgpStatuses }: Snapshot) =>
  Map.groupBy(bgpStatuses, ({ service }) => service),
)

/** Returns the addresses that no session carries, as the speakers find them for their Warning. */
export const findUnannounced = (index: SnapshotIndex, service: Service): UnannouncedAddress[] =>
  findUnannouncedAddresses({ ...toInput(index.snapshot, service), ...withSessions(index) })

const withSessions = memoize(({ sessionOf }: SnapshotIndex) => ({
  sessionOf,
  shared: shareEvaluations(),
}))

/** Returns `explainNoRoute` for all nodes, by name. */
export const explainNoRoutes = (
  snapshot: Snapshot,
  service: Service,
): ((node: string) => NodeReason | undefined) => findNodeReasons(toInput(snapshot, service))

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
  const routes = snapshot.nodes.flatMap((node) => findRoutesOfNode(input, node).routes)
  const own = routes.filter(({ except }) => except !== undefined)
  return [...new Set(own.map(({ route }) => `${formatIp(route.prefix)}/${route.length}`))]
}

const toInput = (snapshot: Snapshot, service: Service): UnannouncedInput => ({
  ...commonInput(snapshot),
  service,
  endpoints: snapshot.endpoints.get(service.key) ?? [],
})

const commonInput = memoize(({ bgp, nodes, speakers, config, flags }: Snapshot) => ({
  config,
  allAdvertisements: bgp.advertisements,
  allPeers: bgp.peers,
  speakers: new Set(speakers.keys()),
  nodes: new Map(nodes.map((it) => [it.name, it])),
  ignoreExcludeLabel: flags.ignoreExcludeLabel,
  shared: shareEvaluations(),
}))
