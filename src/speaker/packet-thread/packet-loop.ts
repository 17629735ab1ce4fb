/**
 * Work of the packet thread, one turn at a time: run-loop.ts waits between them. All frames of a speaker are sent here.
 */
import { sendChanges } from '../../adapters/process/send-changes.ts'
import type { OwnershipLease } from '../../adapters/process/ownership-lease.ts'
import { FrameBudget } from '../../core/layer2/frame-budget.ts'
import { isProbe } from '../../core/layer2/responder.ts'
import { listGroupMemberships } from '../../core/layer2/solicited-node-groups.ts'
import { VipStates } from '../../core/layer2/vip-states.ts'
import { VipTable } from '../../core/layer2/vip-table.ts'
import type { Vip } from '../../core/layer2/vip-table.ts'
import type { Family } from '../../core/net/ip.ts'
import type {
  AnnounceMessage,
  AnnounceOptions,
  GossipToPacket,
  GroupMembership,
  MainToPacket,
  PacketToGossip,
  PacketToMain,
} from '../messages/messages.ts'
import { Announcer } from './announcer.ts'
import { ConflictHandler } from './conflict-handler.ts'
import { ProxyRuleProbe } from './proxy-rule-probe.ts'
import { FrameHandler } from './frame-handler.ts'
import type { FrameSocket, Kernel } from './kernel.ts'
import { NodeInterfaces } from './node-interfaces.ts'
import { PacketStats } from './packet-stats.ts'
import { SegmentMonitor } from './segment-monitor.ts'
import { SharedSegments } from './shared-segments.ts'
import { UnconfirmedReplies } from './unconfirmed-replies.ts'

export type ReceivedMessage = MainToPacket | GossipToPacket

export interface PacketPorts {
  /** Takes all messages posted so far, oldest first. */
  readonly receive: () => ReceivedMessage[]
  readonly toMain: (message: PacketToMain) => void
  readonly toGossip: (message: PacketToGossip) => void
  /** Held while the gossip thread runs and confirms the table of VIPs. */
  readonly lease: Pick<OwnershipLease, 'holds' | 'takeMessageSignal'>
}

/** Frames per turn and socket, so that a flood does not delay messages. */
const MAX_FRAMES_PER_TURN = 64
/** Between two checks whether the ownership lease is held again. */
const LEASE_POLL_MS = 5
/** A terminated thread ends only when poll(2) returns. */
const MAX_WAIT_MS = 500

/** What has arrived since the last turn, beside requests. */
export interface Readable {
  readonly messages: boolean
  readonly links: boolean
  readonly replies: boolean
}

export class PacketLoop {
  readonly #ports: PacketPorts
  readonly #arp: FrameSocket
  readonly #neighbor: FrameSocket
  readonly #interfaces: NodeInterfaces
  readonly #states: VipStates
  readonly #stats = new PacketStats()
  readonly #budget: FrameBudget
  readonly #announcer: Announcer
  readonly #conflicts: ConflictHandler
  readonly #frameHandler: FrameHandler
  readonly #segment: SegmentMonitor
  readonly #shared: SharedSegments
  readonly #unconfirmed: UnconfirmedReplies
  readonly #proxyRuleProbe: ProxyRuleProbe
  readonly #sendGroups = sendChanges(
    (groups: readonly GroupMembership[]) => this.#ports.toMain({ kind: 'groups', groups }),
    [],
  )
  #stopped = false

  constructor(
    ports: PacketPorts,
    { sockets, links, proxyRuleTests, readFile }: Kernel,
    exclude: readonly RegExp[],
    options: AnnounceOptions,
  ) {
    this.#ports = ports
    this.#arp = sockets.arpRequests
    this.#neighbor = sockets.solicitations
    this.#proxyRuleProbe = new ProxyRuleProbe(proxyRuleTests)
    const { toMain, toGossip, lease } = ports
    this.#interfaces = new NodeInterfaces(links, exclude, (message) => {
      toMain(message)
      toGossip(message)
    })
    this.#states = new VipStates(options.conflict === 'yield')
    const [states, interfaces, stats] = [this.#states, this.#interfaces, this.#stats]
    const budget = new FrameBudget(options.packetsPerSecond, () => states.vips.size)
    const send = (family: Family, ifindex: number, frame: Uint8Array) => {
      const isSent = this.#send(family === 4 ? this.#arp : this.#neighbor, ifindex, frame)
      budget.record(performance.now(), ifindex)
      return isSent
    }
    const unconfirmed = new UnconfirmedReplies((now, vip) => announcer.probe(now, vip))
    this.#shared = new SharedSegments(interfaces, readFile)
    const isMuted = (vip: Vip, ifindex: number) => this.#shared.isMuted(vip, ifindex)
    const announcer: Announcer = new Announcer(options.refreshMs, {
      states,
      budget,
      send,
      stats,
      proxyRuleTests,
      unconfirmed,
      isMuted,
      isUnidentified: ({ text }) => conflicts.isUnidentified(text),
    })
    const policy = options.conflict
    const conflicts = new ConflictHandler({
      policy,
      states,
      announcer,
      stats,
      budget,
      send,
      toMain,
    })
    this.#frameHandler = new FrameHandler({
      states,
      interfaces,
      conflicts,
      lease,
      receiveMessages: () => this.#receiveMessages(),
      expedite: (vip) => this.#reportAnnounced(announcer.expedite(performance.now(), vip)),
      usedByOther: (vip) => {
        if (states.othersMayAnswer) unconfirmed.usedByOther(performance.now(), vip)
      },
      takenOver: (vip) => toGossip({ kind: 'claimed', ips: [vip.text] }),
    })
    this.#segment = new SegmentMonitor({
      sockets,
      budget,
      send,
      frameHandler: this.#frameHandler,
      conflicts,
      stats,
      toGossip,
      toMain,
    })
    this.#budget = budget
    this.#unconfirmed = unconfirmed
    this.#announcer = announcer
    this.#conflicts = conflicts
  }

  /** True after the message 'stop'. */
  get isStopped(): boolean {
    return this.#stopped
  }

  /** Call it before the first turn. */
  start(): void {
    this.#refreshInterfaces()
  }

  turn(readable: Readable): void {
    const isLeaseHeld = this.#ports.lease.holds
    // A renewed lease is for a table that was posted before: apply that first.
    if (readable.messages || (isLeaseHeld && !this.#frameHandler.isTableCurrent)) {
      this.#receiveMessages()
    }
    this.#frameHandler.isTableCurrent = isLeaseHeld
    this.#handleFrames()
    if (readable.links && this.#interfaces.monitor.update()) this.#refreshInterfaces()
    // Before something is sent the replies must be read, even if poll(2) did not report them yet: a reply
    // to a probe may prevent an announcement, and this thread may run late.
    const isDue = isLeaseHeld && this.#dueAt <= performance.now()
    if (isDue || readable.replies) this.#segment.receive(MAX_FRAMES_PER_TURN)
    if (isLeaseHeld) this.#sendDue()
    if (this.#proxyRuleProbe.nextDeadline <= performance.now()) this.#reportProxyRules()
  }

  /** Returns the time until the next turn if nothing arrives. */
  timeoutMs(): number {
    const minimum = this.#frameHandler.isTableCurrent ? 0 : LEASE_POLL_MS
    const untilDue = Math.min(this.#dueAt, this.#proxyRuleProbe.nextDeadline) - performance.now()
    return Math.ceil(Math.max(minimum, Math.min(MAX_WAIT_MS, untilDue)))
  }

  /** When something must be sent. */
  get #dueAt(): number {
    const { nextDeadline } = this.#unconfirmed
    return Math.min(this.#announcer.nextDeadline, this.#conflicts.nextDeadline, nextDeadline)
  }

  #sendDue(): void {
    const now = performance.now()
    // Conflicts first: they may yield a VIP whose announcement is due.
    if (now >= this.#conflicts.nextDeadline) this.#conflicts.update(now)
    this.#unconfirmed.sendDue(now)
    this.#reportAnnounced(this.#announcer.sendDue(now))
  }

  /** Reports announced VIPs to the gossip thread. Returns whether `ips` has any. */
  #reportAnnounced(ips: readonly string[]): boolean {
    if (ips.length > 0) this.#ports.toGossip({ kind: 'announced', ips })
    return ips.length > 0
  }

  #reportProxyRules(): void {
    const results = this.#proxyRuleProbe.finish(this.#interfaces.links)
    this.#ports.toMain({ kind: 'proxyRules', results })
  }

  #handleFrames(): void {
    for (let left = MAX_FRAMES_PER_TURN; left > 0 && !this.#stopped; left--) {
      const hadArp = this.#handleFrame(this.#arp)
      const hadNeighbor = this.#handleFrame(this.#neighbor)
      if (!hadArp && !hadNeighbor) return
    }
  }

  /** Answers the next frame or counts why not. Returns false if there is none. */
  #handleFrame(socket: FrameSocket): boolean {
    const frame = socket.receive()
    if (!frame) {
      this.#states.queueDrained(socket === this.#arp ? 4 : 6)
      return false
    }
    if (socket === this.#arp) this.#shared.observe(frame)
    const reason = this.#frameHandler.handle(frame)
    const { vip, requestKind, reply } = this.#frameHandler.responder
    if (reason) this.#stats.countDrop(reason)
    else if (vip && this.#shared.isMuted(vip, frame.ifindex, frame))
      this.#stats.countDrop('reversePathFilter')
    else if (vip) {
      const { ifindex } = frame
      const sendReply = (bytes: Uint8Array) => {
        this.#stats.countRequest(vip, requestKind, this.#send(socket, ifindex, bytes))
        if (isProbe(requestKind)) this.#budget.recordReply(performance.now(), ifindex)
      }
      if (this.#states.othersMayAnswer) this.#confirm(vip, reply, sendReply)
      else sendReply(reply)
    }
    return true
  }

  /** Sends the reply if no other host answers a probe. */
  #confirm(vip: Vip, reply: Uint8Array, send: (reply: Uint8Array) => void): void {
    // The responder reuses the frame.
    const copy = Uint8Array.from(reply)
    const isPending = this.#unconfirmed.add(performance.now(), vip, () => send(copy))
    if (!isPending) this.#stats.countDrop('yielded')
  }

  #send(socket: FrameSocket, ifindex: number, frame: Uint8Array): boolean {
    if (socket.send(ifindex, frame) === 0) return true
    this.#stats.countDrop('sendFailed')
    return false
  }

  #receiveMessages(): void {
    for (const message of this.#ports.receive()) this.#handleMessage(message)
  }

  #handleMessage(message: ReceivedMessage): void {
    switch (message.kind) {
      case 'announce':
        return this.#applyElection(message)
      case 'probeHost':
      case 'localAddress':
        return this.#segment.handleMessage(message, this.#interfaces.links)
      case 'speakerMacs':
        return this.#conflicts.setSpeakerMacs(performance.now(), message.macs)
      case 'excludeInterfaces':
        this.#interfaces.exclude = message.patterns.map((pattern) => new RegExp(pattern))
        return this.#refreshInterfaces()
      case 'counters':
        return this.#sendCounters()
      case 'speakers':
        return this.#conflicts.setSpeakers(message.addresses)
      case 'probeAddress':
        return this.#segment.probeAddress(message.ip, this.#interfaces.links)
      case 'checkProxyRules':
        return this.#proxyRuleProbe.start(performance.now(), [...new VipTable(message.vips)])
      case 'stop': {
        const removed = Array.from(this.#states.vips, ({ text }) => text)
        this.#stopped = true
        return this.#applyElection({
          kind: 'announce',
          changed: [],
          removed,
          othersMayAnswer: false,
        })
      }
    }
  }

  #applyElection(message: AnnounceMessage): void {
    const { changed, removed, doubted = [], othersMayAnswer, mustNotRepeat = false } = message
    const now = performance.now()
    this.#states.othersMayAnswer = othersMayAnswer
    this.#states.mustNotRepeat = mustNotRepeat
    if (!othersMayAnswer) this.#unconfirmed.clear()
    for (const ip of removed) this.#states.remove(ip)
    for (const vip of changed) this.#states.set(vip)
    this.#conflicts.statesChanged()
    this.#stats.addVips(changed, this.#states.vips)
    const ips = [...changed.map(({ ip }) => ip), ...removed]
    this.#announcer.update(now, ips)
    this.#conflicts.doubt(now, doubted)
    // Only IPv6 has multicast groups.
    if (ips.some((ip) => ip.includes(':'))) this.#updateGroups()
  }

  #updateGroups(): void {
    const states = this.#states
    const vips = [...states.vips].filter(({ text }) => states.phaseOf(text) !== 'watching')
    this.#sendGroups(listGroupMemberships(vips, this.#interfaces.announcing))
  }

  #sendCounters(): void {
    for (const socket of [this.#arp, this.#neighbor]) {
      this.#stats.countDrop('queueFull', socket.takeDropCount())
    }
    const counters = this.#stats.view(this.#conflicts.all, this.#interfaces.view())
    this.#ports.toMain({ kind: 'counters', counters })
  }

  #refreshInterfaces(): void {
    this.#segment.updateCarrier(this.#interfaces.links)
    if (!this.#interfaces.refresh()) return
    this.#shared.interfacesChanged()
    this.#announcer.setInterfaces(performance.now(), this.#interfaces.announcing)
    this.#updateGroups()
  }
}
