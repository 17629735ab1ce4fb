/** Selects the part of the configuration that a change can affect, so that its review does not parse thousands of other objects. */
import { indexByLabels } from '../config/label-index.ts'
import { anySelectorMatches } from '../config/label-selector.ts'
import type { Pool } from '../config/model.ts'
import { nameOf } from '../config/parse/object.ts'
import type { ValidatedKind } from './cluster-objects.ts'
import {
  PARSERS,
  advertisesAny,
  findOverlapping,
  parsePools,
  pick,
  poolsOf,
  selectFrom,
} from './related-objects.ts'
import type { RelatedObjects } from './related-objects.ts'

/** Returns the pools whose Services can depend on the object, or on its next version. */
export function findConcernedPools(
  kind: ValidatedKind,
  known: unknown,
  object: unknown,
  all: RelatedObjects,
): readonly Pool[] {
  switch (kind) {
    case 'IPAddressPool':
      return parsePools([known, object ?? known])
    case 'L2Advertisement':
    case 'BGPAdvertisement':
      return poolsOf(PARSERS[kind](known), all)
    case 'BGPPeer':
      return findPoolsOfPeer(known, all)
    // Without these, a route is still announced.
    case 'BFDProfile':
    case 'Community':
      return []
  }
}

function findPoolsOfPeer(peer: unknown, all: RelatedObjects): readonly Pool[] {
  const selectors = PARSERS.BGPPeer(peer)?.nodeSelectors ?? []
  const nodes = all.nodes.filter((labels) => anySelectorMatches(selectors, labels))
  const select = indexByLabels(nodes, (labels) => labels)
  const specs = all.BGPAdvertisement.flatMap((it) => PARSERS.BGPAdvertisement(it) ?? []).filter(
    ({ peers = [], nodeSelectors = [] }) =>
      (peers.length === 0 || peers.includes(nameOf(peer) ?? '')) &&
      (nodeSelectors.length === 0 || select(nodeSelectors).length > 0),
  )
  const pools = parsePools(all.IPAddressPool)
  return [...new Set(specs.flatMap((spec) => selectFrom(pools, spec)))]
}

/** Returns the objects that decide about the addresses of these pools. */
export function selectConcerned(pools: readonly Pool[], all: RelatedObjects): RelatedObjects {
  const IPAddressPool = findOverlapping(pools, all)
  const isAdvertising = advertisesAny([...new Set([...pools, ...parsePools(IPAddressPool)])])
  const { BGPPeer, BFDProfile, Community, nodes } = all
  const BGPAdvertisement = pick(all, 'BGPAdvertisement', isAdvertising)
  return {
    IPAddressPool,
    L2Advertisement: pick(all, 'L2Advertisement', isAdvertising),
    BGPAdvertisement,
    BGPPeer: BGPAdvertisement.length > 0 ? BGPPeer : [],
    BFDProfile,
    Community,
    nodes,
  }
}
