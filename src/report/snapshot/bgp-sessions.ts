/** BGP sessions that there should be, with the state that the speakers report. */
import { isFailing, toSessionState } from '../../core/bgp/peer-status.ts'
import { peersOfNode } from '../../core/bgp/selection.ts'
import { formatList } from '../../core/format-list.ts'
import type { NodeStates } from './node-states.ts'
import type { Snapshot } from './snapshot.ts'
import type { SpeakerViews } from './speaker-views.ts'
import { findSwitch, hasOnlyMetallb } from './switch-progress.ts'

const NODE_NOT_READY = 'node not ready'
const NODE_SILENT = 'node does not answer'
export const NODE_FROZEN = 'node seems frozen'
const UNREPORTED = 'not reported while a switch is under way'
const ONLY_METALLB = "not reported by MetalLB's speakers"

/** A failed node reports nothing, but can still have a session on a second link. */
export const isOnFailedNode = ({ error }: Pick<ExpectedSession, 'error'>): boolean =>
  error === NODE_NOT_READY || error === NODE_SILENT || error === NODE_FROZEN

/** MetalLB's speakers report no sessions, and its CRD drops those of Bellwether's. */
export const isUnreported = ({ error }: Pick<ExpectedSession, 'error'>): boolean =>
  error === UNREPORTED || error === ONLY_METALLB

export const isUnknown = (session: Pick<ExpectedSession, 'error'>): boolean =>
  isOnFailedNode(session) || isUnreported(session)

export const listFailing = (sessions: readonly ExpectedSession[]): ExpectedSession[] =>
  sessions.filter((it) => isFailing(it) && !isUnreported(it))

/** Returns for example `2 of 2 established, unknown on w3`. */
export function countSessions(sessions: readonly ExpectedSession[]): string {
  const known = sessions.filter((it) => !isUnknown(it))
  const others = new Set(sessions.filter(isUnknown).map(({ node }) => node))
  const count = `${known.filter((it) => it.established).length} of ${known.length} established`
  if (others.size === 0) return count
  if (sessions.every(isUnreported)) return sessions[0]?.error ?? count
  return `${count}, unknown on ${formatList([...others])}`
}

/** Session of one node with one BGPPeer. */
export interface ExpectedSession {
  readonly peer: string
  readonly node: string
  readonly established: boolean
  /** RFC 3339; absent if the speaker reports no session. */
  readonly since?: string
  readonly error?: string | undefined
  /** Whether the BFD session is up; absent without BFD. */
  readonly bfdUp?: boolean | undefined
  /** As negotiated; 0: none. Absent without a session, and with frr-k8s. */
  readonly holdTimeSeconds?: number | undefined
  /** It has the settings from before an edit, and waits for its turn. */
  readonly outdated?: boolean | undefined
}

/** Returns the sessions that there should be, by peer and node. */
export function listSessions(
  snapshot: Snapshot,
  speakerViews: SpeakerViews,
  nodeStates: NodeStates,
): ExpectedSession[] {
  const { bgp, nodes, speakers, configurationStates } = snapshot
  const progress = findSwitch(snapshot)
  const isMetallb = !progress && hasOnlyMetallb(snapshot)
  const reported = new Map(configurationStates.map(({ node, bgpSessions }) => [node, bgpSessions]))
  // The view is newer: a speaker is ready as soon as it has its sessions, and writes them up to a second later.
  // During a switch, MetalLB's CRD may drop them, and `bgp`, to which the remedies refer, could not show what a view has.
  for (const [node, view] of speakerViews.available) {
    if (view.bgp && !progress) reported.set(node, view.bgp.map(toSessionState))
  }
  const expected = nodes
    .filter(({ name }) => speakers.has(name))
    .flatMap(({ name: node, labels }) =>
      peersOfNode(bgp.peers, labels).map(({ name: peer }) => ({ peer, node })),
    )
  const byPeer = Map.groupBy(expected, ({ peer }) => peer)
  return bgp.peers.flatMap(({ name }) =>
    (byPeer.get(name) ?? []).map(({ peer, node }): ExpectedSession => {
      if (isMetallb) return { peer, node, established: false, error: ONLY_METALLB }
      const session = reported.get(node)?.find((it) => it.peer === peer)
      if (progress && (!session || progress.metallbNodes.has(node))) {
        return { peer, node, established: false, error: UNREPORTED }
      }
      const error = 'the speaker reports no session: see its ConfigurationState'
      if (!session) return { peer, node, established: false, error }
      if (!nodeStates.hasFailed(node)) return { ...session, node }
      const silence = nodeStates.is(node, 'frozen') ? NODE_FROZEN : NODE_SILENT
      const failure = nodeStates.isSilent(node) ? silence : NODE_NOT_READY
      return { peer, node, established: false, since: session.since, error: failure }
    }),
  )
}
