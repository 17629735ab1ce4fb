/**
 * Removes the finalizers of OpenELB: without its controller, a Service or Eip that has one can never be deleted.
 */
import { updateService } from '../../adapters/kubernetes/foreign-annotations.ts'
import { FailureLog } from '../../adapters/process/failure-log.ts'
import { WorkQueue } from '../../adapters/process/work-queue.ts'
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import { hasStatus } from '../../ports/cluster.ts'
import type { KubeObject, Store } from '../../ports/cluster.ts'
import { EIPS, OPENELB_BGP_CONFS, OPENELB_BGP_PEERS, SERVICES } from '../../ports/resources.ts'

const FINALIZERS: readonly string[] = [
  'finalizer.ipam.kubesphere.io/v1alpha1',
  'finalizer.lb.kubesphere.io/v1alpha1',
  'node-proxy.openelb.kubesphere.io/finalizer',
]

export function removeFinalizers({ cluster, clock, log, signal }: ClusterDeps): {
  idle(): Promise<void>
} {
  const failureLog = new FailureLog(clock, log, 'openelb-finalizer-removal-failed')
  const stores = new Map<string, Store>()
  const queue = new WorkQueue({ clock, failureLog, signal }, async (id) => {
    const [kind = '', ...key] = id.split('/')
    const store = stores.get(kind)
    const object = store?.objects.get(key.join('/'))
    if (!store || !object || !hasFinalizer(object)) return
    const { metadata } = object
    const finalizers = metadata.finalizers?.filter((it) => !FINALIZERS.includes(it)) ?? []
    const { resourceVersion = '' } = metadata
    try {
      // The controller may write only the status of a Service. The API server also stores its metadata.
      await (store.resource === SERVICES
        ? updateService(cluster, { ...object, metadata: { ...metadata, finalizers } })
        : cluster.patch(store.resource, metadata, { metadata: { finalizers, resourceVersion } }))
    } catch (error) {
      if (!hasStatus(error, 404, 409)) throw error
      queue.addAfterWatch(id)
    }
  })
  for (const resource of [SERVICES, EIPS, OPENELB_BGP_CONFS, OPENELB_BGP_PEERS]) {
    const store = cluster.watch(
      resource,
      {},
      (change) => {
        if (change.kind === 'upsert' && hasFinalizer(change.object)) {
          queue.add(`${resource.kind}/${change.key}`)
        }
      },
      signal,
    )
    stores.set(resource.kind, store)
  }
  return { idle: () => queue.idle() }
}

const hasFinalizer = ({ metadata }: KubeObject): boolean =>
  metadata.finalizers?.some((it) => FINALIZERS.includes(it)) ?? false
