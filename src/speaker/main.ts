/** Entry point of the speaker: reads the options, starts the threads, runs the speaker until SIGTERM. */
import { systemClock } from '../adapters/process/clock.ts'
import { systemHost } from '../adapters/host.ts'
import { healthRoutes } from '../adapters/http/health-routes.ts'
import { serveNodeHealth } from '../adapters/http/health-server.ts'
import { connectCluster } from '../adapters/kubernetes/cluster.ts'
import { EventRecorder } from '../adapters/kubernetes/event-recorder.ts'
import { returnFreedMemory } from '../adapters/process/freed-memory.ts'
import { collectGarbageAtRest } from '../adapters/process/garbage.ts'
import { createLog } from '../adapters/process/log.ts'
import { serveMetrics } from '../adapters/metrics-server.ts'
import { optionsOrExit } from '../adapters/program-flags.ts'
import { SolicitedNodeGroups } from '../adapters/sockets/solicited-node-groups.ts'
import { stopSignal } from '../adapters/process/stop-signal.ts'
import {
  explainCrash,
  explainCrashes,
  leaveTerminationMessage,
} from '../adapters/process/termination-message.ts'
import type { Cluster } from '../ports/cluster.ts'
import type { Log } from '../ports/log.ts'
import { watchExcludeFile } from './config/exclude-file.ts'
import { logKeys, readKeys, watchKeys } from './config/gossip-keys.ts'
import { parseSpeakerOptions } from './config/options.ts'
import { reportMissingSecret } from './kubernetes/missing-secret-event.ts'
import { startBgpThread } from './messages/bgp-thread.ts'
import { startThreads } from './messages/start-threads.ts'
import { newReportRate } from './report-rate.ts'
import { runSpeaker } from './run.ts'
import { traceRoutes } from './trace/trace-routes.ts'

const newRecorder = (cluster: Cluster, log: Log, node: string) =>
  new EventRecorder({
    cluster,
    clock: systemClock,
    log,
    component: 'metallb-speaker',
    host: node,
    rate: newReportRate(),
  })

explainCrashes()
const parsed = parseSpeakerOptions(process.argv.slice(2), process.env)
if (!parsed.ok && parsed.missingSecret) {
  const log = createLog('info', 'speaker')
  log.error('GossipSecretMissing', { message: parsed.missingSecret.message })
  const cluster = connectCluster(log, 'bellwether-speaker')
  const recorder = newRecorder(cluster, log, parsed.missingSecret.node)
  await reportMissingSecret(parsed.missingSecret, cluster, recorder, systemClock)
}
const options = optionsOrExit(parsed)
const { node, detection, excludeInterfaces } = options
const log = createLog(options.logLevel, 'speaker')
for (const problem of options.flagWarnings) log.warn('flag-invalid', { problem })
const stop = stopSignal()
const cluster = connectCluster(log, 'bellwether-speaker')

const keyring = readKeys(options.secretDirectory)
logKeys(log, keyring)
const threads = await startThreads({ ...options, ...keyring })
returnFreedMemory()
collectGarbageAtRest(systemClock)
const keyWatch = watchKeys(options.secretDirectory, keyring, log, (keyring) => {
  threads.toGossip({ kind: 'keys', keyring })
})
const excludeWatch = watchExcludeFile(options.excludeFile, excludeInterfaces, log, (patterns) => {
  threads.toPacket({ kind: 'excludeInterfaces', patterns })
})

const groups = new SolicitedNodeGroups(log)
const speaker = runSpeaker(
  {
    cluster,
    clientWithTimeout: (ms) => cluster.withTimeout(ms),
    clock: systemClock,
    log,
    host: systemHost,
    threads,
    startBgpThread,
    options,
    recorder: newRecorder(cluster, log, node),
    setMulticastGroups: (wanted) => groups.set(wanted),
    restart(reason) {
      leaveTerminationMessage(reason)
      process.kill(process.pid, 'SIGTERM')
    },
  },
  stop,
)

const health = await serveNodeHealth({
  port: options.healthPort,
  routes: {
    ...healthRoutes(
      () => speaker.notReady(),
      () => speaker.notAlive(),
    ),
    ...speaker.routes,
  },
  postRoutes: traceRoutes({ cluster, clock: systemClock, log }, speaker.traceSources),
})
// Not awaited: it creates a certificate first.
void serveMetrics(
  { cluster, clock: systemClock, log, options: options.metrics },
  { '/metrics': speaker.routes['/metrics'] },
)
const encrypted = keyring.keys.length > 0
log.info('started', { node, profile: options.profileName, detection, encrypted })

try {
  await speaker.done
} catch (error) {
  log.error('thread-failed', { error })
  explainCrash(error)
  process.exitCode = 1
}
keyWatch.close()
excludeWatch.close()
groups.close()
health.close()
process.exit()
