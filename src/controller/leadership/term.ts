/**
 * Work of the leading controller during one term. Each term starts like a new process: it lists all objects
 * and restores the allocations before it decides anything.
 */
import { once } from 'node:events'
import { clockUntil } from '../../adapters/process/clock.ts'
import { withTimeout } from '../../adapters/process/delay.ts'
import {
  ConfigurationStateWriter,
  controllerState,
} from '../../adapters/kubernetes/configuration-state.ts'
import type { EventRecorder } from '../../adapters/kubernetes/event-recorder.ts'
import { involvedObjectOf } from '../../adapters/kubernetes/involved-object.ts'
import { ReportBacklog } from '../../adapters/kubernetes/report-backlog.ts'
import { withRemedy } from '../../core/reasons/warning-remedies.ts'
import type { ProgramDeps } from '../../ports/cluster-deps.ts'
import { recordConfigEvents } from '../config-events.ts'
import { writePeerStatuses } from '../bgp/peer-status-writer.ts'
import type { RecordEvent } from '../events.ts'
import type { ControllerMetrics } from '../metrics.ts'
import type { ControllerOptions } from '../options.ts'
import { Reconciler } from '../services/reconciler.ts'
import { countUsage } from '../../core/ipam/usage.ts'

/** Maximum wait for writes in progress at the end of a term. */
const MAX_DRAIN_MS = 5000
/** The recorder writes one event at a time. */
const BACKLOG_INTERVAL_MS = 30

/** `cluster`: rejects writes after the term (fenced-cluster.ts). */
export interface TermDeps extends ProgramDeps {
  readonly recorder: EventRecorder
  readonly metrics: ControllerMetrics
  readonly options: ControllerOptions
}

/** Resolves when `signal` has aborted and no write is in progress. */
export async function runTerm(termDeps: TermDeps, signal: AbortSignal): Promise<void> {
  const { recorder, metrics, options } = termDeps
  const deps = { ...termDeps, signal, clock: clockUntil(signal, termDeps.clock) }
  const { namespace, pod } = options
  const backlog = new ReportBacklog(deps.clock, BACKLOG_INTERVAL_MS)
  const recordEvent: RecordEvent = (object, resource, event) => {
    const message = withRemedy(event, `${resource.kind} ${object.metadata.name}`)
    const involved = involvedObjectOf(object, resource)
    const send = () => recorder.record(involved, event.type, event.reason, message)
    const key = `${involved.namespace}/${involved.name}`
    if (event.reason === 'IPAllocated') return backlog.add(key, send)
    backlog.flush(key)
    send()
  }
  // Before the first decision: the address of an Eip must be in a pool.
  const openElb = options.openelb
    ? await import('../openelb/openelb.ts').then(({ startOpenElb }) =>
        startOpenElb(deps, namespace, recordEvent),
      )
    : undefined
  const state = new ConfigurationStateWriter(deps, controllerState(namespace, pod))
  const reconciler = new Reconciler(
    deps,
    { ...options, parseService: openElb?.parseService, poolLag: openElb?.poolLag },
    {
      recordEvent,
      onAllocated: (ms) => metrics.observeAllocation(ms),
      onPodChange: (change) => peerStatuses.onPodChange(change),
      onUsage(allocator) {
        metrics.setUsage(() => countUsage(allocator.ledger))
        openElb?.statuses.update({ ledger: allocator.ledger })
      },
      reportProblems(problems, isInUse) {
        metrics.setConfigurationProblems(problems, isInUse)
        state.set(problems)
      },
    },
  )
  openElb?.onAliases((aliases) => reconciler.setPoolAliases(aliases))
  recordConfigEvents(deps, namespace, recordEvent)
  const peerStatuses = writePeerStatuses(deps, namespace, (sessions) =>
    openElb?.statuses.update({ sessions }),
  )
  metrics.startTerm(reconciler)
  if (!signal.aborted) await once(signal, 'abort')
  backlog.flushAll()
  await withTimeout(
    termDeps.clock,
    MAX_DRAIN_MS,
    Promise.all([reconciler.idle(), peerStatuses.idle(), openElb?.idle()]),
  )
  metrics.endTerm()
}
