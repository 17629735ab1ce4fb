/** Writes a ServiceL2Status for each Service that this node announces by ARP or NDP. */
import { FailureLog } from '../../adapters/process/failure-log.ts'
import { findCondition } from '../../core/config/conditions.ts'
import { ADDRESS_CONFLICT } from '../../core/config/crd/service-l2-status.ts'
import type { CompletedTakeover } from '../../core/election/reports/takeover.ts'
import type { OwnerReport } from '../../core/home-nodes/owner-reports.ts'
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import type { KubeObject } from '../../ports/cluster.ts'
import { SERVICE_L2_STATUSES } from '../../ports/resources.ts'
import { newReportRate } from '../report-rate.ts'
import type { ConflictCondition } from './conflict-text.ts'
import { ServiceStatusWriter } from './service-status-writer.ts'
import type { StatusWriterOptions } from './service-status-writer.ts'
import { reportOwners } from './status-owners.ts'
import type { OwnerCallbacks } from './status-owners.ts'

/** Service that this node announces. */
export interface AnnouncedService {
  /** `namespace/name`. */
  readonly service: string
  readonly addresses?: OwnerReport['addresses']
  /** Empty: all suitable interfaces. */
  readonly interfaces: readonly string[]
  /** Undefined: not known. */
  readonly takeover?: CompletedTakeover | undefined
  readonly why?: string
  readonly conflict?: ConflictCondition
}

interface L2StatusOptions extends StatusWriterOptions, OwnerCallbacks {
  /** Read for each write. A change causes none: the list grows only when the address moves. */
  readonly findPreviousOwners?: (ip: string) => readonly string[]
}

export class L2StatusWriter extends ServiceStatusWriter<AnnouncedService> {
  constructor(deps: ClusterDeps, options: L2StatusOptions) {
    const { clock, log } = deps
    // The watch includes all nodes: the pod of a failed node still exists, so only the new owner deletes its objects.
    super({
      ...deps,
      ...options,
      resource: SERVICE_L2_STATUSES,
      namePrefix: 'l2-',
      rate: newReportRate(),
      failureLog: new FailureLog(clock, log, 'l2-status-write-failed'),
      onOverwritten: (service) => log.warn('l2-status-overwritten', { service }),
      onStatuses: reportOwners(clock, options),
      contentOf: ({ addresses, interfaces, takeover, conflict }) =>
        JSON.stringify([addresses, interfaces, takeover?.since, conflict?.message]),
      build: (announced, stored) =>
        buildStatusFields(announced, stored, options.findPreviousOwners),
    })
  }
}

/**
 * Builds a merge patch for the status: null removes a field of an earlier takeover. `stored`: the current
 * object, whose condition keeps its lastTransitionTime.
 */
export function buildStatusFields(
  { addresses, interfaces, why, takeover, conflict }: AnnouncedService,
  stored?: KubeObject,
  findPreviousOwners?: L2StatusOptions['findPreviousOwners'],
) {
  const since = findCondition(stored, ADDRESS_CONFLICT)?.since
  const entries = addresses?.map((it) => {
    const previousNodes = findPreviousOwners?.(it.ip) ?? []
    return previousNodes.length > 0 ? { ...it, previousNodes } : it
  })
  return {
    ...(entries && { addresses: entries }),
    interfaces: interfaces.map((name) => ({ name })),
    since: takeover ? new Date(takeover.since).toISOString() : null,
    why: why ?? null,
    takeover: takeover
      ? { cause: takeover.cause, from: takeover.from ?? null, outageMs: takeover.outageMs ?? null }
      : null,
    conditions: conflict
      ? [
          {
            type: ADDRESS_CONFLICT,
            status: 'True',
            ...conflict,
            lastTransitionTime: since || new Date().toISOString(),
          },
        ]
      : null,
  }
}
