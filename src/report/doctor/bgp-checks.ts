/** Checks of `doctor` on BGP: sessions of all nodes, and other BGP daemons beside the speakers. */
import { isFailing } from '../../core/bgp/peer-status.ts'
import { formatList } from '../../core/format-list.ts'
import { error, ok, unknown } from '../findings.ts'
import type { Checks, Finding } from '../findings.ts'
import type { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import { checkBgpSettings } from './bgp-settings-check.ts'
import type { ClusterEnvironment, Workload } from './environment.ts'

/** Returns nothing if there is no BGPPeer. */
export function checkSpeakerBgp(index: SnapshotIndex, environment: ClusterEnvironment): Checks {
  const { bgp, flags } = index.snapshot
  if (bgp.peers.length === 0) return {}
  const sessions = checkSessions(index)
  const others = checkDaemons(environment, flags.usesFrrK8s, sessions.status !== 'ok')
  return {
    'BGP sessions': sessions,
    'BGP settings': checkBgpSettings(bgp.peers, flags.usesFrrK8s),
    'other BGP daemons': others,
  }
}

/** The speakers connect to each peer, so their errors also say whether the port of the router is reachable. */
function checkSessions({ snapshot, sessions }: SnapshotIndex): Finding {
  const missing = snapshot.unavailable.configurationStates ?? snapshot.unavailable.nodes
  if (missing !== undefined) return unknown(missing)
  const failing = sessions.filter(isFailing)
  const count = `${sessions.filter((it) => it.established).length} of ${sessions.length} established`
  if (failing.length === 0) return ok(count)
  const byError = Map.groupBy(
    failing,
    ({ peer, error = 'not established yet' }) => `${peer}: ${error}`,
  )
  const errors = [...byError].map(
    ([error, its]) => `${error} (${formatList(its.map((it) => it.node))})`,
  )
  const remedy = 'see kubectl bellwether bgp, and the table of errors in docs/bgp.md'
  return error([count, ...errors].join('; '), remedy)
}

const DAEMONS: readonly (readonly [name: string, matches: (workload: Workload) => boolean])[] = [
  ['FRR', ({ images }) => images.some((image) => /\bfrr-k8s\b|\bfrrouting\/frr\b/.test(image))],
  ['Calico', ({ env }) => env['CLUSTER_TYPE']?.split(',').includes('bgp') === true],
  ['kube-router', ({ images }) => images.some((image) => /\bkube-router\b/.test(image))],
]

/** A router accepts one session from each address. `isFailing`: some session is not established. */
function checkDaemons(
  { workloads, ciliumConfig }: ClusterEnvironment,
  usesFrrK8s: boolean,
  isFailing: boolean,
): Finding {
  if (workloads.unavailable !== undefined) return unknown(workloads.unavailable)
  const found = [
    ...DAEMONS.filter(([, matches]) => workloads.value.some(matches))
      .map(([daemon]) => daemon)
      .filter((daemon) => !usesFrrK8s || daemon !== 'FRR'),
    ...(ciliumConfig.value?.['enable-bgp-control-plane'] === 'true' ? ['Cilium'] : []),
  ]
  if (found.length === 0) return ok('none known')
  const remedy =
    'set sourceAddress in the BGPPeer, or remove the peer of the other daemon, if both peer with the same router: it accepts one session from each address'
  return { status: isFailing ? 'warning' : 'ok', text: `${found.join(', ')} on the nodes`, remedy }
}
