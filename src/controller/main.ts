/** Entry point of the controller. */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { hostname } from 'node:os'
import { fileURLToPath } from 'node:url'
import { systemClock } from '../adapters/process/clock.ts'
import { healthRoutes } from '../adapters/http/health-routes.ts'
import { connectCluster } from '../adapters/kubernetes/cluster.ts'
import { EventRecorder } from '../adapters/kubernetes/event-recorder.ts'
import { collectGarbageAtRest } from '../adapters/process/garbage.ts'
import { createLog } from '../adapters/process/log.ts'
import { serveMetrics } from '../adapters/metrics-server.ts'
import { servePodHealth } from '../adapters/http/health-server.ts'
import { optionsOrExit } from '../adapters/program-flags.ts'
import { stopSignal } from '../adapters/process/stop-signal.ts'
import { explainCrashes } from '../adapters/process/termination-message.ts'
import { SharedInformers } from '../adapters/kubernetes/shared-informers.ts'
import { SHORT_LEASE } from '../core/leader-election/lease-state.ts'
import { formatAdvice } from '../core/reasons/advice.ts'
import { startDashboard } from './dashboard/dashboard-thread.ts'
import { leaderRoutes } from './leadership/leader-routes.ts'
import { ControllerMetrics } from './metrics.ts'
import { controllerOptions } from './options.ts'
import { ownerFinder, prefetchOwners } from './owner-references.ts'
import { runController } from './run.ts'
import { startWebhooks } from './webhooks/webhooks.ts'

const NO_API_SERVER = formatAdvice({
  text: 'the controller does not reach the API server',
  remedy:
    'check the way from pods to the Service "kubernetes": firewalls of the nodes, network policies, kube-proxy and the network plugin. The log of the controller has the error',
})

explainCrashes()
const options = optionsOrExit(controllerOptions(process.argv.slice(2), process.env))
const { namespace, deployment, webhookMode, healthPort, dashboardPort } = options
const clock = systemClock
const log = createLog(options.logLevel, 'controller')
for (const problem of options.flagWarnings) log.warn('flag-invalid', { problem })
const stop = stopSignal()
const cluster = connectCluster(log, 'bellwether-controller')
const informers = new SharedInformers(cluster, clock, stop)
const clientWithTimeout = (ms: number) => cluster.withTimeout(ms)
const findOwners = ownerFinder(
  clientWithTimeout(SHORT_LEASE.requestTimeoutMs),
  log,
  namespace,
  deployment,
)
void prefetchOwners(findOwners, clock, stop)
const metrics = new ControllerMetrics()
const recorder = new EventRecorder({ cluster, clock, log, component: 'metallb-controller' })
const identity = `${options.pod || hostname()}_${randomUUID()}`
const deps = {
  cluster,
  informers,
  clientWithTimeout,
  clock,
  log,
  recorder,
  metrics,
  findOwners,
}

const webhooks = webhookMode === 'disabled' ? undefined : startWebhooks({ ...deps, options }, stop)
const controller =
  webhookMode === 'onlywebhook' ? undefined : runController({ ...deps, options, identity }, stop)
const probes = healthRoutes(() => {
  const missing = [...(controller?.notReady() ?? []), ...(webhooks?.notReady() ?? [])]
  // The plugin shows the first line.
  return missing.length > 0 && cluster.isUnreachable ? [NO_API_SERVER, ...missing] : missing
})
const routes = { ...probes, ...(controller && leaderRoutes(() => controller.leaderView())) }
const health = await servePodHealth({ port: healthPort, routes })
// Not awaited: creating the certificate takes time.
void serveMetrics(
  { cluster, clock, log, options: options.metrics },
  { '/metrics': () => metrics.response() },
)
if (dashboardPort > 0) {
  // tools/bundle.ts puts the page next to the bundle.
  const folder = fileURLToPath(new URL('page/', import.meta.url))
  const { loadBalancerClass } = options
  startDashboard(deps, { namespace, loadBalancerClass, port: dashboardPort, folder }, stop)
}
// Under a CPU limit, the collection of a larger heap would delay the renewal of the Lease.
collectGarbageAtRest(clock, { maxBytes: 32 * 2 ** 20 })
const { leaderElect } = options
log.info('started', { namespace, healthPort, metricsPort: options.metrics.port, leaderElect })

if (controller) await controller.done
else if (!stop.aborted) await once(stop, 'abort')
health.close()
process.exit(0)
