/** Checks of `doctor` on BGP: sessions of all nodes, and other BGP daemons beside the speakers. */
import { isBfdPortTaken } from '../../core/bgp/session-errors.ts'
import { formatList } from '../../core/format-list.ts'
import { FREE_BFD_PORT } from '../explain/bgp-checks.ts'
import { fixNode } from '../explain/node-fixes.ts'
import { error, ok, unknown, warning } from '../findings.ts'
import type { Checks, Finding } from '../findings.ts'
import {
  countSessions,
  isOnFailedNode,
  isUnreported,
  listFailing,
} from '../snapshot/bgp-sessions.ts'
import type { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import { findSwitch } from '../snapshot/switch-progress.ts'
import { checkDaemons } from './bgp-daemon-checks.ts'
import { checkBgpSettings } from './bgp-settings-check.ts'
import type { ClusterEnvironment } from './environment.ts'

/** An error can name the address of its node, so there can be as many as nodes. */
const MAX_ERRORS = 5

/** Returns nothing if there is no BGPPeer. */
export function checkSpeakerBgp(index: SnapshotIndex, environment: ClusterEnvironment): Checks {
  const { bgp, flags } = index.snapshot
  if (bgp.peers.length === 0) return {}
  const hasOwnFrr = flags.usesFrrK8s || findSwitch(index.snapshot) !== undefined
  return {
    'BGP sessions': checkSessions(index),
    'BGP settings': [
      ...checkEdits(index),
      ...checkBgpSettings(bgp.peers, flags.usesFrrK8s, index.sessions),
    ],
    'other BGP daemons': checkDaemons(index.snapshot, environment, hasOwnFrr),
  }
}

function checkEdits({ sessions, snapshot }: SnapshotIndex): Finding[] {
  const outdated = sessions.filter((it) => it.outdated)
  return [...Map.groupBy(outdated, ({ peer }) => peer)].map(([peer, its]) => {
    const waiting = formatList(its.map(({ node }) => node))
    const turn = snapshot.bgpTurns.get(peer)
    const own = sessions.find((it) => it.peer === peer && it.node === turn)
    // Each turn has a moment without a session, but without an error.
    const isStopped = turn !== undefined && (!own || (!own.established && own.error !== undefined))
    return isStopped
      ? error(
          `an edit of BGPPeer/${peer} has stopped at ${turn}, which has no session; the previous settings stay in force on ${waiting}`,
          'correct the edit or take it back, unless the router has yet to follow: docs/bgp-failures.md#an-update-stops',
        )
      : warning(
          `an edit of BGPPeer/${peer} is not in force yet on ${waiting}${turn ? `; ${turn} has the turn` : ''}`,
          'wait until the controller has given each node its turn, or see the error of its session: docs/bgp-failures.md#changes-of-the-configuration',
        )
  })
}

/** The speakers connect to each peer, so their errors also say whether the port of the router is reachable. */
function checkSessions(index: SnapshotIndex): Finding {
  const { snapshot, sessions } = index
  const missing = snapshot.unavailable.configurationStates ?? snapshot.unavailable.nodes
  if (missing !== undefined) return unknown(missing)
  const failing = listFailing(sessions)
  const count = countSessions(sessions)
  if (failing.length === 0) return (sessions.some(isUnreported) ? unknown : ok)(count)
  const byError = Map.groupBy(
    failing,
    ({ peer, error = 'not established yet' }) => `${peer}: ${error}`,
  )
  const errors = [...byError].map(
    ([error, its]) => `${error} (${formatList(its.map((it) => it.node))})`,
  )
  const [first] = failing
  const remedy =
    first && failing.every(isOnFailedNode)
      ? fixNode(index, first.node).remedy
      : failing.every((it) => isBfdPortTaken(it.error))
        ? FREE_BFD_PORT
        : 'see kubectl bellwether bgp, and the table of errors in docs/bgp.md'
  const more = errors.length > MAX_ERRORS ? [`${errors.length - MAX_ERRORS} more`] : []
  return error([count, ...errors.slice(0, MAX_ERRORS), ...more].join('; '), remedy)
}
