/** Connects the reports of dead nodes to the controller. */
import { createUrgentClient } from '../../adapters/kubernetes/urgent-client.ts'
import { DEAD_NODES_NEED, findsDeadNodes } from '../../core/failure-detector/detector-profiles.ts'
import type { ObjectRef } from '../../ports/cluster.ts'
import type { Changes } from './changes.ts'
import type { MainThreadDeps } from '../deps.ts'
import { reportDeadNodes } from '../node-failure/dead-node-reporter.ts'

/** `state`: the ConfigurationState of this speaker. */
export function startDeadNodeReports(
  deps: MainThreadDeps,
  changes: Changes,
  state: ObjectRef,
): void {
  const { cluster, clock, log, options } = deps
  if (options.deadNodes === 'off') return
  if (!findsDeadNodes(options)) log.warn('dead-nodes-inactive', { needs: DEAD_NODES_NEED })
  const urgentClient = createUrgentClient(clock, cluster, deps.clientWithTimeout)
  changes.on('deadNodes', reportDeadNodes({ ...deps, cluster: urgentClient }, state))
}
