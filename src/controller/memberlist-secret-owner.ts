/**
 * Makes the DaemonSet of the speakers the second owner of the gossip Secret. With the Deployment as only owner, as in
 * MetalLB, a replaced Deployment would take the Secret with it, and a new key would split the running speakers.
 */
import * as z from 'zod'
import { parsePodObject } from '../core/cluster-objects/pods.ts'
import { hasStatus } from '../ports/cluster.ts'
import type { Cluster, KubeObject } from '../ports/cluster.ts'
import { PODS, SECRETS } from '../ports/resources.ts'

const daemonSetReference = z.looseObject({
  apiVersion: z.string(),
  kind: z.literal('DaemonSet'),
  name: z.string(),
  uid: z.string(),
})

/** Returns false if there is no speaker yet, or if the Secret has just changed: then try again later. */
export async function addDaemonSetOwner(cluster: Cluster, secret: KubeObject): Promise<boolean> {
  const { namespace = '', ownerReferences = [] } = secret.metadata
  // A Secret without any owner belongs to the user.
  const isComplete = ownerReferences.some((it) => daemonSetReference.safeParse(it).success)
  if (ownerReferences.length === 0 || isComplete) return true
  try {
    const pods = await cluster.list(PODS, { namespace })
    const speaker = pods.find((pod) => parsePodObject(pod)?.component === 'speaker')
    const [found] = (speaker?.metadata.ownerReferences ?? []).flatMap(
      (it) => daemonSetReference.safeParse(it).data ?? [],
    )
    if (!found) return false
    const { apiVersion, kind, name, uid } = found
    const reference = { apiVersion, kind, name, uid, blockOwnerDeletion: false }
    const metadata = { ...secret.metadata, ownerReferences: [...ownerReferences, reference] }
    await cluster.update(SECRETS, { ...secret, metadata })
    return true
  } catch (error) {
    // Roles that a user maintains may permit neither.
    if (hasStatus(error, 403)) return true
    // Both controllers of a new installation try this at the same time.
    if (hasStatus(error, 409)) return false
    throw error
  }
}
