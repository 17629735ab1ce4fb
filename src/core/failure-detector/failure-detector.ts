/**
 * Fast failure detector beside memberlist's random probes: a few fixed members monitor each member
 * (ring.ts) with frequent pings. Probes of the host show what failed, and each cause has a timeout:
 *
 * - `speakerGone`: the host reports ICMP port unreachable. No timeout.
 * - `nodeGone`: the host answers neither TCP nor, on a shared segment, ARP or neighbor discovery (arp-fallback.ts).
 *   `nodeTimeoutMs`, which is short because kernels do not pause.
 * - `speakerSilent`: only the host answers. `speakerTimeoutMs`: the node still forwards.
 *
 * Hosts are also probed while all is well: silence of a host behind a firewall has no meaning.
 *
 * Monitors report a failure by memberlist's `suspect` message, a majority of them by `dead`. They
 * report nothing after a process pause, without a carrier, or while no host answers.
 */
import type { Random } from '../random.ts'
import { Deadline } from '../timers.ts'
import type { Timers } from '../timers.ts'
import { sameBytes } from '../wire/bytes.ts'
import type { FailureCause, SuppressionReason } from '../memberlist/counters.ts'
import type { ProbeMethod } from './arp-fallback.ts'
import type { DetectorProfile } from './detector-profiles.ts'
import type { SocketAddress } from '../memberlist/effects.ts'
import { HostMonitor } from './host-monitor.ts'
import type { HostMonitorDeps, Link } from './host-monitor.ts'
import { addressOf, isSameAddress, isUsable } from '../memberlist/members.ts'
import type { Member, Members } from '../memberlist/members.ts'
import { MonitoredMember } from './monitored-member.ts'
import type { MonitoringView } from './monitored-member.ts'
import { MtuProbe } from './mtu-probe.ts'
import { PacketLoss } from './packet-loss.ts'
import type { Outbox } from '../memberlist/outbox.ts'
import { DETECTOR_SEQ, PendingPings, pingWithoutSource } from '../memberlist/pings.ts'
import type { Ticks } from '../memberlist/ticks.ts'
import { assignMonitors, toRingMembers } from './ring.ts'

/** Joins come in bursts, many in one push/pull: monitors are assigned this long after the first. */
const ASSIGN_DELAY_MS = 20
/** Several seconds' worth, even of fast probes. */
const MAX_PENDING_PINGS = 1024

export interface FailureDetectorOptions {
  readonly profile: DetectorProfile
  readonly random: Random
  /** Size of the datagrams that probe the path MTU. */
  readonly paddedBytes: number
}

export interface FailureDetectorDeps extends Pick<HostMonitorDeps, 'onHostChange'> {
  readonly members: Members
  readonly timers: Timers
  readonly ticks: Ticks
  readonly outbox: Pick<Outbox, 'emit' | 'sendConnected' | 'sendPadded' | 'sendToEach'>
  /** A member has stopped answering. */
  readonly onSilent: (now: number) => void
  /** This node suspects the member. Repeated while it does, because messages can be lost. */
  readonly onSuspect: (member: Member, monitors: readonly string[], now: number) => void
  /** A majority of monitors suspect the member. */
  readonly onDead: (
    member: Member,
    cause: FailureCause,
    suspectedBy: readonly string[],
    now: number,
  ) => void
  readonly onSuppressed: (reason: SuppressionReason, member: string) => void
}

export class FailureDetector {
  readonly mtuProbe: MtuProbe
  readonly packetLoss = new PacketLoss()
  readonly hostMonitor: HostMonitor
  readonly #options: FailureDetectorOptions
  readonly #deps: FailureDetectorDeps
  readonly #monitored = new Map<string, MonitoredMember>()
  readonly #pings: PendingPings<{ readonly name: string; readonly sentAt: number }>
  readonly #assignment: Deadline
  #hasCarrier = true

  constructor(options: FailureDetectorOptions, deps: FailureDetectorDeps) {
    this.#options = options
    this.#deps = deps
    this.#pings = new PendingPings(DETECTOR_SEQ, MAX_PENDING_PINGS, options.random)
    this.#assignment = new Deadline(deps.timers, (now) => this.#assign(now))
    this.mtuProbe = new MtuProbe(options.paddedBytes, deps.timers, {
      peers: () => [...this.#monitored.values()],
      sendPadded: ({ member, address }, seqNo) =>
        deps.outbox.sendPadded(address, pingWithoutSource(member.name, seqNo)),
    })
    this.hostMonitor = new HostMonitor(options.profile, {
      ...deps,
      link: (now) => this.#findLink(now),
    })
  }

  /** A member joined, returned, died or left, or its metadata changed. */
  memberChanged(name: string, now: number): void {
    const member = this.#deps.members.get(name)
    const monitored = this.#monitored.get(name)
    if (member && isUsable(member.state)) this.hostMonitor.memberReturned(name, now)
    else {
      this.#resetAfterPause(now)
      this.#remove(name)
      if (member) this.hostMonitor.memberLost(member, monitored, now)
      // Reports about its host can have come first, and count only now.
      this.#deps.onHostChange(now)
    }
    if (!this.#assignment.isSet) this.#assignment.set(now + ASSIGN_DELAY_MS)
  }

  /** Returns whether the ack was for a ping of this detector. */
  handleAck(seqNo: number, now: number): boolean {
    if (seqNo < DETECTOR_SEQ) return false
    if (this.mtuProbe.handleAck(seqNo)) return true
    const ping = this.#pings.take(seqNo)
    if (!ping) return true
    this.packetLoss.recordAck(ping.name, ping.sentAt, now)
    const monitored = this.#monitored.get(ping.name)
    if (monitored) {
      if (this.#isIsolated(now)) this.reconnected(now)
      monitored.recordAck(now)
      monitored.nextPing.set(Math.max(now, this.#tickAfter(monitored.lastPingAt)))
    }
    return true
  }

  /** The kernel at this address reported that nothing listens on the port. */
  portUnreachable(from: SocketAddress, now: number): void {
    const monitored = [...this.#monitored.values()].find((it) => isSameAddress(it.address, from))
    if (!monitored || this.#isPaused(now)) return
    monitored.recordPortUnreachable(now)
    this.#judge(monitored, now)
  }

  /** The host answered a probe. */
  hostAlive(ip: Uint8Array, now: number, method: ProbeMethod): void {
    for (const monitored of this.#monitored.values()) {
      if (!sameBytes(monitored.address.ip, ip)) continue
      if (this.#isIsolated(now)) this.reconnected(now)
      monitored.recordHostAlive(now, method)
    }
    this.hostMonitor.hostAlive(ip, now, method)
  }

  hostProbeSkipped(ip: Uint8Array, now: number): void {
    for (const { address, arp } of this.#monitored.values()) {
      if (sameBytes(address.ip, ip)) arp.recordSkipped(now)
    }
    this.hostMonitor.hostProbeSkipped(ip, now)
  }

  /** The state of this node's own link. */
  setCarrier(up: boolean, now: number): void {
    this.#hasCarrier = up
    if (up) this.#resetTimeouts('noCarrier', now)
  }

  /** This node was cut off: the silence of members until now has no meaning. */
  reconnected(now: number): void {
    this.#resetTimeouts('isolated', now)
  }

  memberRefuted(name: string, now: number): void {
    this.#monitored.get(name)?.recordRefutation(this.#deps.members.self, now)
  }

  /** Another node suspects the member: probes it at once. */
  memberSuspected(name: string, by: string, now: number): void {
    const monitored = this.#monitored.get(name)
    if (!monitored || this.#isPaused(now)) return
    if (monitored.monitors.includes(by)) monitored.recordSuspicion(by, now)
    // A silent member gets fast probes already.
    const isProbed = monitored.needsFastProbe(now) && !monitored.isPortUnreachable
    if (!isProbed && !monitored.wasFastProbed(now)) this.#ping(monitored, now, true)
    this.#judge(monitored, now)
  }

  monitorsByMember(): Map<string, readonly string[]> {
    const ring = toRingMembers(this.#deps.members.usable())
    return assignMonitors(ring, this.#options.profile.monitors)
  }

  /** Returns the cause of a death that others declared, as seen by this node. */
  likelyCause(name: string, now: number): FailureCause | undefined {
    this.#resetAfterPause(now)
    return this.#monitored.get(name)?.likelyCause(now)
  }

  view(name: string, now: number): MonitoringView | undefined {
    return this.#monitored.get(name)?.view(now)
  }

  #assign(now: number): void {
    const { members } = this.#deps
    const all = [...this.monitorsByMember()]
    const assigned = new Map(all.filter(([, monitors]) => monitors.includes(members.self)))
    for (const [name, { member, address }] of this.#monitored) {
      if (!assigned.has(name) || !isSameAddress(addressOf(member), address)) this.#remove(name)
    }
    for (const [name, monitors] of assigned) {
      const monitored = this.#monitored.get(name)
      const member = members.get(name)
      if (monitored) monitored.monitors = monitors
      else if (member) this.#add(member, monitors, now)
    }
    this.hostMonitor.adoptHosts(now)
    this.mtuProbe.start(now)
  }

  #add(member: Member, monitors: readonly string[], now: number): void {
    const { profile } = this.#options
    const nextPing = new Deadline(this.#deps.timers, (at, lateMs) => {
      if (lateMs > profile.pauseThresholdMs) this.#resetTimeouts('processPause', at)
      this.#pingNext(monitored, at)
    })
    const monitored = new MonitoredMember(member, monitors, nextPing, profile, now)
    this.#monitored.set(member.name, monitored)
    this.#probeHost(monitored, now)
    nextPing.set(this.#tickAfter(now))
  }

  /** Members that answer are all pinged at the same time. */
  #tickAfter(at: number): number {
    return this.#deps.ticks.after(at, this.#options.profile.pingIntervalMs)
  }

  #remove(name: string): void {
    this.#monitored.get(name)?.nextPing.cancel()
    this.#monitored.delete(name)
  }

  #pingNext(monitored: MonitoredMember, now: number): void {
    const { fastProbeAfterMs, fastProbeIntervalMs } = this.#options.profile
    const isFastProbe = monitored.needsFastProbe(now)
    this.#ping(monitored, now, isFastProbe)
    // An ack postpones this.
    const timeoutMs = isFastProbe ? fastProbeIntervalMs : fastProbeAfterMs
    monitored.nextPing.set(monitored.hasAnswered ? now + timeoutMs : this.#tickAfter(now))
    // Last, because it removes a dead member.
    this.#judge(monitored, now)
  }

  #ping(monitored: MonitoredMember, now: number, isFastProbe: boolean): void {
    const { member, address } = monitored
    if (monitored.needsFirstFastProbe(now)) this.#deps.onSilent(now)
    monitored.recordPing(now, isFastProbe)
    this.packetLoss.recordPing(member, now)
    const ping = pingWithoutSource(member.name, this.#pings.add({ name: member.name, sentAt: now }))
    this.#deps.outbox.sendConnected(address, ping)
    if (isFastProbe || monitored.isHostProbeDue(now)) this.#probeHost(monitored, now)
  }

  #probeHost(monitored: MonitoredMember, now: number): void {
    const byArp = monitored.recordHostProbe(now)
    this.#deps.outbox.emit({ kind: 'probeHost', to: monitored.address, byArp })
  }

  /** Returns whether this process was paused and its timers have not fired yet. */
  #isPaused(now: number): boolean {
    return this.#deps.timers.overdueMs(now) > this.#options.profile.pauseThresholdMs
  }

  /** Messages that have waited in the socket can come before the timers. */
  #resetAfterPause(now: number): void {
    if (this.#isPaused(now)) this.#resetTimeouts('processPause', now)
  }

  /** Restarts the timeouts of all members: answers may have been missed, and a host that got no probe was not silent. */
  #resetTimeouts(reason: SuppressionReason, now: number): void {
    for (const monitored of this.#monitored.values()) {
      if (monitored.needsFastProbe(now)) this.#suppress(monitored, reason)
      monitored.resetTimeouts(now)
    }
  }

  #judge(monitored: MonitoredMember, now: number): void {
    const cause = monitored.failureCause(now)
    if (!cause || monitored.isExempt(now)) return
    if (!this.#hasCarrier) return this.#suppress(monitored, 'noCarrier')
    if (cause !== 'speakerGone' && this.#isIsolated(now)) {
      return this.#suppress(monitored, 'isolated')
    }
    const { member, monitors } = monitored
    if (monitored.suspect(this.#deps.members.self, now)) this.#deps.onSuspect(member, monitors, now)
    const majority = monitored.majority(now)
    if (majority) this.#deps.onDead(member, cause, majority, now)
  }

  /** Returns whether none of several hosts answers. */
  #isIsolated(now: number): boolean {
    const answered = [...this.#monitored.values()].filter((it) => it.hasAnswered)
    const ms = this.#options.profile.nodeTimeoutMs / 2
    return answered.length > 1 && answered.every((it) => it.isHostSilent(now, ms))
  }

  #findLink(now: number): Link {
    if (!this.#hasCarrier) return 'down'
    const since = now - this.#options.profile.hostTimeoutMs / 2
    const others = [...this.#monitored.values()]
    const hasAnswer = others.some(({ lastAckAt = -1 }) => lastAckAt >= since)
    // After the loss of several hosts at once, this node is probably cut off itself.
    const isLast = others.length === 0 && this.hostMonitor.countSilent(since) <= 1
    return hasAnswer || isLast ? 'connected' : 'alone'
  }

  #suppress(monitored: MonitoredMember, reason: SuppressionReason): void {
    if (monitored.suppression === reason) return
    monitored.suppression = reason
    this.#deps.onSuppressed(reason, monitored.member.name)
  }
}
