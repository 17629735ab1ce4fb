/** Starts the dashboard in its own thread. */
import type { LogMessage } from '../../adapters/process/main-port.ts'
import { WorkerThread } from '../../adapters/process/worker-thread.ts'
import type { Log } from '../../ports/log.ts'
import type { DashboardOptions } from './dashboard.ts'

/** Logs an error if the thread fails: the controller works without it. */
export function startDashboard(log: Log, options: DashboardOptions): void {
  const worker = new WorkerThread<never, LogMessage>('dashboard-thread', import.meta.url, {
    workerData: options,
  })
  worker.onMessage(({ level, event, fields }) => log[level](event, fields))
  worker.exited.catch((error: unknown) =>
    log.error('dashboard-server-failed', { port: options.port, error }),
  )
}
