/** Writes one ServiceBGPStatus for each Service that this node announces by BGP, as MetalLB does. */
import { FailureLog } from '../../adapters/process/failure-log.ts'
import { NODE_LABEL } from '../../core/config/crd/service-l2-status.ts'
import { toLabelValue } from '../../core/config/fit-name.ts'
import { TokenBucket } from '../../core/token-bucket.ts'
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import { SERVICE_BGP_STATUSES } from '../../ports/resources.ts'
import { ServiceStatusWriter } from '../kubernetes/service-status-writer.ts'
import type { StatusWriterOptions } from '../kubernetes/service-status-writer.ts'
import type { AnnouncementChanges, BgpAnnouncement } from './peer-routes.ts'

/** Returns the label selector for the statuses of a node. */
export const ofNode = (node: string): string => `${NODE_LABEL}=${toLabelValue(node)}`

/** Returns a function that takes the changes of what this node announces. */
export function writeBgpStatuses(
  deps: ClusterDeps,
  options: StatusWriterOptions,
): (changes: AnnouncementChanges) => void {
  const { clock, log } = deps
  const writer = new ServiceStatusWriter<BgpAnnouncement>({
    ...deps,
    ...options,
    resource: SERVICE_BGP_STATUSES,
    namePrefix: 'bgp-',
    labelSelector: ofNode(options.self),
    rate: new TokenBucket(Infinity, 1),
    failureLog: new FailureLog(clock, log, 'bgp-status-write-failed'),
    onOverwritten: (service) => log.warn('bgp-status-overwritten', { service }),
    contentOf: ({ peers }) => peers.join(),
    build: ({ peers }) => ({ peers }),
  })
  return (changes) => {
    for (const [service, announcement] of changes) writer.set(service, announcement)
  }
}
