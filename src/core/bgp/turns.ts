/**
 * Lets the nodes apply an edit of a BGPPeer one after the other (peer-edits.ts). The controller stores the turn in the status of the
 * BGPPeer, so the next leader continues it.
 *
 * | the node that has the turn                 | the turn                                                   |
 * | ------------------------------------------ | ---------------------------------------------------------- |
 * | still has the old session, or none         | stays, for at most TURN_MS                                 |
 * | has a new session, or no longer waits      | goes to the next node that waits, in order of name         |
 * | is not ready, or has no speaker any more   | the same                                                   |
 */
import { compareText } from '../compare.ts'
import type { Turn } from '../config/crd/bgp-peer.ts'
import { formatTime, parseTime } from '../rfc3339.ts'
import type { NodeSession } from './peer-status.ts'

/** Time to take a wrong edit back. After it, a node without a router or without the API server no longer blocks the others. */
export const TURN_MS = 120_000

/** Returns a Unix time in ms. */
export const endOfTurn = ({ since }: Turn): number => (parseTime(since) ?? 0) + TURN_MS

/** `sessions`: those of one BGPPeer, on nodes that are ready. `now`: Unix time in ms. */
export function chooseTurn(
  turn: Turn | undefined,
  sessions: readonly NodeSession[],
  now: number,
): Turn | undefined {
  const own = sessions.find(({ node }) => node === turn?.node)
  const isUnfinished =
    own && (!own.established || (own.outdated && own.since === turn?.sessionSince))
  if (turn && isUnfinished && now < endOfTurn(turn)) return turn
  const waiting = sessions.filter((it) => it.outdated).sort((a, b) => compareText(a.node, b.node))
  const next = waiting.find(({ node }) => compareText(node, turn?.node ?? '') > 0) ?? waiting[0]
  return next && { node: next.node, since: formatTime(now), sessionSince: next.since }
}
