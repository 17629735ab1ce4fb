/** Handles the messages of the worker threads on the main thread, and sends them queries. */
import type { ForwardingResults } from '../core/diagnosis/forwarding-monitor.ts'
import { SpeakerMetrics } from './diagnostics/metrics.ts'
import type {
  CurrentOwner,
  GossipThreadView,
  GossipToMain,
  MemberSummary,
  PacketCounters,
  PacketToMain,
} from './messages/messages.ts'
import { ThreadQuery } from './messages/thread-query.ts'
import type { SpeakerDeps } from './deps.ts'
import type { MainThread } from './start-main-thread.ts'

/** In the ConfigurationState. */
const MAX_REFUSED_PORTS = 100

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
  readonly #mainThread: MainThread

  constructor(deps: SpeakerDeps, mainThread: MainThread) {
    this.#deps = deps
    this.#mainThread = mainThread
    const { clock, threads } = deps
    this.gossipView = new ThreadQuery(clock, () => threads.toGossip({ kind: 'view' }))
    this.packetCounters = new ThreadQuery(clock, () => threads.toPacket({ kind: 'counters' }))
    this.currentOwners = new ThreadQuery(clock, () => threads.toGossip({ kind: 'currentOwners' }))
    threads.onGossip((message) => this.#onGossip(message))
    threads.onPacket((message) => this.#onPacket(message))
  }

  #onGossip(message: Exclude<GossipToMain, { kind: 'candidatesApplied' }>): void {
    const { log } = this.#deps
    const { diagnosis, serviceReporter, unannounced, filterClient, setDeadNodes } = this.#mainThread
    const { owners, setPeers, statusWriter, forwardingClient, allNodesAddresses, bgp } =
      this.#mainThread
    switch (message.kind) {
      case 'joined':
        this.joined = true
        return allNodesAddresses.setJoined()
      case 'members':
        setPeers({ members: message.members.map(({ name }) => name) })
        forwardingClient?.setMembers(message.members)
        allNodesAddresses.setMembers(message.members)
        bgp.announcer.setProblems(
          new Map(
            message.members.flatMap(({ name, problem }) => (problem ? [[name, problem]] : [])),
          ),
        )
        diagnosis.setMembers(new Set(message.members.map(({ address }) => hostOf(address))))
        return log.debug('members', { members: message.members.map(toLogged) })
      case 'speakerMacs':
        return forwardingClient?.setMacs(message.macs)
      case 'owners': {
        forwardingClient?.setOwners(message.changes)
        const services = owners.apply(message.changes)
        setPeers({ ownedServices: owners.announcedServices })
        for (const reader of [statusWriter, unannounced, serviceReporter]) {
          reader.ownersChanged(services)
        }
        return
      }
      case 'takeovers':
        return this.metrics.recordTakeovers(message.takeovers)
      case 'faults':
        return diagnosis.setGossipFaults(message.faults)
      case 'deadNodes':
        log.info('dead-nodes-changed', message.dead)
        filterClient?.setDeadNodes(message.dead)
        forwardingClient?.setDeadNodes(message.dead)
        this.#mainThread.addressMonitor.setDeadNodes(message.dead)
        return setDeadNodes?.(message.dead)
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

  #onPacket(message: PacketToMain): void {
    const { log, setMulticastGroups } = this.#deps
    const { serviceReporter, forwardingClient, usedAddresses } = this.#mainThread
    switch (message.kind) {
      case 'ready':
        return
      case 'interfaces':
        log.info('interfaces-changed', { names: message.names })
        forwardingClient?.setInterfaces(message.names)
        return serviceReporter.setInterfaces(message.names)
      case 'groups':
        return setMulticastGroups(message.groups)
      case 'conflictChanges':
        return serviceReporter.reportConflicts(message)
      case 'conflicts':
        usedAddresses.setConflicts(message.conflicts)
        return serviceReporter.setConflicts(message.conflicts)
      case 'counters':
        return this.packetCounters.resolve(message.counters)
      case 'forwarding':
        return this.#onForwarding(message.results)
      case 'stopped':
        return this.stopped.resolve()
      case 'log':
        return log[message.level](message.event, message.fields)
    }
  }

  #onForwarding(results: ForwardingResults): void {
    const { addressMonitor, configurationState } = this.#mainThread
    addressMonitor.setResults(results)
    const refused = Object.entries(addressMonitor.refusedPorts).slice(0, MAX_REFUSED_PORTS)
    configurationState.extend({ refusedPorts: refused.map(([ip, port]) => ({ ip, port })) })
  }
}

const hostOf = (address: string): string => address.slice(0, address.lastIndexOf(':'))

/** The field has the name that released speakers log. */
const toLogged = ({ allNodesReady, ...member }: MemberSummary) => ({
  ...member,
  canServe: allNodesReady,
})
