/** A real speaker on a simulated node. Connects its threads as their files main.ts do. */
import { EventRecorder } from '../../../../src/adapters/kubernetes/event-recorder.ts'
import type { LogMessage } from '../../../../src/adapters/process/main-port.ts'
import type { BgpSocketEvents } from '../../../../src/adapters/sockets/bgp-socket.ts'
import type { PeerSettings } from '../../../../src/core/bgp/peer-settings.ts'
import type { Random } from '../../../../src/core/random.ts'
import { logTo } from '../../../../src/ports/log.ts'
import type { Log } from '../../../../src/ports/log.ts'
import { BgpLoop } from '../../../../src/speaker/bgp-thread/bgp-loop.ts'
import type { BgpConnection } from '../../../../src/speaker/bgp-thread/session-shell.ts'
import { parseSpeakerOptions } from '../../../../src/speaker/config/options.ts'
import type { SpeakerOptions } from '../../../../src/speaker/config/options.ts'
import type { SpeakerDeps } from '../../../../src/speaker/deps.ts'
import { GossipLoop } from '../../../../src/speaker/gossip-thread/gossip-loop.ts'
import type { GossipSockets } from '../../../../src/speaker/gossip-thread/gossip-shell.ts'
import type { BgpToMain, MainToBgp } from '../../../../src/speaker/messages/bgp-messages.ts'
import type {
  GossipToMain,
  MainToGossip,
  PacketToGossip,
  PacketToMain,
} from '../../../../src/speaker/messages/messages.ts'
import { connectGossip } from '../../../../src/speaker/messages/start-threads.ts'
import type { Threads } from '../../../../src/speaker/messages/start-threads.ts'
import { PacketLoop } from '../../../../src/speaker/packet-thread/packet-loop.ts'
import type {
  PacketPorts,
  Readable,
  ReceivedMessage,
} from '../../../../src/speaker/packet-thread/packet-loop.ts'
import { newReportRate } from '../../../../src/speaker/report-rate.ts'
import { runSpeaker } from '../../../../src/speaker/run.ts'
import type { Speaker } from '../../../../src/speaker/run.ts'
import { copyAsMessage } from '../../../fakes/copy.ts'
import { NO_ENCRYPTION } from '../../gossip/network.ts'
import type { ApiClient } from './api-client.ts'
import type { Node } from './node.ts'
import { NAMESPACE } from './objects.ts'
import type { Process } from './process.ts'
import type { Installation } from './steps.ts'

/** From one thread to another. */
const MESSAGE_MS = 0.05

export interface SpeakerSetup {
  readonly node: Node
  readonly pod: string
  /** Of the pod template. */
  readonly revision: number
  readonly process: Process
  readonly api: ApiClient
  readonly sockets: GossipSockets
  readonly random: Random
  readonly bgpRandom: Random
  readonly log: Log
  readonly router: {
    connect(
      node: Node,
      process: Process,
      events: BgpSocketEvents,
      settings: PeerSettings,
    ): BgpConnection
  }
  readonly installation: Installation
  /** Called when the packet thread is about to get other addresses. */
  readonly onOwnership: () => void
  /** Gets what the main thread sends to the gossip thread and the BGP thread. */
  readonly onMessage?: (message: MainToGossip | MainToBgp) => void
}

/** `stop`: SIGTERM. */
export function startSpeaker(setup: SpeakerSetup, stop: AbortSignal): Speaker {
  const { node, process, api, log } = setup
  const options = parseOptions(setup)
  const recorder = new EventRecorder({
    cluster: api.cluster,
    clock: process,
    log,
    component: 'metallb-speaker',
    host: node.name,
    rate: newReportRate(),
  })
  const deps = {
    ...api,
    clock: process,
    log,
    host: node.openHost(process),
    threads: startThreads(setup, options),
    startBgpThread: bgpThreadOf(setup),
    options,
    recorder,
    setMulticastGroups: () => undefined,
    restart: () => process.kill(),
  }
  return runSpeaker(deps, stop)
}

/** As in the manifests, without a gossip key. */
function parseOptions({ node, pod, revision, installation }: SpeakerSetup): SpeakerOptions {
  const parsed = parseSpeakerOptions([], {
    METALLB_NAMESPACE: NAMESPACE,
    METALLB_NODE_NAME: node.name,
    METALLB_POD_NAME: pod,
    BELLWETHER_POD_REVISION: `${revision}`,
    METALLB_HOST: node.address,
    METALLB_ML_BIND_ADDR: node.address,
    METALLB_ML_LABELS: 'app=metallb,component=speaker',
    BELLWETHER_FAILURE_DETECTION: installation.detection,
    BELLWETHER_ADDRESS_CONFLICT: installation.onConflict,
    BELLWETHER_BGP_BACKEND: installation.bgpBackend,
    BELLWETHER_PREEMPT_DELAY: installation.preemptDelayS?.toString(),
    BELLWETHER_ANNOUNCE_RATE: installation.announceRate?.toString(),
    ...(installation.disablesFailback && { BELLWETHER_DISABLE_FAILBACK: 'true' }),
    ...(installation.protects &&
      installation.detection !== 'memberlist' && { BELLWETHER_DEAD_NODES: 'protect' }),
    ...(!installation.plain && {
      BELLWETHER_CONNECTION_FILTER: 'simulated',
      BELLWETHER_CONNECTION_FORWARDING: 'true',
      BELLWETHER_RELEASE_CORDONED: `${!installation.ignoresCordon}`,
    }),
  })
  if (!parsed.ok) throw new Error(parsed.problems.join())
  return parsed.options
}

function startThreads(setup: SpeakerSetup, options: SpeakerOptions): Threads {
  const { process, sockets, random } = setup
  const mainToGossip = openChannel<MainToGossip>(process.gossipThread)
  const gossipToMain = openChannel<GossipToMain>(process)
  const packetToMain = openChannel<PacketToMain>(process)
  const packetToGossip = openChannel<PacketToGossip>(process.gossipThread)
  let leaseEndsAt = -Infinity
  const lease = {
    get holds() {
      return process.now() <= leaseEndsAt
    },
    takeMessageSignal: () => true,
  }
  const toPacket = startPacketThread(setup, options, {
    toMain: packetToMain.send,
    toGossip: packetToGossip.send,
    lease,
  })
  const started = GossipLoop.start(
    { ...options, security: NO_ENCRYPTION },
    {
      clock: process.gossipThread,
      sockets,
      random,
      log: logToMain(gossipToMain.send),
      unixMs: () => Date.now(),
      renewLease: (ms) => (leaseEndsAt = process.now() + ms),
      toMain: gossipToMain.send,
      toPacket,
    },
  )
  void started.then((loop) => {
    mainToGossip.onMessage((message) => {
      setup.onMessage?.(message)
      loop.onMain(message)
    })
    packetToGossip.onMessage((message) => loop.onPacket(message))
  })
  return {
    ...connectGossip({ send: mainToGossip.send, onMessage: gossipToMain.onMessage }),
    toPacket,
    onPacket: packetToMain.onMessage,
    ownershipLease: lease,
    ...endlessThread(),
  }
}

const bgpThreadOf =
  ({
    node,
    process,
    bgpRandom: random,
    router,
    onMessage,
  }: SpeakerSetup): SpeakerDeps['startBgpThread'] =>
  ({ node: name, hasJustBooted }, receive) => {
    const [toBgp, toMain] = [openChannel<MainToBgp>(process), openChannel<BgpToMain>(process)]
    const loop = new BgpLoop(name, {
      clock: process,
      log: logToMain(toMain.send),
      random,
      hasJustBooted,
      unixMs: () => Date.now(),
      toMain: toMain.send,
      connect: (settings, events) => router.connect(node, process, events, settings),
    })
    toBgp.onMessage((message) => {
      onMessage?.(message)
      loop.onMain(
        message.kind === 'peers' ? { ...message, peers: message.peers.map(toSimulated) } : message,
      )
    })
    toMain.onMessage(receive)
    return { send: toBgp.send, ...endlessThread() }
  }

/** BFD and unnumbered sessions would open sockets of this machine. */
const toSimulated = ({ bfd: _bfd, interface: _name, ...others }: PeerSettings): PeerSettings =>
  others

/** Only the end of its process ends it. */
const endlessThread = () => ({
  exited: new Promise<never>(() => undefined),
  terminate: () => Promise.resolve(),
})

const logToMain = (send: (message: LogMessage) => void): Log =>
  logTo((level, event, fields) => {
    if (level !== 'debug') send({ kind: 'log', level, event, fields })
  })

/** The receiver must be set before time goes on. */
function openChannel<T>(process: Process) {
  let receive: (message: T) => void
  return {
    send: (message: T): void => {
      const copy = copyAsMessage(message)
      process.deliver(MESSAGE_MS, () => receive(copy))
    },
    onMessage: (receiver: typeof receive): void => void (receive = receiver),
  }
}

/** Takes the place of run-loop.ts. Returns a function that sends the thread a message. */
function startPacketThread(
  { node, process, onOwnership }: SpeakerSetup,
  { announce }: SpeakerOptions,
  ports: Omit<PacketPorts, 'receive'>,
): (message: ReceivedMessage) => void {
  const messages: ReceivedMessage[] = []
  const readable = { messages: false, links: false, replies: false }
  let timer: { cancel(): void } | undefined
  let isWoken = false
  const turn = () => {
    isWoken = false
    if (loop.isStopped) return
    timer?.cancel()
    loop.turn(readable)
    readable.messages = readable.links = readable.replies = false
    if (loop.isStopped) ports.toMain({ kind: 'stopped' })
    else timer = process.deliver(Math.max(MESSAGE_MS, loop.timeoutMs()), turn)
  }
  const wake = (what?: keyof Readable) => {
    if (what) readable[what] = true
    if (!isWoken) process.deliver(MESSAGE_MS, turn)
    isWoken = true
  }
  const kernel = node.openKernel(process, wake)
  const loop = new PacketLoop({ ...ports, receive: () => messages.splice(0) }, kernel, [], announce)
  loop.start()
  wake()
  return (message) => {
    messages.push(copyAsMessage(message))
    wake('messages')
    if (message.kind === 'announce') onOwnership()
  }
}
