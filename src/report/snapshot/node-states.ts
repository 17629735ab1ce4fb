/**
 * The state of each node, which all reports share. Kubernetes alone does not know it: it calls a failed node and its pods ready
 * for another 40 to 60 s. So `deriveState` first believes the speakers, then what they have recorded, and then the pod.
 */
import { isRunning, isStarting } from '../../core/cluster-objects/pods.ts'
import type { PodObject } from '../../core/cluster-objects/pods.ts'
import type { ReadFailure } from './read-result.ts'
import {
  NOT_READY_AFTER_MS,
  areSilencesReported,
  findReportedSilences,
  findTakeoverCauses,
} from './recorded-failures.ts'
import type { Snapshot } from './snapshot.ts'
import { hasJoined, isLiveMember } from './speaker-views.ts'
import type { SpeakerView, SpeakerViews } from './speaker-views.ts'

export type NodeState =
  | 'healthy'
  /** The pods could not be read, and nothing else shows a fault. */
  | 'unknown'
  /** The node has no speaker pod, for example because of a taint. */
  | 'noSpeaker'
  /** The speaker is not ready yet, and has not crashed. */
  | 'starting'
  /** The node works, but its speaker has stopped or cannot start. */
  | 'speakerDown'
  /** The speaker was silent within the last minute, and nothing shows whether it is back. */
  | 'recentlySilent'
  /** The kernel answers, but the speaker does not. The other processes of the node may hang, too. */
  | 'frozen'
  /** The node runs and reaches the API server, but no other speaker reaches it. */
  | 'cutOff'
  /** The node is off or has lost its network, and Kubernetes has not noticed it yet. */
  | 'unreachable'
  /** Kubernetes calls the node not ready, and there is no sign of life from its speaker. */
  | 'notReady'
  /** Kubernetes calls the node not ready, but its speaker runs, and can announce addresses. */
  | 'kubeletDown'

interface NodeFacts {
  readonly isNodeReady: boolean
  readonly arePodsKnown: boolean
  readonly pod: PodObject | undefined
  /** The answer of its speaker. */
  readonly view: SpeakerView | undefined
  /** Why there is no answer. It is undefined if the speaker was not queried. */
  readonly queryFailure: ReadFailure['kind']
  /** What the other queried speakers say. `absent`: they have forgotten the member, or never knew it. */
  readonly gossip: 'alive' | 'lost' | 'absent' | 'noWitness'
  /** Why the others have given it up, such as `nodeGone` or `speakerSilent`. */
  readonly causes: ReadonlySet<string>
  /** For how long its kernel has been silent, if a speaker reports that to the controller. */
  readonly silentMs: number | undefined
  /** A dead node would have such a report. */
  readonly expectsReport: boolean
}

function deriveState(facts: NodeFacts): NodeState {
  const { pod, view, queryFailure, gossip, causes, silentMs } = facts
  const isAlive = view !== undefined || gossip === 'alive'
  const isMissed = gossip === 'lost' || gossip === 'absent'
  const ofPod = judgePod(facts)
  const ifReady = (state: NodeState) => (ofPod === 'healthy' ? state : ofPod)

  if (!facts.isNodeReady) return isAlive ? 'kubeletDown' : 'notReady'
  if (isAlive) return isMissed && view && isAlone(view) ? ifReady('cutOff') : ofPod

  // The kubelet has answered, so the node is up, whatever the others remember.
  if (queryFailure === 'podSilent') return 'frozen'
  if (queryFailure === 'podClosed') return isMissed ? ifReady('speakerDown') : ofPod

  if (silentMs !== undefined) {
    // Kubernetes would have noticed such a long silence, unless the node still reaches the API server.
    const isLong = silentMs > 2 * NOT_READY_AFTER_MS
    // A failed port-forward counts more than that duration, which is wrong if the clocks of the user and the speaker differ.
    return isLong && queryFailure !== 'noPortForward' ? ifReady('cutOff') : 'unreachable'
  }
  if (causes.has('nodeGone')) {
    return isMissed || !facts.expectsReport ? 'unreachable' : ifReady('recentlySilent')
  }
  if (isMissed && causes.has('speakerSilent')) return 'frozen'
  // In a shutdown, the speaker leaves before the node falls silent. A pod that does not run has no port-forward on any node.
  if (isMissed && queryFailure === 'noPortForward' && pod && isRunning(pod)) return 'unreachable'
  if (gossip === 'lost') return ifReady('speakerDown')
  return causes.has('speakerSilent') || causes.has('dead') ? ifReady('recentlySilent') : ofPod
}

function judgePod({ pod, arePodsKnown }: NodeFacts): NodeState {
  if (!pod) return arePodsKnown ? 'noSpeaker' : 'unknown'
  if (pod.ready) return 'healthy'
  return isStarting(pod) ? 'starting' : 'speakerDown'
}

const isAlone = (view: SpeakerView): boolean =>
  hasJoined(view) && !view.gossip?.members.some((it) => it.name !== view.node && isLiveMember(it))

/** Returns a function that collects the facts of one node. */
function prepareFacts(snapshot: Snapshot, views: SpeakerViews): (node: string) => NodeFacts {
  const notReady = new Set(snapshot.nodes.flatMap((it) => (it.ready ? [] : it.name)))
  const queryFailures = new Map(snapshot.views.map(({ node, view }) => [node, view.kind]))
  const witnesses = [...views.available.values()].filter(hasJoined)
  const opinions = Map.groupBy(
    [...Map.groupBy(witnesses, ({ gossip }) => gossip)].flatMap(
      ([gossip, its]) =>
        gossip?.members.filter(({ name }) => its.some(({ node }) => node !== name)) ?? [],
    ),
    ({ name }) => name,
  )
  const silences = findReportedSilences(snapshot)
  const expectsReport = areSilencesReported(snapshot)
  const takeoverCauses = findTakeoverCauses(snapshot)
  const askOthers = (node: string): Pick<NodeFacts, 'gossip' | 'causes'> => {
    const members = opinions.get(node)
    if (members) {
      const causes = new Set(members.flatMap(({ deathCause }) => deathCause ?? []))
      return { gossip: members.some(isLiveMember) ? 'alive' : 'lost', causes }
    }
    const gossip = witnesses.some((it) => it.node !== node) ? 'absent' : 'noWitness'
    return { gossip, causes: takeoverCauses.get(node) ?? new Set() }
  }
  return (node) => ({
    isNodeReady: !notReady.has(node),
    arePodsKnown: snapshot.unavailable.pods === undefined,
    pod: snapshot.speakers.get(node),
    view: views.available.get(node),
    queryFailure: queryFailures.get(node),
    silentMs: silences.get(node),
    expectsReport,
    ...askOthers(node),
  })
}

export class NodeStates {
  /** All nodes, and those of speakers without a Node object, sorted by name. */
  readonly all: ReadonlyMap<string, NodeState>
  readonly #ofOthers: NodeState

  constructor(snapshot: Snapshot, views: SpeakerViews) {
    const factsOf = prepareFacts(snapshot, views)
    const names = new Set([...snapshot.nodes.map(({ name }) => name), ...snapshot.speakers.keys()])
    this.all = new Map([...names].sort().map((name) => [name, deriveState(factsOf(name))]))
    this.#ofOthers = snapshot.unavailable.pods === undefined ? 'noSpeaker' : 'unknown'
  }

  of(node: string): NodeState {
    return this.all.get(node) ?? this.#ofOthers
  }

  is(node: string, ...states: readonly NodeState[]): boolean {
    return states.includes(this.of(node))
  }

  /** Returns whether the speaker has started, and still runs as far as is known. */
  hasReadySpeaker(node: string): boolean {
    return this.is(node, 'healthy', 'recentlySilent', 'cutOff', 'kubeletDown')
  }

  /** Returns whether the node does not answer, although Kubernetes still calls it ready. */
  isSilent(node: string): boolean {
    return this.is(node, 'frozen', 'unreachable')
  }

  /** Returns whether the node itself has failed. What its speaker has written is old, and its logs cannot be read. */
  hasFailed(node: string): boolean {
    return this.isSilent(node) || this.is(node, 'notReady', 'kubeletDown')
  }
}
