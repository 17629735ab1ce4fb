/** BGP sessions that there should be, with the state that the speakers report. */
import { anySelectorMatches } from '../../core/config/label-selector.ts'
import type { Snapshot } from './snapshot.ts'

export const NODE_NOT_READY = 'node not ready'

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
export function listSessions(snapshot: Snapshot): ExpectedSession[] {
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
        return ready
          ? { ...session, node }
          : { ...session, node, established: false, error: NODE_NOT_READY, bfdUp: undefined }
      }),
  )
}
