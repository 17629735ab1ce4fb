/** Which other nodes are known to have a session: a node withdraws a working route only in favor of these. */
import { anySelectorMatches } from '../config/label-selector.ts'
import type { Node } from '../config/model.ts'
import type { BgpPeer } from '../config/parse/bgp-peer.ts'
import type { ReportedSessions } from './peer-status.ts'

type Peer = Pick<BgpPeer, 'name' | 'spec'>
export type HasSession = (node: string, peer: Peer) => boolean

/** `reported`: by BGPPeer. `speakers`: nodes with a ready speaker; undefined: not known. */
export function findSessions(
  reported: ReadonlyMap<string, ReportedSessions | undefined>,
  nodes: ReadonlyMap<string, Node>,
  speakers: ReadonlySet<string> | undefined,
): HasSession {
  const counts = new Map<string, number>()
  const countSpeakers = ({ spec }: Peer) => {
    const { length } = [...nodes.values()].filter(
      ({ name, labels }) =>
        speakers?.has(name) !== false && anySelectorMatches(spec.nodeSelectors ?? [], labels),
    )
    // Some nodes may have no speaker. Of two reports, one is that of another node.
    return speakers ? length : Math.min(length, 2)
  }
  return (node, peer) => {
    const sessions = reported.get(peer.name)
    if (!sessions || sessions.failing.includes(node)) return false
    // The status names only failing nodes, so it shows the others only once all have reported.
    const count = counts.get(peer.name) ?? countSpeakers(peer)
    counts.set(peer.name, count)
    return sessions.nodes >= count
  }
}
