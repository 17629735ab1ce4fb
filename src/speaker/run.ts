/** Runs a speaker: starts it, serves its state over HTTP, and shuts it down. */
import { once } from 'node:events'
import { clockUntil } from '../adapters/process/clock.ts'
import { withTimeout } from '../adapters/process/delay.ts'
import { usesKubeProxy } from '../core/diagnosis/kube-proxy.ts'
import { speakerRoutes } from './diagnostics/routes.ts'
import type { SpeakerRoutes } from './diagnostics/routes.ts'
import { isReplaced } from './bgp/replacement.ts'
import type { SpeakerDeps } from './deps.ts'
import { MessageHandler } from './message-handler.ts'
import { startMainThread } from './start-main-thread.ts'
import type { MainThread } from './start-main-thread.ts'
import type { TraceSources } from './trace/trace-routes.ts'

// All steps together must fit into the grace period of the pod: 5 s, in earlier manifests 2 s.
/** In a reboot, the network often ends 0.3 s after the signal. The first notices get half of this time, and the handover the rest. */
const FIRST_NOTICES_MS = 150
const WITHDRAWAL_TIMEOUT_MS = 1000
/** A handover usually takes milliseconds. A busy node needs longer to take thousands of addresses over. */
const HANDOVER_TIMEOUT_MS = 3500
const STOP_TIMEOUT_MS = 300
/** The last notices get the rest of this time. */
const SHUTDOWN_MS = 4500

export interface Speaker {
  /** Reasons why the speaker is not ready. */
  notReady(): readonly string[]
  /** Reasons why the kubelet should restart the speaker. */
  notAlive(): readonly string[]
  readonly routes: SpeakerRoutes
  readonly traceSources: TraceSources
  /** Resolves after the shutdown; rejects when a thread fails. */
  readonly done: Promise<void>
}

/** `stop` starts the shutdown. */
export function runSpeaker(deps: SpeakerDeps, stop: AbortSignal): Speaker {
  const running = new AbortController()
  const clock = clockUntil(running.signal, deps.clock)
  const mainThread = startMainThread({ ...deps, clock, signal: running.signal })
  const messages = new MessageHandler(deps, mainThread)
  const { reconciler, statusWriter, bgp } = mainThread
  const notReady = () => [
    ...(reconciler.synced ? [] : ['API objects not listed yet']),
    ...(statusWriter.synced ? [] : ['ServiceL2Status not listed yet']),
    ...(messages.joined ? [] : ['gossip not joined yet']),
    ...bgp.sessions.notReady(),
    ...bgp.hold.notReady(),
  ]

  const shutdown = async () => {
    if (!stop.aborted) await once(stop, 'abort')
    await shutDown(deps, mainThread, messages, running)
  }
  // The shutdown ends the threads: only an exit before that is a failure.
  const failure = deps.threads.exited.catch((error: unknown) => {
    if (!stop.aborted) throw error
    return new Promise<never>(() => undefined)
  })
  const { metrics, gossipView, packetCounters, currentOwners } = messages
  const threads = { metrics, gossipView, packetCounters, currentOwners }
  return {
    notReady,
    notAlive: () => [
      ...(gossipView.checkHung() ? ['the gossip thread hangs'] : []),
      ...(packetCounters.checkHung() ? ['the packet thread hangs'] : []),
      ...(bgp.sessions.checkHung?.() ? ['the BGP thread hangs'] : []),
    ],
    routes: speakerRoutes({ ...mainThread, ...threads, node: deps.options.node, notReady }),
    traceSources: toTraceSources(mainThread),
    done: Promise.race([shutdown(), failure]).finally(() => running.abort()),
  }
}

const toTraceSources = ({ table, serviceReporter, bgp, kubeProxy }: MainThread): TraceSources => ({
  findService: (key) => table.find(key)?.service,
  announces(ip) {
    const announced = { layer2: serviceReporter.announcedAddresses, bgp: bgp.reporter.addresses }
    return (['layer2', 'bgp'] as const).filter((by) => announced[by].some((it) => it.ip === ip))
  },
  usesKubeProxy: () => usesKubeProxy(kubeProxy.state),
})

export async function shutDown(
  { cluster, clock, log, threads, options }: SpeakerDeps,
  mainThread: MainThread,
  messages: MessageHandler,
  running: AbortController,
): Promise<void> {
  log.info('stopping')
  const { table, bgp, notices } = mainThread
  const endsAt = clock.now() + SHUTDOWN_MS

  // 1. If the node goes off next, another one must know the clients of its connections. The work of a handover would delay these notices.
  const firstNotices = notices?.sendForAll(clock, { isLast: false })
  if (firstNotices) await withTimeout(clock, FIRST_NOTICES_MS, firstNotices)

  // 2. Withdraw all BGP routes, and leave the gossip cluster: other nodes take the traffic over, while this one
  // still answers and forwards.
  const routesWithdrawn = bgp.sessions.stop(WITHDRAWAL_TIMEOUT_MS, () =>
    isReplaced({ cluster, clock, ...options }, table.nodes.get(options.node)),
  )
  threads.toGossip({ kind: 'leave', timeoutMs: HANDOVER_TIMEOUT_MS })
  await withTimeout(clock, HANDOVER_TIMEOUT_MS + STOP_TIMEOUT_MS, messages.left.promise)

  // 3. Stop the packet thread: no more answers to ARP and neighbor discovery.
  threads.toPacket({ kind: 'stop' })
  await withTimeout(clock, STOP_TIMEOUT_MS, messages.stopped.promise)
  // The last notices add the connections that have begun since the first ones.
  const lastNotices = firstNotices?.then(() => notices?.sendForAll(clock, { isLast: true }))
  // Layer 2 does not wait for a busy API server.
  await routesWithdrawn

  // 4. Stop reports, watches and writes to the API server.
  running.abort()

  // 5. End the threads.
  await threads.terminate()
  if (lastNotices) await withTimeout(clock, endsAt - clock.now(), lastNotices)
}
