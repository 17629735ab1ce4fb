/**
 * Which nodes have had a session with a BGPPeer. The controller keeps this fact in the status of the BGPPeer, because all objects of a
 * speaker end with its pod. It stays until the Node or the BGPPeer is deleted, or an operator clears it.
 */
import { compareText } from '../compare.ts'
import type { BgpPeerStatus, LastSession } from '../config/crd/bgp-peer.ts'
import { parseTime } from '../rfc3339.ts'

/** Adds the `established` sessions of one BGPPeer to the `stored` ones. One without a revision keeps the stored revision. */
export function updateLastSessions(
  stored: readonly LastSession[],
  established: readonly LastSession[],
  isNode: (name: string) => boolean,
): LastSession[] {
  const byNode = new Map(stored.map((it) => [it.node, it]))
  for (const { node, since, revision = byNode.get(node)?.revision } of established) {
    byNode.set(node, { node, since, ...(revision && { revision }) })
  }
  return [...byNode.values()]
    .filter(({ node }) => isNode(node))
    .sort((a, b) => compareText(a.node, b.node))
}

export interface StartedSpeaker {
  readonly node: string
  /** Of the pod template; '': not known. */
  readonly revision: string
  /** Unix time in ms, by the clock that also dates the sessions of the node. */
  readonly bootedAt: number
}

/**
 * Returns whether this speaker may be the reason that its node has lost a session. After a boot, only one of another revision may be:
 * the router can be off for the same reason as the node was.
 */
export function mayHaveCostSession(
  { lastSessions }: BgpPeerStatus,
  { node, revision, bootedAt }: StartedSpeaker,
): boolean {
  const last = lastSessions?.find((it) => it.node === node)
  if (!last) return false
  const isUpdated = !!revision && !!last.revision && revision !== last.revision
  return isUpdated || (parseTime(last.since) ?? -Infinity) > bootedAt
}
