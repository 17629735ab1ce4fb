/**
 * Deletes the FRRConfiguration that MetalLB or an earlier `--bgp-backend=frr-k8s` left for this node: FRR would keep its
 * sessions, and a router accepts one from each address.
 */
import { FailureLog } from '../../adapters/process/failure-log.ts'
import { WorkQueue } from '../../adapters/process/work-queue.ts'
import { frrConfigurationName } from '../../core/frr-k8s/objects.ts'
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import { hasStatus } from '../../ports/cluster.ts'
import { FRR_CONFIGURATIONS } from '../../ports/resources.ts'
import type { FrrConfigurationOptions } from './frr-configuration-writer.ts'

const MAX_RETRY_MS = 30_000

/** Returns a function that deletes it once. Call it when the routes of this node are known, so that they replace those of FRR. */
export function formerFrrConfiguration(
  { cluster, clock, log, signal }: ClusterDeps,
  { node, namespace }: FrrConfigurationOptions,
  onDeleted: () => void,
): () => void {
  const failureLog = new FailureLog(clock, log, 'frr-configuration-delete-failed')
  const options = { clock, failureLog, signal, maxRetryMs: MAX_RETRY_MS }
  const queue = new WorkQueue(options, async (name) => {
    try {
      await cluster.delete(FRR_CONFIGURATIONS, { namespace, name })
      log.info('frr-configuration-deleted', { namespace, configuration: name })
      onDeleted()
    } catch (error) {
      // 404: there is none. 403: the role is missing; `doctor` names the object.
      if (!hasStatus(error, 403, 404)) throw error
    }
  })
  let isStarted = false
  return () => {
    if (!isStarted) queue.add(frrConfigurationName(node))
    isStarted = true
  }
}
