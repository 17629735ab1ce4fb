/** Which BGP addresses get connection forwarding, and which nodes may have their connections. */
import { anySelectorMatches } from '../config/label-selector.ts'
import type { Labels } from '../config/label-selector.ts'
import type { Service } from '../config/model.ts'
import type { BgpAdvertisement } from '../config/parse/bgp-advertisement.ts'
import type { BgpPeer } from '../config/parse/bgp-peer.ts'
import type { ServiceAddress } from '../election/candidates/service-addresses.ts'
import type { NodeBgpConfig } from './node-config.ts'
import { isAdvertised } from './service-routes.ts'

type ClusterBgp = Pick<NodeBgpConfig, 'allPeers' | 'allAdvertisements'>

const isFor = ({ spec }: BgpAdvertisement, { name }: BgpPeer): boolean =>
  !spec.peers?.length || spec.peers.includes(name)

/** Returns the peers to which any node may announce the address, also while the Service has no pod. */
export const findPeersOf = (
  service: Service,
  address: ServiceAddress,
  { allPeers, allAdvertisements }: ClusterBgp,
): BgpPeer[] => {
  const own = allAdvertisements.filter((it) => isAdvertised(service, address, [it]))
  return allPeers.filter((peer) => own.some((it) => isFor(it, peer)))
}

/** A forwarded packet takes the main routing table, so it would leave its VRF. */
export const isInVrf = ({ spec }: BgpPeer): boolean => !!spec.vrf

/** Returns whether a node with these labels may announce any address. */
export function speaksBgp(labels: Labels, { allPeers, allAdvertisements }: ClusterBgp): boolean {
  const selects = ({ spec }: BgpPeer | BgpAdvertisement) =>
    anySelectorMatches(spec.nodeSelectors ?? [], labels)
  const peers = allPeers.filter(selects)
  return allAdvertisements.some((it) => selects(it) && peers.some((peer) => isFor(it, peer)))
}
