/**
 * Reports dead nodes to the controller, in an annotation of this speaker's ConfigurationState
 * (core/node-failure/report.ts). Repeats the report, so that the controller can recognize an old one.
 */
import { FailureLog } from '../../adapters/process/failure-log.ts'
import { WorkQueue } from '../../adapters/process/work-queue.ts'
import type { DeadNodes } from '../../core/node-failure/dead-nodes.ts'
import { REPORT_TTL_MS } from '../../core/node-failure/received-reports.ts'
import { buildReport } from '../../core/node-failure/report.ts'
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import { hasStatus } from '../../ports/cluster.ts'
import type { Cluster, ObjectRef } from '../../ports/cluster.ts'
import { CONFIGURATION_STATES } from '../../ports/resources.ts'

const REPEAT_INTERVAL_MS = REPORT_TTL_MS / 2
/** Enough for a minute: by then Kubernetes finds the failure itself. */
const REPORT_WRITES = 60
/** An API server that did not answer may process an earlier report after the removal. */
const REMOVAL_WRITES = 3
const MAX_RETRY_MS = 500
const KEY = 'report'

const NONE: DeadNodes = { nodes: [], aliveSpeakers: 0, allSpeakers: 0 }

/** `cluster`: does not wait for a dead API server. */
type DeadNodeReporterDeps = Omit<ClusterDeps, 'cluster'> & {
  readonly cluster: Pick<Cluster, 'patch'>
}

/** `state`: the ConfigurationState of this speaker. Returns a function that takes all dead nodes, each time they change. */
export function reportDeadNodes(
  { cluster, clock, log, signal }: DeadNodeReporterDeps,
  state: ObjectRef,
): (dead: DeadNodes) => void {
  let current = NONE
  /** The last write was a report, possibly of an earlier process. */
  let isReporting = true
  let remainingWrites = 0
  let sequence = 0
  /** The date at time 0 of the clock, as in `current`: a later step of the wall clock changes no duration. */
  let origin = 0
  const failureLog = new FailureLog(clock, log, 'dead-node-report-failed')
  const options = { clock, failureLog, signal, maxRetryMs: MAX_RETRY_MS }
  const queue = new WorkQueue(options, async () => {
    // Increases also after a restart, and if the clock is set back.
    sequence = Math.max(sequence + 1, Date.now())
    const metadata = buildReport(current, sequence, origin + clock.now())
    try {
      await cluster.patch(CONFIGURATION_STATES, state, { metadata })
    } catch (error) {
      if (!hasStatus(error, 404) || isReporting) throw error
    }
    if (--remainingWrites > 0) queue.addAfter(KEY, REPEAT_INTERVAL_MS)
  })
  const report = (dead: DeadNodes) => {
    current = dead
    origin = Date.now() - clock.now()
    const isReport = dead.nodes.some(({ monitored }) => monitored)
    // Most speakers have nothing to report. Hundreds of them must not load the API server during a failure.
    if (!isReport && !isReporting) return
    isReporting = isReport
    remainingWrites = isReport ? REPORT_WRITES : REMOVAL_WRITES
    queue.add(KEY)
  }
  // Removes the report of an earlier process.
  report(NONE)
  return report
}
