/** Shows the Warnings on a Service that still stand. An event alone does not say that: it outlives its cause. */
import type { Service } from '../../core/config/model.ts'
import { WARNING_CHECKS } from '../../core/diagnosis/path-warnings.ts'
import type { WarningReason } from '../../core/diagnosis/path-warnings.ts'
import { addressCountOf } from '../../core/ipam/pools/pool-limits.ts'
import { findDeprecations, findWarnings } from '../../core/ipam/messages/service-warnings.ts'
import { parseAdvice } from '../../core/reasons/advice.ts'
import type { Remedy } from '../../core/reasons/advice.ts'
import { WARNING_REMEDIES } from '../../core/reasons/warning-remedies.ts'
import type { EventWithFix } from '../../core/reasons/warning-remedies.ts'
import { ok, warning } from '../findings.ts'
import type { Finding, Findings } from '../findings.ts'
import { simulateAllocation } from '../snapshot/allocator.ts'
import { isManaged } from '../snapshot/services.ts'
import type { SnapshotIndex } from '../snapshot/snapshot-index.ts'
import { MAX_OVERWRITTEN_AGE_MS } from './address-checks.ts'

const seeEvents = ({ namespace, name }: Service): Remedy =>
  `see the events of the Service: kubectl -n ${namespace} describe service ${name}`

function toWarning(service: Service, message: string, object = `Service/${service.key}`): Finding {
  const { text, remedy } = parseAdvice(message, seeEvents(service))
  return warning(text, { object, remedy })
}

/** Returns undefined if no speaker reports this. */
export function checkReported(
  index: SnapshotIndex,
  service: Service,
  reason: WarningReason,
): Finding | undefined {
  const found = index.warnings(service.key).find((it) => it.reason === reason)
  if (found) return toWarning(service, found.message, objectOf(index, service, reason, found.node))
  const { snapshot, speakerViews } = index
  if (snapshot.unavailable.configurationStates === undefined || speakerViews.available.size > 0) {
    return undefined
  }
  // Without the pools, event-checks.ts shows all events.
  if (snapshot.unavailable.pools !== undefined) return undefined
  const event = index.lastEvent(service.key, [reason])
  const details = [`according to an event of ${event?.lastSeenAt}: it may be over`]
  return event && { ...toWarning(service, event.message), details }
}

/** Returns the object to change: problems with the same one, and the same remedy, are one in `status`. */
function objectOf(index: SnapshotIndex, service: Service, reason: WarningReason, node: string) {
  if (reason === 'AsymmetricRouting' || reason === 'EndpointsUnreachable') return `Node/${node}`
  if (reason !== 'L2AdvertisementMissing') return undefined
  const { addresses = [] } = index.elections.of(service) ?? {}
  const pool = addresses.find(({ advertisements }) => advertisements.length === 0)?.pool
  return pool && `IPAddressPool/${pool.name}`
}

/** Events of the controller that no other check shows. */
const OTHER_REASONS = ['AddressInUse', 'AddressShared', 'MixedAnnotations', 'NodeProxyUnsupported']

/** Returns true if the Service has all that it requires despite the event: PreferDualStack needs only one family. */
const isRemark = (service: Service, reason: string): boolean =>
  reason === 'deprecatedAnnotation' ||
  (reason === 'AdditionalAssignFailed' && addressCountOf(service, undefined).min === 1)

/** `onlyProblems`: leaves out those that many Services have on purpose. */
export function checkOtherWarnings(
  index: SnapshotIndex,
  service: Service,
  onlyProblems: boolean,
): Findings {
  const { allocator, snapshot } = index
  const { ips, key } = service
  const ofNewerRelease = index
    .warnings(key)
    .filter(({ reason }) => !Object.hasOwn(WARNING_CHECKS, reason))
    .map(({ message }) => toWarning(service, message))
  if (!isManaged(snapshot, service) || snapshot.unavailable.pools !== undefined)
    return ofNewerRelease
  const events: readonly EventWithFix[] = [
    // As for new addresses: the controller records some of them only then.
    ...findWarnings(allocator, service, ips, []),
    ...(onlyProblems || ips.length === 0
      ? []
      : [
          ...findDeprecations(service, ips, []),
          ...simulateAllocation(allocator, snapshot, service).events.filter(
            ({ reason }) => reason === 'AdditionalAssignFailed',
          ),
        ]),
  ]
  const overwritten = index.lastEvent(key, ['AnnotationOverwritten'], MAX_OVERWRITTEN_AGE_MS)
  return [
    ...ofNewerRelease,
    ...(overwritten ? [toWarning(service, overwritten.message)] : []),
    ...events.flatMap(({ reason, message, fix }) => {
      if (isRemark(service, reason)) return ok(message)
      if (fix) return warning(message, fix)
      const remedy = OTHER_REASONS.includes(reason) && WARNING_REMEDIES[reason]?.(`Service ${key}`)
      return remedy ? warning(message, remedy) : []
    }),
  ]
}
