/**
 * Which nodes have had a session with a BGPPeer. The controller keeps this fact in the status of the BGPPeer, because all objects of a
 * speaker end with its pod. It stays until the Node or the BGPPeer is deleted, or an operator clears it.
 */
import { compareText } from '../compare.ts'
import type { BgpPeerStatus, LastSession } from '../config/crd/bgp-peer.ts'
import { parseTime } from '../rfc3339.ts'
import type { NodeSession } from './peer-status.ts'

/** Adds the established `sessions` of one BGPPeer to the `stored` ones. */
export function updateLastSessions(
  stored: readonly LastSession[],
  sessions: readonly NodeSession[],
  isNode: (name: string) => boolean,
): LastSession[] {
  const all = [...stored, ...sessions.filter(({ established }) => established)]
  return [...new Map(all.map(({ node, since }) => [node, { node, since }])).values()]
    .filter(({ node }) => isNode(node))
    .sort((a, b) => compareText(a.node, b.node))
}

/** Returns whether the node has had a session since its boot. `bootedAt`: Unix time in ms, by the clock that also dates its sessions. */
export const hadSession = (status: BgpPeerStatus, node: string, bootedAt: number): boolean =>
  !!status.lastSessions?.some(
    (it) => it.node === node && (parseTime(it.since) ?? -Infinity) > bootedAt,
  )
