/** Entry point of the dashboard thread: a report on thousands of Services must not delay the leader. */
import { workerData } from 'node:worker_threads'
import { connectCluster } from '../../adapters/kubernetes/cluster.ts'
import { systemClock } from '../../adapters/process/clock.ts'
import { connectToMain } from '../../adapters/process/main-port.ts'
import { serveDashboard } from '../dashboard/dashboard.ts'
import type { DashboardOptions } from '../dashboard/dashboard.ts'

const { log } = connectToMain<never>()
const cluster = connectCluster(log, 'bellwether-controller')
// The thread ends with the controller.
const stop = new AbortController()
await serveDashboard(
  { cluster, clock: systemClock, log },
  workerData as DashboardOptions,
  stop.signal,
)
