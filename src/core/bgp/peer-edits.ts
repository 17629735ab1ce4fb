/**
 * Decides when the edit of a BGPPeer reaches the session of this node. If all nodes restarted their sessions at once, the router
 * would have no routes meanwhile.
 *
 * | state of a peer | its session has       | next state                                                                          |
 * | --------------- | --------------------- | ----------------------------------------------------------------------------------- |
 * | current         | the wanted settings   | outdated: by an edit that can end the session, while that is established            |
 * | outdated        | the previous settings | current: with the turn (turns.ts), when the session ends, or if the edit is undone  |
 *
 * Other edits, new peers and deleted ones apply at once. A turn serves only the edits before it: when a later one arrives, the
 * controller may have given the turn to the next node.
 */
import { hasOtherTimers, needsReconnect } from './peer-settings.ts'
import type { PeerSettings } from './peer-settings.ts'

export interface PeerEditFacts {
  /** As the objects have them. */
  readonly wanted: readonly PeerSettings[]
  /** Names of the BGPPeers with an established session. */
  readonly established: ReadonlySet<string>
}

/** Returns the settings for the sessions. Those of an outdated peer are not among `wanted`. `turns`: BGPPeers whose turn has just come. */
export const applyEdits = (
  inForce: readonly PeerSettings[],
  { wanted, established }: PeerEditFacts,
  turns: readonly string[],
): PeerSettings[] =>
  wanted.map((peer) => {
    const old = inForce.find(({ name }) => name === peer.name)
    const mustWait = established.has(peer.name) && !turns.includes(peer.name)
    return old && mustWait && canEndSession(old, peer) ? old : peer
  })

/** Some routers end the session when BFD starts, ends or changes its port. New intervals apply within a BFD session. */
const canEndSession = (a: PeerSettings, b: PeerSettings): boolean =>
  needsReconnect(a, b) || hasOtherTimers(a, b) || a.bfd?.isMultihop !== b.bfd?.isMultihop
