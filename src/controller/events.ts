/** Events that the leader records on objects. */
import { formatList } from '../core/format-list.ts'
import type { KubeEvent } from '../core/reasons/event-remedies.ts'
import type { EventWithFix } from '../core/reasons/warning-remedies.ts'
import type { KubeObject, Resource } from '../ports/cluster.ts'

export type RecordEvent = (object: KubeObject, resource: Resource, event: EventWithFix) => void

export const STATUS_OVERWRITTEN: KubeEvent = {
  type: 'Warning',
  reason: 'StatusOverwritten',
  message: 'another program keeps changing the status that this controller writes',
}

export const annotationsOverwritten = (names: readonly string[]): KubeEvent => ({
  type: 'Warning',
  reason: 'AnnotationOverwritten',
  message: `another program keeps removing or changing ${formatList(names)}, which this controller writes`,
})
