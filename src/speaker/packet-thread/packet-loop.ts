/**
 * Work of the packet thread, one turn at a time: run-loop.ts waits between them. All frames of a speaker are sent here.
 */
import { sendChanges } from '../../adapters/process/send-changes.ts'
import type { OwnershipLease } from '../../adapters/process/ownership-lease.ts'
import { VipTable } from '../../core/layer2/vip-table.ts'
import type { Vip } from '../../core/layer2/vip-table.ts'
import type { Family } from '../../core/net/ip.ts'
import type {
  AnnounceMessage,
  AnnounceOptions,
  GossipToPacket,
  MainToPacket,
  PacketToGossip,
  PacketToMain,
} from '../messages/messages.ts'
import { AnnouncedVips } from './announced-vips.ts'
import { Announcer } from './announcer.ts'
import { ConflictHandler } from './conflict-handler.ts'
import { ForwardingProbe } from './forwarding-probe.ts'
import { FrameHandler } from './frame-handler.ts'
import type { FrameSocket, Kernel } from './kernel.ts'
import { NodeInterfaces } from './node-interfaces.ts'
import { AnsweredVipTable } from './answered-vip-table.ts'
import { PacketStats } from './packet-stats.ts'
import { SegmentMonitor } from './segment-monitor.ts'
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
  readonly #answered = new AnsweredVipTable()
  readonly #stats = new PacketStats()
  readonly #announcer: Announcer
  readonly #announced: AnnouncedVips
  readonly #conflicts: ConflictHandler
  readonly #frameHandler: FrameHandler
  readonly #segment: SegmentMonitor
  readonly #unconfirmed: UnconfirmedReplies
  readonly #forwardingProbe: ForwardingProbe
  #stopped = false

  constructor(
    ports: PacketPorts,
    { sockets, links, forwardingTests }: Kernel,
    exclude: readonly RegExp[],
    options: AnnounceOptions,
  ) {
    this.#ports = ports
    this.#arp = sockets.arpRequests
    this.#neighbor = sockets.solicitations
    this.#forwardingProbe = new ForwardingProbe(forwardingTests)
    const { toMain, toGossip, lease } = ports
    this.#interfaces = new NodeInterfaces(links, exclude, (message) => {
      toMain(message)
      toGossip(message)
    })
    const [answered, interfaces, stats] = [this.#answered, this.#interfaces, this.#stats]
    const send = (family: Family, ifindex: number, frame: Uint8Array) =>
      this.#send(family === 4 ? this.#arp : this.#neighbor, ifindex, frame)
    const unconfirmed = new UnconfirmedReplies((now, vip) => announcer.probe(now, vip))
    const isSilent = (now: number, vip: Vip) => unconfirmed.isSilent(now, vip)
    const announcer = new Announcer(options, send, answered, stats, isSilent)
    const policy = options.conflict
    const conflicts = new ConflictHandler({ policy, answered, announcer, stats, send, toMain })
    this.#frameHandler = new FrameHandler({
      answered,
      interfaces,
      conflicts,
      lease,
      receiveMessages: () => this.#receiveMessages(),
      expedite: (vip) => this.#reportAnnounced(announcer.expedite(performance.now(), vip)),
      usedByOther: (vip) => {
        if (answered.isAlone) unconfirmed.usedByOther(performance.now(), vip)
      },
      takenOver: (vip) => {
        answered.markTakenOver(vip)
        toGossip({ kind: 'claimed', ips: [vip.text] })
      },
    })
    this.#segment = new SegmentMonitor({
      sockets,
      frameHandler: this.#frameHandler,
      conflicts,
      stats,
      toGossip,
    })
    this.#unconfirmed = unconfirmed
    this.#announcer = announcer
    this.#conflicts = conflicts
    this.#announced = new AnnouncedVips({
      answered,
      conflicts,
      announcer,
      interfaces,
      forwardingTests,
      setGroups: sendChanges((groups) => toMain({ kind: 'groups', groups }), []),
    })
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
    if (this.#forwardingProbe.deadline <= performance.now()) this.#reportForwarding()
  }

  /** Returns the time until the next turn if nothing arrives. */
  timeoutMs(): number {
    const minimum = this.#frameHandler.isTableCurrent ? 0 : LEASE_POLL_MS
    const untilDue = Math.min(this.#dueAt, this.#forwardingProbe.deadline) - performance.now()
    return Math.ceil(Math.max(minimum, Math.min(MAX_WAIT_MS, untilDue)))
  }

  /** When something must be sent. */
  get #dueAt(): number {
    const { deadline } = this.#unconfirmed
    return Math.min(
      this.#announcer.deadline,
      this.#conflicts.deadline,
      this.#announced.forwarding.deadline,
      deadline,
    )
  }

  #sendDue(): void {
    const now = performance.now()
    // Conflicts first: they may yield a VIP whose announcement is due.
    if (now >= this.#conflicts.deadline && this.#conflicts.update(now)) {
      for (const text of this.#conflicts.yielded) this.#answered.markUnannounced(text)
      this.#announced.updateAll(now)
    }
    this.#unconfirmed.sendDue(now)
    this.#announced.checkForwarding(now)
    this.#reportAnnounced(this.#announcer.sendDue(now))
  }

  /** Returns whether there are any. */
  #reportAnnounced(ips: readonly string[]): boolean {
    if (ips.length > 0) this.#ports.toGossip({ kind: 'announced', ips })
    return ips.length > 0
  }

  #reportForwarding(): void {
    const results = this.#forwardingProbe.finish(this.#interfaces.links)
    this.#ports.toMain({ kind: 'forwarding', results })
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
      this.#answered.queueDrained(socket === this.#arp ? 4 : 6)
      return false
    }
    const reason = this.#frameHandler.handle(frame)
    const { vip, requestKind, reply } = this.#frameHandler.responder
    if (reason) this.#stats.countDrop(reason)
    else if (vip) {
      const { ifindex } = frame
      const sendReply = (bytes: Uint8Array) =>
        this.#stats.countRequest(vip, requestKind, this.#send(socket, ifindex, bytes))
      if (this.#answered.isAlone) this.#confirm(vip, reply, sendReply)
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
        this.#answered.update(message)
        if (!message.isAlone) this.#unconfirmed.clear()
        this.#conflicts.retain((text) => this.#answered.vips.getByText(text) !== undefined)
        this.#stats.addVips(message.changed, this.#answered.vips)
        return this.#updateAnnounced(message)
      case 'reannounce':
        return this.#announced.update(performance.now(), message.ips, { reannounce: true })
      case 'probeHost':
      case 'localAddress':
        return this.#segment.handleMessage(message, this.#interfaces.links)
      case 'speakerMacs':
        return this.#conflicts.setSpeakerMacs(message.macs)
      case 'excludeInterfaces':
        this.#interfaces.exclude = message.patterns.map((pattern) => new RegExp(pattern))
        return this.#refreshInterfaces()
      case 'counters':
        return this.#sendCounters()
      case 'speakers':
        return this.#conflicts.setSpeakers(message.addresses)
      case 'checkForwarding':
        return this.#forwardingProbe.start(performance.now(), [...new VipTable(message.vips)])
      case 'servedVips':
        this.#conflicts.setServed(message.ips)
        return this.#announced.updateAll(performance.now())
      case 'stop':
        this.#answered.clear()
        this.#announced.updateAll(performance.now())
        this.#stopped = true
        return
    }
  }

  #updateAnnounced({ changed, removed, reannounce }: AnnounceMessage): void {
    const now = performance.now()
    if (reannounce) this.#announced.updateAll(now, { reannounce })
    else this.#announced.update(now, [...changed.map(({ ip }) => ip), ...removed])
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
    // A node without other members was perhaps cut off itself.
    this.#announced.updateAll(performance.now(), { isAlone: this.#answered.isAlone })
  }
}
