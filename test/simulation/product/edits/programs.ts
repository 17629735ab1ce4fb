/** One controller and a speaker on each node, without kubelets and clients: a fresh start takes little time. */
// The controller loads these on request. That would take real time.
import '../../../../src/controller/openelb/openelb.ts'
import '../../../../src/controller/openelb/other-controller.ts'
import type { BgpSocketEvents } from '../../../../src/adapters/sockets/bgp-socket.ts'
import { needsReconnect } from '../../../../src/core/bgp/peer-settings.ts'
import type { ControllerMetrics } from '../../../../src/controller/metrics.ts'
import type { PeerSettings } from '../../../../src/core/bgp/peer-settings.ts'
import { CandidateIndex } from '../../../../src/core/election/choice/candidate-index.ts'
import { logTo } from '../../../../src/ports/log.ts'
import { EIPS, NAMESPACES, PODS } from '../../../../src/ports/resources.ts'
import type { SpeakerRoutes } from '../../../../src/speaker/diagnostics/routes.ts'
import { CandidateDecoder } from '../../../../src/speaker/messages/candidate-delta.ts'
import type { SimulatedClock } from '../../../bench/simulated-clock.ts'
import { BgpPeer } from '../../../fakes/bgp-peer.ts'
import { FakeCluster } from '../../../fakes/cluster.ts'
import { startController } from '../../../fakes/running-controller.ts'
import { ip } from '../../../fakes/segment.ts'
import { seeded } from '../../gossip/seeded.ts'
import { HEALTHY_API, connectToApi } from '../world/api-client.ts'
import { openGossipSockets } from '../world/gossip-sockets.ts'
import { Node } from '../world/node.ts'
import { NAMESPACE } from '../world/objects.ts'
import { Process } from '../world/process.ts'
import { PlainHost, Segment } from '../world/segment.ts'
import { startSpeaker } from '../world/speaker.ts'
import type { SpeakerSetup } from '../world/speaker.ts'
import { NODES } from './examples.ts'
import type { Example } from './examples.ts'

/** The fewest messages with which forwarding works, and a short hold-down. */
const INSTALLATION = { detection: 'patient', preemptDelayS: 1 } as const

/** Each simulated second in which the programs run takes processor time. */
const MAX_RUNNING_MS = 90_000
const RUNNING_MS = 15_000

/** A speaker, with what has left its main thread. */
export interface WatchedSpeaker {
  readonly node: Node
  readonly process: Process
  readonly routes: SpeakerRoutes
  readonly candidates: CandidateIndex
  readonly bgp: {
    peers: readonly PeerSettings[]
    /** The open connections. */
    readonly routers: Map<BgpPeer, PeerSettings>
  }
}

export class Programs {
  readonly cluster = new FakeCluster()
  readonly clock: SimulatedClock
  readonly client: PlainHost
  speakers: readonly WatchedSpeaker[] = []
  controllerMetrics: ControllerMetrics | undefined
  readonly #random = seeded(1)
  readonly #segment: Segment
  readonly #nodes: Node[] = []
  #controller: Process | undefined
  #servesOpenElb = false
  /** Undefined: the routers accept any settings. */
  #accepted: readonly PeerSettings[] | undefined

  constructor(clock: SimulatedClock) {
    this.clock = clock
    const segment = (this.#segment = new Segment(clock, this.#random))
    this.client = new PlainHost(segment, 'c0', ['10.0.0.250', 'fd00::250'])
    const proxy = { hasRules: () => true, isProxied: () => true, ownerOf: () => undefined }
    const deps = { segment, addressPrefix: '10.0.0.', nodes: this.#nodes, ...proxy }
    this.#nodes.push(...NODES.map((_, i) => new Node(i + 1, deps)))
  }

  async create(examples: readonly Example[]): Promise<void> {
    this.#servesOpenElb = examples.some(({ resource }) => resource === EIPS)
    await this.cluster.create(NAMESPACES, { metadata: { name: NAMESPACE } })
    for (const { resource, object } of examples) await this.cluster.create(resource, object)
    for (const { name, address } of this.#nodes) {
      const labels = { app: 'metallb', component: 'speaker' }
      const args = ['--connection-forwarding', '--release-cordoned']
      await this.cluster.create(PODS, {
        metadata: { namespace: NAMESPACE, name: `speaker-${name}`, labels },
        spec: { nodeName: name, containers: [{ args }] },
        status: {
          phase: 'Running',
          podIP: address,
          conditions: [{ type: 'Ready', status: 'True' }],
        },
      })
    }
  }

  /** Kills the programs that run, and empties the kernels. Only the objects of the API server remain. */
  startFresh(): void {
    for (const { process } of this.speakers) process.kill()
    for (const node of this.#nodes) node.dataPath.clear()
    this.replaceController()
    this.speakers = this.#nodes.map((node) => this.#startSpeaker(node))
  }

  /** From now on, the routers accept only sessions like the present ones. */
  refuseOtherSessions(): void {
    this.#accepted = this.speakers.flatMap(({ bgp }) => bgp.peers)
  }

  replaceController(): void {
    this.#controller?.kill()
    const { process: clock, api, log } = this.#spawn()
    const options = {
      leaderElect: false,
      secretName: '',
      deployment: '',
      openelb: this.#servesOpenElb,
    }
    const running = startController({ cluster: api.cluster, clock, log }, { ...api, options })
    this.controllerMetrics = running.metrics
    this.#controller = clock
  }

  /** Kills the speaker of a node, and starts another after `ms`. A reboot also empties the kernel. */
  async replaceSpeaker(name: string, ms: number, isReboot: boolean): Promise<void> {
    const old = this.speakers.find(({ node }) => node.name === name)
    if (!old) throw new Error(`${name} has no speaker`)
    old.process.kill()
    if (isReboot) old.node.dataPath.clear()
    await this.clock.advance(ms)
    this.speakers = this.speakers.map((it) => (it === old ? this.#startSpeaker(old.node) : it))
  }

  /** In a long time, the programs run only at its beginning and its end. The clock jumps between, as if all were frozen. */
  async wait(ms: number): Promise<void> {
    const jumpMs = ms - 2 * RUNNING_MS
    if (ms > MAX_RUNNING_MS) {
      await this.clock.advance(RUNNING_MS)
      this.#controller?.pause(jumpMs)
      for (const { process } of this.speakers) process.pause(jumpMs)
    }
    await this.clock.advance(ms > MAX_RUNNING_MS ? jumpMs + RUNNING_MS : ms)
  }

  #startSpeaker(node: Node): WatchedSpeaker {
    const { process, api, log } = this.#spawn()
    const [candidates, decoder] = [new CandidateIndex(), new CandidateDecoder()]
    const bgp: WatchedSpeaker['bgp'] = { peers: [], routers: new Map() }
    const setup: SpeakerSetup = {
      ...{ node, process, api, log, pod: `speaker-${node.name}`, revision: 1 },
      sockets: openGossipSockets(this.#segment, this.#nodes, node, process.gossipThread),
      random: this.#random,
      bgpRandom: this.#random,
      router: { connect: (...values) => connectToRouter(bgp.routers, this.#accepted, ...values) },
      installation: INSTALLATION,
      onOwnership: () => undefined,
      onMessage(message) {
        if (message.kind === 'peers') bgp.peers = message.peers
        if (message.kind === 'candidates')
          candidates.apply(decoder.decode(message.changes), message.isPart)
      },
    }
    const { routes } = startSpeaker(setup, new AbortController().signal)
    return { node, process, routes, candidates, bgp }
  }

  #spawn() {
    const { cluster, clock } = this
    const process = new Process(clock)
    const api = connectToApi({
      ...{ cluster, clock, process, random: this.#random, node: { isConnected: true } },
      getQuality: () => HEALTHY_API,
      isRefused: () => false,
      retransmitMs: undefined,
      onRequest: () => undefined,
      watches: new Set(),
    })
    return { process, api, log: logTo(() => undefined) }
  }
}

function connectToRouter(
  routers: Map<BgpPeer, PeerSettings>,
  accepted: readonly PeerSettings[] | undefined,
  node: Node,
  process: Process,
  events: BgpSocketEvents,
  settings: PeerSettings,
) {
  const { peerAsn, localAsn } = settings
  const dynamic = { internal: localAsn, external: localAsn + 1 }
  const router = new BgpPeer({ asn: typeof peerAsn === 'number' ? peerAsn : dynamic[peerAsn] })
  routers.set(router, settings)
  const later = (work: () => void) => process.deliver(1, () => routers.has(router) && work())
  const [own4, own6] = node.addresses.map(ip)
  const nextHops = { 4: own4, 6: own6 }
  const refuse = () => {
    routers.delete(router)
    events.connectFailed('ECONNREFUSED')
  }
  const isRefused = accepted?.every((it) => needsReconnect(it, settings))
  later(isRefused ? refuse : () => events.connected(nextHops))
  return {
    nextHops: () => nextHops,
    send(bytes: Uint8Array) {
      const answer = router.receive(bytes)
      later(() => events.written(bytes.length))
      if (answer.length > 0) later(() => events.received(answer))
    },
    close: () => void routers.delete(router),
    onceGone: (done: () => void) => void process.deliver(1, done),
  }
}
