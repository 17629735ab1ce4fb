/** Which BGP addresses get connection forwarding, and which nodes may have their connections. */
import type { Labels } from '../config/label-selector.ts'
import type { BgpAdvertisement } from '../config/parse/bgp-advertisement.ts'
import type { BgpPeer } from '../config/parse/bgp-peer.ts'
import { memoize } from '../memoize.ts'
import type { NodeBgpConfig } from './node-config.ts'
import { isForPeer, matchesNode, peersOfNode } from './selection.ts'

type ClusterBgp = Pick<NodeBgpConfig, 'allPeers' | 'allAdvertisements'>

/** The peers to which any node may announce an address, also while the Service has no pod. */
interface Receivers {
  readonly hasPeer: boolean
  /** Name of the first one in a VRF. A forwarded packet takes the main routing table, so it would leave its VRF. */
  readonly inVrf: string | undefined
}

/** `advertisements`: those of the address. */
export function findReceivers(
  advertisements: readonly BgpAdvertisement[],
  allPeers: readonly BgpPeer[],
): Receivers {
  const { names, inVrf } = indexPeers(allPeers)
  const hasPeer = ({ spec: { peers = [] } }: BgpAdvertisement) =>
    peers.length > 0 ? peers.some((name) => names.has(name)) : names.size > 0
  return {
    hasPeer: advertisements.some(hasPeer),
    inVrf: inVrf.find((peer) => advertisements.some((it) => isForPeer(it, peer)))?.name,
  }
}

const indexPeers = memoize((peers: readonly BgpPeer[]) => ({
  names: new Set(peers.map(({ name }) => name)),
  inVrf: peers.filter(({ spec }) => spec.vrf),
}))

/** Returns whether a node with these labels may announce any address. */
export function speaksBgp(labels: Labels, { allPeers, allAdvertisements }: ClusterBgp): boolean {
  const peers = peersOfNode(allPeers, labels)
  return [...groupBySessions(allAdvertisements).values()].some(
    ([it]) => it && peers.some((peer) => isForPeer(it, peer)) && matchesNode(it, labels),
  )
}

/** Returns a value that is equal for labels that the same peers and advertisements select. */
export const describeSelection = (
  labels: Labels,
  { allPeers, allAdvertisements }: ClusterBgp,
): unknown => [
  peersOfNode(allPeers, labels),
  [...groupBySessions(allAdvertisements).values()].map(([it]) => it && matchesNode(it, labels)),
]

/** Returns whether the peers are identical, and the advertisements select the same nodes and peers, whatever their pools are. */
export function haveSameSessions(a: NodeBgpConfig, b: NodeBgpConfig): boolean {
  if (a.peers !== b.peers || a.allPeers !== b.allPeers) return false
  const [before, after] = [
    groupBySessions(a.allAdvertisements),
    groupBySessions(b.allAdvertisements),
  ]
  return before.size === after.size && before.keys().every((key) => after.has(key))
}

/** Groups the advertisements that select the same nodes and peers, as those of most tenants do. */
export const groupBySessions = memoize((advertisements: readonly BgpAdvertisement[]) =>
  Map.groupBy(advertisements, describeSessions),
)

const describeSessions = memoize(({ spec }: BgpAdvertisement) =>
  JSON.stringify([spec.nodeSelectors, spec.peers]),
)
