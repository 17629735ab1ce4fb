/**
 * Decides when the edit of a BGPPeer reaches the session of this node. If all nodes restarted their sessions at once, the router
 * would have no routes meanwhile.
 *
 * An established session keeps its settings through an edit that can end it, and is then outdated (turns.ts). It gets the wanted ones
 * with its turn, or when it ends. Other edits, new peers and deleted ones apply at once.
 *
 * After an edit that drops an IP family, the session would return, and the turn would go on. So that edit waits while it would take
 * the last routes of the family from this node.
 */
import type { Turn } from '../config/crd/bgp-peer.ts'
import type { Family } from '../net/ip.ts'
import { formatTime } from '../rfc3339.ts'
import { lacksFamily } from './carried-routes.ts'
import { hasOtherTimers, needsReconnect } from './peer-settings.ts'
import type { PeerSettings } from './peer-settings.ts'
import type { PeerRoutes } from './route-table.ts'
import type { SessionStatus } from './session-view.ts'

export interface PeerEditFacts {
  /** As the objects have them. */
  readonly wanted: readonly PeerSettings[]
  /** The established sessions, by name of the BGPPeer. */
  readonly established: ReadonlyMap<string, Pick<SessionStatus, 'since' | 'problems'>>
  /** Those of this node, by name of the BGPPeer. A turn serves one session: the controller may already have passed it on. */
  readonly turns: ReadonlyMap<string, Turn>
  /** While an update has overtaken the turn: a session that is down gets these instead of the wanted ones. */
  readonly previous?: readonly PeerSettings[]
  /** For the settings in force. Undefined: not computed yet. */
  readonly routes?: PeerRoutes
}

/** Returns the settings for the sessions. Those of an outdated peer are not among `wanted`. */
export const applyEdits = (
  inForce: readonly PeerSettings[],
  facts: PeerEditFacts,
): PeerSettings[] =>
  facts.wanted.map((peer) => {
    const old = inForce.find(({ name }) => name === peer.name)
    const since = facts.established.get(peer.name)?.since
    if (since === undefined) return facts.previous?.find(({ name }) => name === peer.name) ?? peer
    if (!old || !canEndSession(old, peer)) return peer
    const hasTurn = facts.turns.get(peer.name)?.sessionSince === formatTime(since)
    return hasTurn && findLostFamily(old, inForce, facts) === undefined ? peer : old
  })

/** Returns a family whose routes the router has from this session, and none would have with the wanted settings. */
export function findLostFamily(
  peer: PeerSettings,
  inForce: readonly PeerSettings[],
  { wanted, established, routes }: PeerEditFacts,
): Family | undefined {
  return peer.families.find((family) => {
    const sends = (name: string) =>
      established.get(name)?.problems.every((it) => !it.includes(lacksFamily(family))) &&
      routes
        ?.get(name)
        ?.values()
        .some(({ prefix }) => prefix.family === family)
    // The routes of a session that gains the family are not known yet.
    const gains = (name: string) =>
      established.has(name) &&
      !inForce.some((it) => it.name === name && it.families.includes(family))
    const keepers = wanted.filter(({ families }) => families.includes(family))
    return sends(peer.name) && !keepers.some(({ name }) => sends(name) || gains(name))
  })
}

/** Some routers end the session when BFD starts, ends or changes its port. New intervals apply within a BFD session. */
const canEndSession = (a: PeerSettings, b: PeerSettings): boolean =>
  needsReconnect(a, b) || hasOtherTimers(a, b) || a.bfd?.isMultihop !== b.bfd?.isMultihop
