/** Which other nodes are known to have a session: a node withdraws a working route only in favor of these. */
import type { BgpPeerStatus } from '../config/crd/bgp-peer.ts'
import type { Node } from '../config/model.ts'
import type { BgpPeer } from '../config/parse/bgp-peer.ts'
import { toReportedSessions } from './peer-status.ts'
import { matchesNode } from './selection.ts'

type Peer = Pick<BgpPeer, 'name' | 'spec'>
export type HasSession = (node: string, peer: Peer) => boolean

/** `statuses`: by BGPPeer. `speakers`: nodes with a ready speaker; undefined: not known. */
export function findSessions(
  statuses: ReadonlyMap<string, BgpPeerStatus | undefined>,
  nodes: ReadonlyMap<string, Node>,
  speakers: ReadonlySet<string> | undefined,
): HasSession {
  const counts = new Map<string, number>()
  const countSpeakers = (peer: Peer) => {
    const { length } = [...nodes.values()].filter(
      ({ name, labels }) => speakers?.has(name) !== false && matchesNode(peer, labels),
    )
    // Some nodes may have no speaker. Of two reports, one is that of another node.
    return speakers ? length : Math.min(length, 2)
  }
  return (node, peer) => {
    const status = statuses.get(peer.name)
    const sessions = status && toReportedSessions(status)
    if (!sessions || sessions.failing.includes(node)) return false
    // The status names only failing nodes, so it shows the others only once all have reported.
    const count = counts.get(peer.name) ?? countSpeakers(peer)
    counts.set(peer.name, count)
    return sessions.nodes >= count
  }
}
