/**
 * Starts the features of the main thread. They subscribe to changes (start/changes.ts), read common tables (start/context.ts), and
 * get the features that they query as arguments.
 */
import { EventEmitter } from 'node:events'
import {
  ConfigurationStateWriter,
  speakerState,
} from '../adapters/kubernetes/configuration-state.ts'
import { referenceTo } from '../adapters/kubernetes/owned-metadata.ts'
import { runInSlices } from '../adapters/process/slices.ts'
import { PODS } from '../ports/resources.ts'
import { startBgp } from './start/start-bgp.ts'
import type { Changes } from './start/changes.ts'
import type { MainContext } from './start/context.ts'
import { startDataPath } from './start/start-data-path.ts'
import type { MainThreadDeps } from './deps.ts'
import { findServiceProblems } from './diagnostics/service-problems.ts'
import { startDiagnosis } from './start/start-diagnosis.ts'
import { startServingChecks } from './start/start-serving-checks.ts'
import { ReportedOwners } from './kubernetes/reported-owners.ts'
import { startInService } from './start/start-in-service.ts'
import { startInterfaceAddresses } from './start/start-interface-addresses.ts'
import { startNodeChecks } from './start/start-node-checks.ts'
import { startPathChecks } from './start/start-path-checks.ts'
import { startReconciler } from './start/start-reconciler.ts'
import { startReports } from './start/start-reports.ts'
import { startStallEvents } from './start/start-stall-events.ts'
import { startDeadNodeReports } from './start/start-dead-node-reports.ts'

export type MainThread = Readonly<ReturnType<typeof startMainThread>>

export function startMainThread(deps: MainThreadDeps) {
  const { namespace, node: self, pod } = deps.options
  const changes: Changes = new EventEmitter()
  // Listeners are added only at the start: many of them are no leak.
  changes.setMaxListeners(Infinity)
  const { table, reconciler, recordEvent } = startReconciler(deps, changes)
  const state = speakerState(namespace, self, pod)
  const configurationState = new ConfigurationStateWriter(deps, state)
  const ownerReference = referenceTo(deps.cluster, PODS, { namespace, name: pod })
  const context: MainContext = {
    changes,
    table,
    owners: new ReportedOwners(),
    recordEvent,
    diagnosis: startDiagnosis(deps, changes, configurationState),
    configurationState,
    statusOptions: { self, namespace, ownerReference },
  }

  const bgp = startBgp(deps, context)
  const reports = startReports(deps, context, {
    reconciler,
    bgp: bgp.announcer,
    findPreviousOwners: (ip): string[] => dataPath.forwardingClient?.findPreviousOwners(ip) ?? [],
  })
  const serving = startServingChecks(deps, context, reconciler)
  const dataPath = startDataPath(deps, context, {
    layer2: reports.serviceReporter,
    bgp: bgp.reporter,
    warnings: reports.warnings,
  })
  startPathChecks(deps, context, {
    ...reports,
    ...serving,
    bgp: bgp.announcer,
    routed: bgp.reporter,
  })
  startNodeChecks(deps, context)
  startInterfaceAddresses(deps, context)
  startInService(deps, context, reconciler, reports.statusWriter)
  startDeadNodeReports(deps, changes, state)
  startStallEvents(deps, context, dataPath.forwardingClient !== undefined)
  const parts = { ...context, ...reports, ...serving, ...dataPath, reconciler, bgp }
  const listServiceProblems = async () =>
    runInSlices(deps.clock, findServiceProblems({ ...parts, node: self }))
  return { ...parts, listServiceProblems }
}
