/** Status of a BGPPeer, from the sessions that the speakers report. */
import { compareText } from '../compare.ts'
import { MAX_FAILING_NODES } from '../config/crd/bgp-peer.ts'
import type { BgpPeerStatus } from '../config/crd/bgp-peer.ts'
import type { BgpSessionState } from '../config/crd/configuration-state.ts'
import { formatTime } from '../rfc3339.ts'
import type { KnownSession } from './carried-routes.ts'
import type { SessionStatus } from './session-view.ts'

/** A SessionStatus, also as the plugin parses it from the view of a speaker. */
interface StatusFields extends Pick<SessionStatus, 'peer' | 'since' | 'problems'> {
  readonly state: string
  readonly lastError?: { readonly text: string } | undefined
  readonly isBfdUp?: boolean | undefined
  readonly holdTimeMs?: number | undefined
  readonly isOutdated?: boolean | undefined
}

/** Intermediate states are left out, so that a session that fails again and again stays the same. */
export const toSessionState = (session: StatusFields): BgpSessionState => {
  const { peer, state, since, lastError, problems, isBfdUp, holdTimeMs, isOutdated } = session
  const errors = [...(lastError ? [lastError.text] : []), ...problems]
  return {
    peer,
    established: state === 'established',
    since: formatTime(since),
    ...(errors.length > 0 && { error: errors.join('; ') }),
    ...(isBfdUp !== undefined && { bfdUp: isBfdUp }),
    ...(holdTimeMs !== undefined && { holdTimeSeconds: holdTimeMs / 1000 }),
    ...(isOutdated && { outdated: true }),
  }
}

export interface NodeSession extends BgpSessionState {
  readonly node: string
  /** Name of the pod that has reported it. A report outlasts its pod for a moment. */
  readonly pod?: string
}

/** An established session can have an error, too: some routes are not advertised. */
export const isFailing = ({ established, error }: Partial<BgpSessionState>): boolean =>
  !established || error !== undefined

/** `sessions`: those of one BGPPeer. */
export function buildPeerStatus(sessions: readonly NodeSession[]) {
  const failing = sessions.filter(isFailing)
  const withBfd = sessions.filter(({ bfdUp }) => bfdUp !== undefined)
  return {
    nodes: sessions.length,
    establishedNodes: sessions.filter(({ established }) => established).length,
    ...(withBfd.length > 0 && { bfdUpNodes: withBfd.filter(({ bfdUp }) => bfdUp).length }),
    failingNodes: failing
      // `findReportedSession` depends on this order.
      .sort((a, b) => Number(a.established) - Number(b.established) || compareText(a.node, b.node))
      .slice(0, MAX_FAILING_NODES)
      .map(({ node, since, error = 'the session is not established yet' }) => ({
        node,
        since,
        error,
      })),
  } satisfies BgpPeerStatus
}

/** Returns the session of one node, if the status of the BGPPeer shows that it is failing. */
export function findReportedSession(
  { nodes = 0, establishedNodes = nodes, failingNodes = [] }: BgpPeerStatus,
  node: string,
): KnownSession | undefined {
  const down = nodes - establishedNodes
  const index = failingNodes.findIndex((it) => it.node === node)
  if (index >= 0) return { established: index >= down, error: failingNodes[index]?.error }
  const error = failingNodes[0]?.error
  if (nodes > 0 && down === nodes) return { established: false, error }
  // One problem that fills the list is one of the router, so the other nodes have it, too.
  const same = failingNodes.filter((it) => it.error === error)
  return down === 0 && same.length >= MAX_FAILING_NODES ? { established: true, error } : undefined
}

/** What the status of a BGPPeer shows about single nodes. */
export interface ReportedSessions {
  /** Number of nodes that have reported. */
  readonly nodes: number
  /** Includes all of them without an established session. */
  readonly failing: readonly string[]
}

/** Returns undefined if the status does not name all nodes whose session is down. */
export function toReportedSessions({
  nodes = 0,
  establishedNodes,
  failingNodes,
}: BgpPeerStatus): ReportedSessions | undefined {
  const failing = establishedNodes === nodes ? [] : (failingNodes ?? []).map(({ node }) => node)
  return failing.length < MAX_FAILING_NODES ? { nodes, failing } : undefined
}
