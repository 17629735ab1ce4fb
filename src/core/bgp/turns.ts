/**
 * A change that has cost a node its session goes no further until a node has a session with it. No timer ends that wait.
 *
 * An edit of a BGPPeer reaches a node with its turn, which the controller stores in the status of the BGPPeer. An update reaches it
 * with a new pod, which also has all edits. A node without its session stops both: it keeps the turn, and its speaker is not ready
 * (speaker/bgp/rollout-hold.ts). If an update overtakes it before that, it becomes outdated again (speaker/bgp/overtaken-turns.ts).
 *
 * | state of a node | its session                                          | the turn                                              |
 * | --------------- | ---------------------------------------------------- | ----------------------------------------------------- |
 * | current         | has the wanted settings                              | goes to the next outdated node, in order of name      |
 * | outdated        | has the previous ones (peer-edits.ts)                | stays until the node has restarted that session       |
 * | without session | is down, or ends with the pod                        | stays; a restarting node gets it before outdated ones |
 * | away            | is not known: the Node is not ready, or reports none | stays until another node is current                   |
 *
 * Only an outdated node needs a turn. So the wait also ends when the edit is taken back, or when the router ends the old sessions.
 */
import { compareText } from '../compare.ts'
import type { LastSession, Turn } from '../config/crd/bgp-peer.ts'
import { formatTime } from '../rfc3339.ts'
import type { NodeSession } from './peer-status.ts'

/** Of one BGPPeer. */
export interface TurnFacts {
  /** On nodes that are ready. */
  readonly sessions: readonly NodeSession[]
  /** The last sessions of the ready nodes whose speaker is being replaced, or waits for a session to become ready. */
  readonly restarting: readonly LastSession[]
  /** Whether any node is outdated, also one that is not ready: it may return with its session. */
  readonly isEdited: boolean
}

/** `now`: Unix time in ms. */
export function chooseTurn(
  turn: Turn | undefined,
  facts: TurnFacts,
  now: number,
): Turn | undefined {
  if (turn && keepsTurn(turn, facts)) return turn
  const waiting = facts.sessions
    .filter((it) => it.outdated)
    .sort((a, b) => compareText(a.node, b.node))
  if (waiting.length === 0) return undefined
  const next =
    facts.restarting[0] ??
    waiting.find(({ node }) => compareText(node, turn?.node ?? '') > 0) ??
    waiting[0]
  return next && { node: next.node, since: formatTime(now), sessionSince: next.since }
}

function keepsTurn(turn: Turn, { sessions, restarting, isEdited }: TurnFacts): boolean {
  if (restarting.some(({ node }) => node === turn.node)) return true
  const own = sessions.find(({ node }) => node === turn.node)
  if (!own) return isEdited && !sessions.some((it) => it.established && !it.outdated)
  return !own.established || (!!own.outdated && own.since === turn.sessionSince)
}
