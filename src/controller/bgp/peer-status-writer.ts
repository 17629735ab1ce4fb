/**
 * Writes the status of BGPPeers. Each speaker reports its sessions in its own ConfigurationState, so only one
 * program writes a BGPPeer, however many nodes have a session with it.
 */
import { isDeepStrictEqual } from 'node:util'
import * as z from 'zod'
import { parseInto } from '../../adapters/kubernetes/parse-into.ts'
import { FailureLog } from '../../adapters/process/failure-log.ts'
import { InformerGroup } from '../../adapters/kubernetes/informer-group.ts'
import { onceWithin } from '../../adapters/process/once-per-turn.ts'
import { WorkQueue } from '../../adapters/process/work-queue.ts'
import { updateLastSessions } from '../../core/bgp/last-sessions.ts'
import { selectsNode } from '../../core/bgp/node-config.ts'
import { buildPeerStatus } from '../../core/bgp/peer-status.ts'
import type { NodeSession } from '../../core/bgp/peer-status.ts'
import { chooseTurn } from '../../core/bgp/turns.ts'
import { findCondition } from '../../core/config/conditions.ts'
import { canonicalJson } from '../../core/config/config-problem.ts'
import { bgpPeerStatus } from '../../core/config/crd/bgp-peer.ts'
import { configurationStateStatus, nodeOfState } from '../../core/config/crd/configuration-state.ts'
import type { Labels } from '../../core/config/label-selector.ts'
import { memoize } from '../../core/memoize.ts'
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import { hasStatus } from '../../ports/cluster.ts'
import type { Change, KubeObject } from '../../ports/cluster.ts'
import { BGP_PEERS, CONFIGURATION_STATES, NODES } from '../../ports/resources.ts'
import { parseSpeakerPod } from './speaker-pods.ts'
import type { SpeakerPod } from './speaker-pods.ts'

/** Many sessions change together, for example when a router restarts. */
const MIN_INTERVAL_MS = 1000

interface NodeFacts {
  readonly labels: Labels
  /** Undefined for a node that is ready, or whose state is not known. '': the condition has no time. */
  readonly notReadySince: string | undefined
}

type Sessions = ReadonlyMap<string, readonly NodeSession[]>

export interface PeerStatusWriter extends Pick<WorkQueue, 'idle'> {
  /** Takes each change of a pod of the namespace. */
  onPodChange(change: Change): void
}

/** `onSessions`: called with the sessions by name of the BGPPeer. */
export function writePeerStatuses(
  deps: ClusterDeps,
  namespace: string,
  onSessions: (sessions: Sessions) => void = () => undefined,
): PeerStatusWriter {
  const { cluster, clock, log, signal } = deps
  /** Sessions that the speakers report, by ConfigurationState. */
  const reported = new Map<string, readonly NodeSession[]>()
  /** All nodes, by name. The speakers of those that are not ready report no change. */
  const nodes = new Map<string, NodeFacts>()
  const pods = new Map<string, SpeakerPod>()
  /** Those pods by node. */
  let speakers: ReadonlyMap<string, readonly SpeakerPod[]> = new Map()
  /** By name of the BGPPeer. */
  let sessions: Sessions = new Map()

  const failureLog = new FailureLog(clock, log, 'peer-status-write-failed')
  const queue = new WorkQueue({ clock, failureLog, signal, keyField: 'peer' }, async (name) => {
    const object = peers.objects.get(`${namespace}/${name}`)
    if (!object) return
    builtWith.set(object, listInputs(object))
    const status = buildStatus(object)
    if (canonicalJson(object['status']) === canonicalJson(status)) return
    const patch = {
      // The status depends on the stored one: an old version could give two nodes the turn.
      metadata: { resourceVersion: object.metadata.resourceVersion },
      // Null removes a field that is no longer in `status`.
      status: { bfdUpNodes: null, turn: null, ...status },
    }
    try {
      await cluster.patch(BGP_PEERS, { namespace, name }, patch, { subresource: 'status' })
    } catch (error) {
      if (!hasStatus(error, 404, 409)) throw error
      queue.addAfterWatch(name)
    }
  })

  const buildStatus = (peer: KubeObject) => {
    const stored = statusOf(peer)
    const its = sessions.get(peer.metadata.name) ?? []
    const established = new Map(its.filter((it) => it.established).map((it) => [it.node, it]))
    const podsOf = (node: string) => speakers.get(node) ?? []
    const lastSessions = updateLastSessions(
      stored?.lastSessions ?? [],
      // The report can still be that of the previous pod, but a pod that has lost the session does not become ready.
      [...established.values()].map(({ node, since }) => {
        const revision = podsOf(node).find(({ ready }) => ready)?.revision
        return { node, since, revision }
      }),
      (node) => nodes.has(node),
    )
    const isReady = (node: string) => nodes.get(node)?.notReadySince === undefined
    const hasSession = ({ node, name }: SpeakerPod) =>
      established.has(node) && (established.get(node)?.pod ?? name) === name
    const restarting = lastSessions.filter(
      ({ node }) =>
        podsOf(node).some((it) => it.isDeleted || (!it.ready && !hasSession(it))) &&
        isReady(node) &&
        selectsNode(peer, nodes.get(node)?.labels ?? {}),
    )
    const facts = {
      sessions: its.filter(({ node }) => isReady(node)),
      restarting,
      isEdited: its.some(({ outdated }) => outdated),
    }
    const turn = chooseTurn(stored?.turn, facts, Date.now())
    return { ...buildPeerStatus(its), lastSessions, ...(turn && { turn }) }
  }

  /** Returns what the status of this version of a BGPPeer depends on. */
  const listInputs = (peer: KubeObject): unknown => {
    const its = sessions.get(peer.metadata.name) ?? []
    const named = [...its, ...(statusOf(peer)?.lastSessions ?? [])]
    return [its, named.map(({ node }) => [nodes.get(node), speakers.get(node)])]
  }
  /** The inputs when the status was last built. A Node can change between `update` and that moment, and change back. */
  const builtWith = new WeakMap<KubeObject, unknown>()

  const update = onceWithin(clock, MIN_INTERVAL_MS, () => {
    const all = [...reported.values()].flat().map((session) => {
      const since = nodes.get(session.node)?.notReadySince
      if (!since) return session
      return { ...session, established: false, since, error: 'node not ready' }
    })
    sessions = Map.groupBy(all, ({ peer }) => peer)
    speakers = Map.groupBy(pods.values(), ({ node }) => node)
    onSessions(sessions)
    for (const peer of peers.objects.values()) {
      if (!isDeepStrictEqual(builtWith.get(peer), listInputs(peer))) queue.add(peer.metadata.name)
    }
  })
  const onChange = () => {
    if (informers.synced && peers.objects.size > 0) update()
  }
  const informers: InformerGroup = new InformerGroup(deps, onChange)
  const peers = informers.watch(BGP_PEERS, { namespace }, () => undefined)
  informers.watch(CONFIGURATION_STATES, { namespace }, parseInto(reported, parseSessions))
  informers.watch(NODES, {}, parseInto(nodes, parseNode))
  const setPod = parseInto(pods, parseSpeakerPod)
  return {
    idle: () => queue.idle(),
    onPodChange(change) {
      if (setPod(change) !== 'unchanged') onChange()
    },
  }
}

const statusOf = memoize(({ status }: KubeObject) => bgpPeerStatus.safeParse(status).data)

const ownedByPod = z.object({ kind: z.literal('Pod'), name: z.string() })

/** Returns undefined for a ConfigurationState without sessions. */
function parseSessions({ metadata, status }: KubeObject): readonly NodeSession[] | undefined {
  const node = nodeOfState(metadata)
  const sessions = configurationStateStatus.safeParse(status).data?.bgpSessions ?? []
  if (node === undefined || sessions.length === 0) return undefined
  const pod = ownedByPod.safeParse(metadata.ownerReferences?.[0]).data?.name
  return sessions.map((session) => ({ ...session, node, ...(pod && { pod }) }))
}

function parseNode(node: KubeObject): NodeFacts {
  const ready = findCondition(node, 'Ready')
  const notReadySince = ready && !ready.isTrue ? ready.since : undefined
  return { labels: node.metadata.labels ?? {}, notReadySince }
}
