/**
 * Reads the reports of dead nodes from the ConfigurationStates of the speakers. A watch delivers them at once, unless its
 * API server has failed with the node. The renewals of the Lease show that the watches work; without them, a list follows each second.
 */
import { delay } from '../../adapters/process/delay.ts'
import { doubleDelay } from '../../core/backoff.ts'
import { nodeOfState } from '../../core/config/crd/configuration-state.ts'
import { RENEWAL_OVERDUE_MS } from '../../core/leader-election/lease-state.ts'
import type { ReceivedReports } from '../../core/node-failure/received-reports.ts'
import { REPORT_SELECTOR, parseReport } from '../../core/node-failure/report.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Cluster, KubeObject } from '../../ports/cluster.ts'
import { CONFIGURATION_STATES } from '../../ports/resources.ts'
import type { NextLease } from '../leadership/lease-watch.ts'

const LIST_INTERVAL_MS = 1000
const MIN_RETRY_MS = 50
const MAX_RETRY_MS = 900

export interface ReportReaderDeps {
  readonly cluster: Pick<Cluster, 'watch'>
  /** Its requests fail soon. */
  readonly client: Pick<Cluster, 'list'>
  /** Undefined without leader election. */
  readonly nextLease?: NextLease | undefined
  readonly clock: Clock
  readonly namespace: string
  readonly reports: ReceivedReports
  /** Called after each change, and each second. */
  readonly onUpdate: () => void
}

export function readReports(deps: ReportReaderDeps, signal: AbortSignal): void {
  const { cluster, client, nextLease, clock, namespace, reports, onUpdate } = deps
  const options = { namespace, labelSelector: REPORT_SELECTOR }
  const set = ({ metadata }: KubeObject, isDeleted = false) => {
    const speaker = nodeOfState(metadata) ?? ''
    const report = isDeleted ? undefined : parseReport(metadata.annotations ?? {})
    if (report) reports.set(speaker, report, clock.now())
    else reports.remove(speaker)
  }
  const list = async () => {
    for (const object of await client.list(CONFIGURATION_STATES, options)) set(object)
    reports.apiAnswered(clock.now())
  }
  const untilListIsDue = async () => {
    if (!nextLease) return delay(clock, LIST_INTERVAL_MS, signal)
    while ((await nextLease(RENEWAL_OVERDUE_MS)) && store.synced && !store.isFailing) {
      reports.apiAnswered(clock.now())
      onUpdate()
    }
  }
  const repeat = async () => {
    let retryMs = 0
    while (!signal.aborted) {
      try {
        await list()
        retryMs = 0
      } catch {
        // At once on a new connection, then less and less often.
        retryMs = Math.max(MIN_RETRY_MS, doubleDelay(retryMs, { maxMs: MAX_RETRY_MS }))
      }
      onUpdate()
      await (retryMs > 0 ? delay(clock, retryMs, signal) : untilListIsDue())
    }
  }
  const store = cluster.watch(
    CONFIGURATION_STATES,
    options,
    (change) => {
      if (change.kind !== 'synced') set(change.object, change.kind === 'delete')
      onUpdate()
    },
    signal,
  )
  void repeat()
}
