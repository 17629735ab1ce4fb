/** Checks of frr-k8s before each of the two upgrades: it carries all routes through the first, and most through the second. */
import * as z from 'zod'
import { parseNodeBgp } from '../../../core/bgp/node-config.ts'
import { labels, listOf } from '../../../core/config/crd/schema.ts'
import { toLabelValue } from '../../../core/config/fit-name.ts'
import type { ConfigObjects } from '../../../core/config/parse/config.ts'
import { formatList } from '../../../core/format-list.ts'
import { buildFrrConfiguration } from '../../../core/frr-k8s/frr-configuration.ts'
import { SESSION_NODE_LABEL, bgpSessionState } from '../../../core/frr-k8s/objects.ts'
import { toPeerId } from '../../../core/frr-k8s/session-status.ts'
import { error, ok, unknown, warning } from '../../../report/findings.ts'
import type { Checks, Finding, Findings } from '../../../report/findings.ts'
import { SnapshotIndex } from '../../../report/snapshot/snapshot-index.ts'
import type { ReadResult } from '../../../report/snapshot/read-result.ts'
import type { Snapshot } from '../../../report/snapshot/snapshot.ts'
import { quote } from '../../../report/text/shell.ts'
import type { Installation } from './installation.ts'
import { kubectl } from './steps.ts'

export type SessionStates = ReadResult<readonly unknown[]>

export const checkFrrK8s = (
  installation: Installation,
  snapshot: Snapshot,
  states: SessionStates,
): Checks => ({
  'FRR sessions': checkFrrSessions(snapshot, states),
  'FRR resources': checkCpuRequest(installation),
})

const sessionState = bgpSessionState.extend({ metadata: z.object({ labels }) })

/** A speaker waits only for its own session, so a rollout would go on beside a node without one. */
function checkFrrSessions(snapshot: Snapshot, states: SessionStates): Findings {
  if (!states.value?.length) {
    const reason = states.unavailable ?? 'frr-k8s reports no BGPSessionState'
    return { ...unknown(reason), remedy: 'check on the router that each node has its sessions' }
  }
  const established = new Set(
    states.value
      .flatMap((it) => sessionState.safeParse(it).data ?? [])
      .filter(({ status }) => status.bgpStatus === 'Established')
      .map(({ metadata, status }) =>
        [metadata.labels[SESSION_NODE_LABEL], status.vrf, status.peer].join(' '),
      ),
  )
  const sessions = new SnapshotIndex(snapshot).sessions
  const findings = snapshot.bgp.peers.flatMap(({ name, spec }) => {
    const down = sessions
      .filter(({ peer }) => peer === name)
      .map(({ node }) => node)
      .filter((it) => !established.has([toLabelValue(it), spec.vrf, toPeerId(spec)].join(' ')))
    if (down.length === 0) return []
    return error(
      `no session with ${name} on ${formatList(down)}: an address can lose its last route while another speaker is replaced`,
      'repair these sessions first; frr-k8s reports a change up to 2 min later',
    )
  })
  return findings.length > 0
    ? findings
    : ok(`frr-k8s reports all ${sessions.length} as established`)
}

const resources = z.object({ requests: labels, limits: labels }).prefault({})
const podSpec = z.object({ containers: listOf(z.object({ name: z.string(), resources })) })
const daemonSet = z.object({
  metadata: z.object({ name: z.string() }),
  spec: z.object({ template: z.object({ spec: podSpec }) }),
})

function checkCpuRequest({ frrK8s, workloads, namespace, speaker }: Installation): Findings {
  const frr = workloads
    .flatMap((it) => daemonSet.safeParse(it).data ?? [])
    .find(({ metadata }) => metadata.name === frrK8s)
    ?.spec.template.spec.containers.find(({ name }) => name === 'frr')
  // Without a request, Kubernetes takes the limit.
  if (!frr || 'cpu' in { ...frr.resources.requests, ...frr.resources.limits }) return undefined
  const cost = speaker.isBellwether
    ? 'With connection forwarding, open connections survive that'
    : 'That breaks most open connections, so choose a quiet time'
  return warning(
    'FRR has no CPU request: while new pods start on busy nodes, all of them can lose their sessions together',
    `set one only if the nodes are busy, since this restarts FRR on each node. ${cost}. If a tool such as Flux or Argo CD manages frr-k8s, change its source. Otherwise: kubectl -n ${namespace} set resources daemonset/${frrK8s} -c frr --requests=cpu=100m`,
  )
}

/** Returns one command, which prints no password. MetalLB refuses a BGPPeer with both fields. */
function movePassword(installation: Installation, peer: string): string {
  const [object, name] = [quote(`bgppeers.metallb.io/${peer}`), `${peer}-password`]
  const patch = JSON.stringify({ spec: { password: null, passwordSecret: { name } } })
  const [read, create, replace] = [
    `get ${object} -o jsonpath='{.spec.password}'`,
    `create secret generic ${quote(name)} --type=kubernetes.io/basic-auth --from-file=password=/dev/stdin`,
    `patch ${object} --type=merge -p ${quote(patch)}`,
  ].map((it) => kubectl(installation, it))
  return `${read} | ${create} && ${replace}`
}

/** Returns an error for the first BGPPeer whose sessions the first upgrade would end. */
export function findRefusedPeer(
  installation: Installation,
  { nodes, config }: Snapshot,
  objects: ConfigObjects,
): Finding | undefined {
  const pools = [...config.pools.values()]
  for (const node of nodes) {
    const { peers } = parseNodeBgp(objects, pools, node.labels).config
    for (const [peer, reason] of buildFrrConfiguration(node.name, peers, new Map()).refused) {
      const hasPassword = peers.some(({ name, spec }) => name === peer && spec.password)
      return error(
        `the first upgrade leaves the sessions to frr-k8s, and would end those with ${peer}: ${reason}`,
        hasPassword
          ? `move the password into a Secret, and run preflight again. If a tool manages the BGPPeer, change its source. Otherwise: ${movePassword(installation, peer)}`
          : `correct BGPPeer/${peer}, and run preflight again`,
      )
    }
  }
  return undefined
}
