/** Runs the dashboard in its own thread, and starts it again after a failure: the controller works without it. */
import type { LogMessage } from '../../adapters/process/main-port.ts'
import { retry } from '../../adapters/process/retry.ts'
import { WorkerThread } from '../../adapters/process/worker-thread.ts'
import type { DashboardDeps, DashboardOptions } from './dashboard.ts'

/** `signal` ends the thread. */
export function startDashboard(
  { clock, log }: Pick<DashboardDeps, 'clock' | 'log'>,
  options: DashboardOptions,
  signal: AbortSignal,
): void {
  let worker: WorkerThread<never, LogMessage> | undefined
  const run = () => {
    worker = new WorkerThread('dashboard-thread', import.meta.url, { workerData: options })
    worker.onMessage(({ level, event, fields }) => log[level](event, fields))
    return worker.exited
  }
  signal.addEventListener('abort', () => void worker?.terminate(), { once: true })
  void retry(clock, signal, run, (error, retryMs) =>
    log.error('dashboard-server-failed', { port: options.port, error, retryMs }),
  )
}
