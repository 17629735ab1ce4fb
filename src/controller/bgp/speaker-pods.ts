/** What the status of a BGPPeer depends on in the pod of a speaker. */
import { hasEnded, parsePodObject } from '../../core/cluster-objects/pods.ts'
import type { KubeObject } from '../../ports/cluster.ts'

export interface SpeakerPod {
  readonly node: string
  readonly ready: boolean
  /** Its sessions are about to end, whatever it reports. */
  readonly isDeleted: boolean
  /** Of the pod template, as the speaker gets it in `--pod-revision`. */
  readonly revision: string | undefined
}

/** Returns undefined for other pods, and for one that will never run again. */
export function parseSpeakerPod(object: KubeObject): SpeakerPod | undefined {
  const pod = parsePodObject(object)
  if (pod?.component !== 'speaker' || hasEnded(object)) return undefined
  const { deletionTimestamp, labels } = object.metadata
  return {
    node: pod.node,
    ready: pod.ready,
    isDeleted: deletionTimestamp !== undefined,
    revision: labels?.['controller-revision-hash'],
  }
}
