/** What the status of a BGPPeer depends on in the pod of a speaker. */
import { hasEnded, parsePodObject } from '../../core/cluster-objects/pods.ts'
import type { KubeObject } from '../../ports/cluster.ts'

export interface SpeakerPod {
  readonly name: string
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
  return {
    name: pod.name,
    node: pod.node,
    ready: pod.ready,
    isDeleted: !!pod.deleted,
    revision: object.metadata.labels?.['controller-revision-hash'],
  }
}
