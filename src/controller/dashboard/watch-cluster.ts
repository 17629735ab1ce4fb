/** Watches the objects of the dashboard. */
import { identityOf } from '../../adapters/kubernetes/reflector-store.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Cluster } from '../../ports/cluster.ts'
import { SNAPSHOT_RESOURCES, scopeOf } from '../../ports/resources.ts'
import type { DashboardModel } from '../../report/dashboard/dashboard-model.ts'
import { SNAPSHOT_PARTS } from '../../report/snapshot/snapshot.ts'
import type { SnapshotPart } from '../../report/snapshot/snapshot.ts'
import { monitorFreshness } from './freshness.ts'

const NOT_LISTED =
  'not listed yet; if this persists, apply manifests/dashboard/dashboard.yaml, which contains the permission'

/** Without them, some problems and earlier failovers are missing. */
const OPTIONAL: readonly SnapshotPart[] = ['bgpStatuses', 'endpointSlices', 'events', 'nodeEvents']

const EVENTS_OF: { readonly [P in SnapshotPart]?: string } = {
  events: 'involvedObject.kind=Service',
  nodeEvents: 'involvedObject.kind=Node',
}

/** Returns whether all required objects have been listed. Ends with `signal`. */
export function watchCluster(
  { cluster, clock }: { readonly cluster: Pick<Cluster, 'watch' | 'get'>; readonly clock: Clock },
  namespace: string,
  model: DashboardModel,
  onChange: () => void,
  signal: AbortSignal,
): () => boolean {
  const stores = SNAPSHOT_PARTS.map((part) => {
    const apply: Parameters<Cluster['watch']>[2] = (change) => {
      if (change.kind === 'upsert') model.put(part, change.key, change.object)
      else if (change.kind === 'delete') model.remove(part, change.key)
      onChange()
    }
    const resource = SNAPSHOT_RESOURCES[part]
    const fieldSelector = EVENTS_OF[part]
    const options = { ...scopeOf(resource, namespace), ...(fieldSelector && { fieldSelector }) }
    // The model keeps the parsed objects.
    return [
      part,
      cluster.watch(resource, { ...options, store: identityOf }, apply, signal),
    ] as const
  })
  const setOutdated = (reason: string | undefined, ageMs: number) => {
    model.outdated =
      reason === undefined ? undefined : { reason, currentAt: Math.round(Date.now() - ageMs) }
    onChange()
  }
  const monitored = { cluster, clock, namespace, stores: stores.map(([, store]) => store) }
  void monitorFreshness(monitored, setOutdated, signal)
  return () => {
    const missing = stores.flatMap(([part, { synced }]) => (synced ? [] : part))
    model.unavailable = Object.fromEntries(
      missing.filter((part) => OPTIONAL.includes(part)).map((part) => [part, NOT_LISTED]),
    )
    return missing.every((part) => OPTIONAL.includes(part))
  }
}
