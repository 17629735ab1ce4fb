/** BGP sessions that there should be, with the state that the speakers report. */
import { anySelectorMatches } from '../../core/config/label-selector.ts'
import { formatList } from '../../core/format-list.ts'
import type { Snapshot } from './snapshot.ts'

const NODE_NOT_READY = 'node not ready'
const NODE_SILENT = 'node does not answer'

/** A failed node reports nothing, but can still have a session on a second link. */
export const isOnFailedNode = ({ error }: Pick<ExpectedSession, 'error'>): boolean =>
  error === NODE_NOT_READY || error === NODE_SILENT

/** Returns for example `2 of 2 established, unknown on w3`. */
export function countSessions(sessions: readonly ExpectedSession[]): string {
  const known = sessions.filter((it) => !isOnFailedNode(it))
  const failed = new Set(sessions.filter(isOnFailedNode).map(({ node }) => node))
  const count = `${known.filter((it) => it.established).length} of ${known.length} established`
  return failed.size > 0 ? `${count}, unknown on ${formatList([...failed])}` : count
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
}

/** Returns the sessions that there should be, by peer and node. */
export function listSessions(snapshot: Snapshot, deadNodes: readonly string[]): ExpectedSession[] {
  const { bgp, nodes, speakers, configurationStates } = snapshot
  const reported = new Map(
    configurationStates.flatMap(({ node, bgpSessions }) =>
      bgpSessions.map((session) => [`${session.peer} ${node}`, session] as const),
    ),
  )
  return bgp.peers.flatMap(({ name: peer, spec }) =>
    nodes
      .filter(({ name }) => speakers.has(name))
      .filter(({ labels }) => anySelectorMatches(spec.nodeSelectors ?? [], labels))
      .map(({ name: node, ready }): ExpectedSession => {
        const session = reported.get(`${peer} ${node}`)
        const error = 'the speaker reports no session: see its ConfigurationState'
        if (!session) return { peer, node, established: false, error }
        if (ready && !deadNodes.includes(node)) return { ...session, node }
        const failure = ready ? NODE_SILENT : NODE_NOT_READY
        return { ...session, node, established: false, error: failure, bfdUp: undefined }
      }),
  )
}
