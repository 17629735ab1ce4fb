/** Reports to the election which node has owned the addresses of a Service, according to its ServiceL2Statuses. */
import type { Clock } from '../../ports/clock.ts'
import type { KubeObject } from '../../ports/cluster.ts'
import { DelayedReports } from './delayed-reports.ts'
import type { StatusListener } from './service-status-writer.ts'
import { reportedNodeOf } from './status-object.ts'

/**
 * Time in which an owner writes a deleted status again, or the next owner its own. An address without a home node follows
 * its status, and would move in each such gap.
 */
const STATUS_GAP_MS = 3000

export interface OwnerCallbacks {
  /** Called with the node of each status; undefined: the Service has had none for STATUS_GAP_MS. */
  onReported?(service: string, node: string | undefined, object?: KubeObject): void
  /** Called with the node of a deleted status. */
  onDeleted?(service: string, node: string): void
  /** Called with the node whose status is left after a deletion. The deleted one may have been written later. */
  onOnlyStatus?(service: string, node: string, object: KubeObject): void
}

export function reportOwners(clock: Clock, callbacks: OwnerCallbacks): StatusListener {
  const gapTimers = new DelayedReports(clock, STATUS_GAP_MS)
  return (service, listStatuses, change) => {
    const node = change && reportedNodeOf(change.object)
    if (node && change.kind === 'upsert') callbacks.onReported?.(service, node, change.object)
    if (change?.kind === 'delete') {
      if (node) callbacks.onDeleted?.(service, node)
      const [only, second] = listStatuses().filter(reportedNodeOf)
      const remaining = only && reportedNodeOf(only)
      if (remaining && !second) callbacks.onOnlyStatus?.(service, remaining, only)
    }
    if (listStatuses().length > 0) return gapTimers.cancel(service)
    gapTimers.startOnce(service, () => {
      gapTimers.cancel(service)
      if (listStatuses().length === 0) callbacks.onReported?.(service, undefined)
    })
  }
}
