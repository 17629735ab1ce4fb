/** Finds the ServiceBGPStatuses that an earlier process has left. They stay with their pod, also if BGP was removed meanwhile. */
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import { hasStatus } from '../../ports/cluster.ts'
import { SERVICE_BGP_STATUSES } from '../../ports/resources.ts'
import { ofNode } from './bgp-status-writer.ts'

/** Resolves with true also if the API server does not answer. */
export async function mayHaveBgpStatuses(
  { cluster }: Pick<ClusterDeps, 'cluster'>,
  { namespace, self }: { readonly namespace: string; readonly self: string },
): Promise<boolean> {
  try {
    const scope = { namespace, labelSelector: ofNode(self) }
    return (await cluster.list(SERVICE_BGP_STATUSES, scope)).length > 0
  } catch (error) {
    // Without the definition or the permission, no speaker has written one.
    return !hasStatus(error, 403, 404)
  }
}
