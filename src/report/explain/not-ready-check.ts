/** Checks whether new connections would avoid the pods of a failed node. */
import type { Service } from '../../core/config/model.ts'
import { asRemark, warning } from '../findings.ts'
import type { Finding } from '../findings.ts'
import { canAnnounce } from '../snapshot/services.ts'
import type { Snapshot } from '../snapshot/snapshot.ts'
import { servingNodes } from './eligibility-checks.ts'

/**
 * Returns a remark for `publishNotReadyAddresses`: Kubernetes keeps such endpoints ready, even if their pods are marked.
 * With `Local`, the next owner uses only its own pods. With pods on one node, no other is left anyway.
 */
export function checkNotReadyAddresses(snapshot: Snapshot, service: Service): Finding | undefined {
  const { key, publishNotReadyAddresses, externalTrafficPolicy } = service
  if (!publishNotReadyAddresses || externalTrafficPolicy === 'Local') return undefined
  if (!canAnnounce(snapshot, service) || servingNodes(snapshot, service).length < 2)
    return undefined
  return asRemark(
    warning(
      'with publishNotReadyAddresses, the pods of a failed node would get new connections until they are removed',
      `set spec.externalTrafficPolicy of Service ${key} to Local, or remove its spec.publishNotReadyAddresses`,
    ),
  )
}
