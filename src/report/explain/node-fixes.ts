/** Remedies for a node, the same in all reports: so one cause is one problem. */
import { EXCLUDE_LABEL } from '../../core/election/candidates/eligibility.ts'
import type { NodeObject } from '../../core/cluster-objects/objects.ts'
import type { PodObject } from '../../core/cluster-objects/pods.ts'
import { memoize } from '../../core/memoize.ts'
import { parseAdvice } from '../../core/reasons/advice.ts'
import type { Remedy } from '../../core/reasons/advice.ts'
import { DRAIN_VALUE, TALOS_PAGE } from '../drain.ts'
import type { Fix } from '../findings.ts'
import { canSplitGossip } from '../snapshot/network-problems.ts'
import type { NetworkProblem } from '../snapshot/network-problems.ts'
import type { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import type { Snapshot } from '../snapshot/snapshot.ts'

export const repairNode = (name: string): Fix => ({
  object: `Node/${name}`,
  remedy: `repair node ${name}`,
})

export const resumeNode = (name: string): Fix => ({
  object: `Node/${name}`,
  remedy: `check whether node ${name} or its speaker is paused or overloaded`,
})

export const fixNetwork = (
  { namespace }: Pick<Snapshot, 'namespace'>,
  { node, remedy }: NetworkProblem,
): Fix => ({
  object: node === undefined ? `DaemonSet/${namespace}/speaker` : `Node/${node}`,
  remedy,
})

export const isDrained = ({ labels }: Pick<NodeObject, 'labels'>): boolean =>
  labels[EXCLUDE_LABEL] === DRAIN_VALUE

/** `node`: excluded by its label. */
export function includeNode(node: Pick<NodeObject, 'name' | 'labels' | 'isExcludedByTalos'>): Fix {
  const { name } = node
  const remedy: Remedy = isDrained(node)
    ? `end the drain of node ${name}: kubectl bellwether undrain ${name}`
    : node.isExcludedByTalos
      ? `remove the label from the machine configuration of node ${name}, from which Talos restores it: ${TALOS_PAGE}`
      : `remove the label from node ${name}: kubectl label node ${name} ${EXCLUDE_LABEL}-`
  return { object: `Node/${name}`, remedy }
}

/** Returns the problem by which the speakers explain why they do not reach a node, such as a blocked port or another key. */
export const findCauseOfCut = (
  { networkProblems }: SnapshotIndex,
  node: string,
): NetworkProblem | undefined =>
  networkProblems.find(
    (it) => canSplitGossip(it) && (it.node === node || it.reportedBy.includes(node)),
  )

const podsByAddress = memoize((speakers: Snapshot['speakers']) =>
  Map.groupBy(speakers.values(), ({ address }) => address),
)

/** Returns the fix for the Node that a renamed or replaced machine has left, if a working speaker has its address. */
function deleteFormerNode({ snapshot, nodeStates }: SnapshotIndex, node: string): Fix | undefined {
  const address = snapshot.speakers.get(node)?.address
  if (!address || !nodeStates.is(node, 'notReady')) return undefined
  const pods = podsByAddress(snapshot.speakers).get(address)
  const successor = pods?.find((it) => nodeStates.hasReadySpeaker(it.node))?.node
  if (successor === undefined) return undefined
  return {
    object: `Node/${node}`,
    remedy: `delete the old Node and its pods if ${successor} has replaced ${node}, whose address ${address} it has: kubectl delete node ${node}`,
  }
}

/** Returns the fix for a node that is not healthy. The log of a pod on a failed node cannot be read. */
export function fixNode(index: SnapshotIndex, node: string): Fix {
  const { snapshot, nodeStates } = index
  const { namespace, speakers } = snapshot
  if (nodeStates.is(node, 'frozen', 'recentlySilent')) return resumeNode(node)
  if (nodeStates.is(node, 'cutOff')) {
    const cause = findCauseOfCut(index, node)
    if (cause) return fixNetwork(snapshot, cause)
    return {
      object: `Node/${node}`,
      remedy: `check the network between node ${node} and the other nodes, including TCP and UDP port 7946`,
    }
  }
  if (nodeStates.hasFailed(node)) return deleteFormerNode(index, node) ?? repairNode(node)
  const pod = speakers.get(node)
  if (pod) return { object: `Pod/${namespace}/${pod.name}`, remedy: podRemedy(pod, namespace) }
  return createSpeakers(snapshot, speakers.size === 0 ? 'there is' : `node ${node} has`)
}

/** `subject`: of the sentence `… no speaker`. */
export function createSpeakers({ namespace, clues }: Snapshot, subject = 'there is'): Fix {
  const refusal = clues?.speakerRefusal
  const remedy: Remedy =
    refusal === undefined
      ? `find out why ${subject} no speaker: kubectl -n ${namespace} describe daemonset speaker`
      : refusal.includes('violates PodSecurity')
        ? `let Pod Security admit the speakers: kubectl label --overwrite namespace ${namespace} pod-security.kubernetes.io/enforce=privileged`
        : `let the DaemonSet create the speakers: ${refusal}`
  return { object: `DaemonSet/${namespace}/speaker`, remedy }
}

/** Returns the command that prints the log of the speaker of a node. */
export const speakerLog = ({ snapshot }: SnapshotIndex, node: string): string =>
  `kubectl -n ${snapshot.namespace} logs ${snapshot.speakers.get(node)?.name ?? 'ds/speaker'}`

export function podRemedy(pod: PodObject, namespace: string): Remedy {
  const { name, component, node, crashMessage = '' } = pod
  const place = component === 'speaker' ? ` of node ${node}` : ''
  const kubectl = `kubectl -n ${namespace}`
  const fallback: Remedy = `find out why the ${component}${place} is not ready: ${kubectl} describe pod ${name}, ${kubectl} logs ${name}`
  return parseAdvice(crashMessage, fallback).remedy
}
