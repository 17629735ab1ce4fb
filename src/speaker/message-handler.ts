/** Turns the messages of the worker threads into changes (start/changes.ts), and sends them queries. */
import { runInSlices } from '../adapters/process/slices.ts'
import type { Steps } from '../core/steps.ts'
import { SpeakerMetrics } from './diagnostics/metrics.ts'
import { countTakeovers } from './diagnostics/takeover-counter.ts'
import type {
  AddressOwners,
  CurrentOwner,
  GossipThreadView,
  GossipToMain,
  MemberSummary,
  PacketCounters,
  PacketToMain,
} from './messages/messages.ts'
import { ThreadQuery } from './messages/thread-query.ts'
import type { SpeakerDeps } from './deps.ts'
import type { MainContext } from './start/context.ts'

type Context = Pick<MainContext, 'changes' | 'owners'>

export class MessageHandler {
  readonly metrics = new SpeakerMetrics()
  readonly gossipView: ThreadQuery<GossipThreadView | undefined>
  readonly packetCounters: ThreadQuery<PacketCounters>
  readonly currentOwners: ThreadQuery<readonly CurrentOwner[]>
  /** The gossip thread has left the cluster. */
  readonly left = Promise.withResolvers<void>()
  /** The packet thread has stopped. */
  readonly stopped = Promise.withResolvers<void>()
  /** True after the first round of gossip joins. */
  joined = false
  readonly #deps: SpeakerDeps
  readonly #context: Context
  #isAlone = false

  constructor(deps: SpeakerDeps, context: Context) {
    this.#deps = deps
    this.#context = context
    const { clock, threads } = deps
    this.gossipView = new ThreadQuery(clock, () => threads.toGossip({ kind: 'view' }))
    this.packetCounters = new ThreadQuery(clock, () => threads.toPacket({ kind: 'counters' }))
    this.currentOwners = new ThreadQuery(clock, () => threads.toGossip({ kind: 'currentOwners' }))
    threads.onGossip((message) => this.#onGossip(message))
    threads.onPacket((message) => this.#onPacket(message))
  }

  #onGossip(message: Exclude<GossipToMain, { kind: 'candidatesApplied' }>): void | Promise<void> {
    const { clock, log } = this.#deps
    const { changes } = this.#context
    switch (message.kind) {
      case 'joined':
        this.joined = true
        return void changes.emit('joined')
      case 'relist':
        return void changes.emit('relist')
      case 'members':
        log.debug('members', { members: message.members.map(toLogged) })
        this.#isAlone = message.members.length === 1
        return void changes.emit('members', message.members)
      case 'speakerMacs':
        return void changes.emit('speakerMacs', message.macs)
      case 'owners':
        return runInSlices(clock, this.#applyOwners(message.changes))
      case 'takeovers':
        return countTakeovers(this.#deps, message.takeovers, this.#isAlone, (counted) =>
          this.metrics.recordTakeovers(counted),
        )
      case 'faults':
        return void changes.emit('gossipFaults', message.faults)
      case 'hasQuorum':
        return void changes.emit('hasQuorum', message.value)
      case 'deadNodes':
        log.info('dead-nodes-changed', message.dead)
        return void changes.emit('deadNodes', message.dead)
      case 'view':
        return this.gossipView.resolve(message.view)
      case 'currentOwners':
        return this.currentOwners.resolve(message.owners)
      case 'left':
        return this.left.resolve()
      case 'log':
        return log[message.level](message.event, message.fields)
    }
  }

  /** The first report has all addresses. A feature must get it whole, so each takes its own step. */
  *#applyOwners(changed: readonly AddressOwners[]): Steps {
    const { changes, owners } = this.#context
    const services = owners.apply(changed)
    for (const listener of changes.rawListeners('owners')) {
      yield
      listener(changed, services)
    }
  }

  #onPacket(message: PacketToMain): void {
    const { log, setMulticastGroups } = this.#deps
    const { changes } = this.#context
    switch (message.kind) {
      case 'ready':
        return
      case 'interfaces':
        log.info('interfaces-changed', { names: message.names })
        return void changes.emit('interfaces', message.names)
      case 'nodeLink':
        return void changes.emit('nodeLink', message.remaining)
      case 'groups':
        return setMulticastGroups(message.groups)
      case 'conflictChanges':
        return void changes.emit('conflictChanges', message)
      case 'conflicts':
        return void changes.emit('conflicts', message.conflicts)
      case 'counters':
        changes.emit('requestCounts', message.counters.vips)
        return this.packetCounters.resolve(message.counters)
      case 'addressAnswered':
        return void changes.emit('addressAnswered', message.ip)
      case 'proxyRules':
        return void changes.emit('proxyRuleResults', message.results)
      case 'stopped':
        return this.stopped.resolve()
      case 'log':
        return log[message.level](message.event, message.fields)
    }
  }
}

const toLogged = ({ verificationTag: _, ...member }: MemberSummary) => member
