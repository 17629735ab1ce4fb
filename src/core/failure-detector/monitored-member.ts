/**
 * Timing state of one monitored member: acks, answers of its kernel, and the monitors that suspect
 * it. Derives from them whether and how it failed; the failure detector sends the probes.
 */
import type { Deadline } from '../timers.ts'
import type { FailureCause, SuppressionReason } from '../memberlist/counters.ts'
import { ArpFallback } from './arp-fallback.ts'
import type { ProbeMethod } from './arp-fallback.ts'
import type { DetectorProfile } from './detector-profiles.ts'
import type { SocketAddress } from '../memberlist/effects.ts'
import { addressOf } from '../memberlist/members.ts'
import type { Member } from '../memberlist/members.ts'

/** State of a monitored member for `/debug/view`. Ages in ms. */
export interface MonitoringView {
  /** Time since the first ping without an ack; undefined if the last ping was answered. */
  readonly unansweredMs: number | undefined
  /** Time since the last sign of life of its kernel. */
  readonly hostSilentMs: number
  /** If false, a dead node looks like a silent speaker, and is detected only after `speakerTimeoutMs`. */
  readonly answersHostProbes: boolean
  readonly suspectedBy: readonly string[]
}

/** Interval of host probes while the host answers them; otherwise `speakerTimeoutMs`. */
const HOST_PROBE_INTERVAL_MS = 10_000
/**
 * Hosts without an answer for this long are expected not to answer: a firewall may drop the probes.
 */
const HOST_ANSWER_TTL_MS = 3 * HOST_PROBE_INTERVAL_MS

export class MonitoredMember {
  readonly member: Member
  readonly address: SocketAddress
  readonly nextPing: Deadline
  readonly arp: ArpFallback
  /** All monitors, including this node. */
  monitors: readonly string[]
  /** Last reported suppression; reset by an ack. */
  suppression: SuppressionReason | undefined
  readonly #profile: DetectorProfile
  #lastPingAt: number
  #lastAckAt: number | undefined
  #lastFastProbeAt = -Infinity
  /** Time of the first ping without an ack. */
  #unansweredSince: number | undefined
  #isPortUnreachable = false
  /** Last sign of life of the kernel: an ack, an ICMP error, an answer to a host probe. */
  #hostAliveAt: number
  #lastHostProbeAt = -Infinity
  #lastHostAnswerAt: number | undefined
  /**
   * After a refutation this node does not suspect it again until then, unless another monitor does.
   */
  #exemptUntil = -Infinity
  /** Time of the last suspect message, by monitor. */
  readonly #suspectedBy = new Map<string, number>()

  constructor(
    member: Member,
    monitors: readonly string[],
    nextPing: Deadline,
    profile: DetectorProfile,
    now: number,
  ) {
    this.member = member
    this.address = addressOf(member)
    this.nextPing = nextPing
    this.monitors = monitors
    this.#profile = profile
    this.#lastPingAt = now
    this.#hostAliveAt = now
    this.arp = new ArpFallback(profile.nodeTimeoutMs)
  }

  /** Members that never answered this node are not judged by their silence. */
  get hasAnswered(): boolean {
    return this.#lastAckAt !== undefined
  }

  get lastPingAt(): number {
    return this.#lastPingAt
  }

  get lastAckAt(): number | undefined {
    return this.#lastAckAt
  }

  /** Time of the last sign of life of its kernel. */
  get hostAliveAt(): number {
    return this.#hostAliveAt
  }

  get isUnanswered(): boolean {
    return this.#unansweredSince !== undefined
  }

  get isPortUnreachable(): boolean {
    return this.#isPortUnreachable
  }

  needsFastProbe(now: number): boolean {
    const since = this.#unansweredSince
    return this.hasAnswered && since !== undefined && now - since >= this.#profile.fastProbeAfterMs
  }

  needsFirstFastProbe(now: number): boolean {
    const dueAt = (this.#unansweredSince ?? Infinity) + this.#profile.fastProbeAfterMs
    return this.needsFastProbe(now) && this.#lastFastProbeAt < dueAt
  }

  /** Limits fast probes triggered by suspect messages. */
  wasFastProbed(now: number): boolean {
    return now - this.#lastFastProbeAt < this.#profile.fastProbeIntervalMs
  }

  isExempt(now: number): boolean {
    return now < this.#exemptUntil
  }

  isHostProbeDue(now: number): boolean {
    const { speakerTimeoutMs } = this.#profile
    const intervalMs =
      this.#lastHostAnswerAt === undefined ? speakerTimeoutMs : HOST_PROBE_INTERVAL_MS
    return now - this.#lastHostProbeAt >= intervalMs
  }

  /** Returns whether neither member nor kernel answered for `ms`. */
  isHostSilent(now: number, ms: number): boolean {
    return this.isUnanswered && now - this.#hostAliveAt >= ms
  }

  recordPing(now: number, isFastProbe: boolean): void {
    this.#lastPingAt = now
    if (isFastProbe) this.#lastFastProbeAt = now
    this.#unansweredSince ??= now
  }

  /** Returns whether the probe includes ARP. */
  recordHostProbe(now: number): boolean {
    const isPeriodic = this.isHostProbeDue(now)
    const wasIgnored = (this.#lastHostAnswerAt ?? -Infinity) < this.#lastHostProbeAt
    this.#lastHostProbeAt = now
    if (isPeriodic) return this.arp.isNeeded || (wasIgnored && this.hasAnswered)
    return this.arp.takeAttempt(now, Math.max(this.#hostAliveAt, this.#unansweredSince ?? now))
  }

  recordAck(now: number): void {
    this.#lastAckAt = now
    this.#reset(now, undefined)
    this.suppression = undefined
  }

  recordPortUnreachable(now: number): void {
    this.#hostAliveAt = now
    this.#isPortUnreachable = true
    this.#unansweredSince ??= now
  }

  recordHostAlive(now: number, method: ProbeMethod): void {
    this.arp.recordAnswer(now, method)
    this.#hostAliveAt = now
    this.#lastHostAnswerAt = now
  }

  /** Restarts all timeouts. */
  resetTimeouts(now: number): void {
    this.#reset(now, this.isUnanswered ? now : undefined)
  }

  recordSuspicion(monitor: string, now: number): void {
    this.#suspectedBy.set(monitor, now)
    this.#exemptUntil = -Infinity
  }

  /**
   * Records this node's suspicion. Returns whether it must be sent, for the first time or again.
   */
  suspect(self: string, now: number): boolean {
    const previous = this.#suspectedBy.get(self)
    if (previous !== undefined && now - previous < this.#profile.fastProbeIntervalMs) return false
    this.#suspectedBy.set(self, now)
    return true
  }

  /** The member refuted the suspicion of `self`: only the path between the two may be broken. */
  recordRefutation(self: string, now: number): void {
    if (this.#suspectedBy.delete(self)) this.#exemptUntil = now + this.#profile.speakerTimeoutMs
  }

  /** Returns the monitors that suspect it if they are a majority. */
  majority(now: number): readonly string[] | undefined {
    const suspectedBy = this.monitors.filter((name) => {
      return now - (this.#suspectedBy.get(name) ?? -Infinity) <= this.#profile.speakerTimeoutMs
    })
    const quorum = Math.floor(this.monitors.length / 2) + 1
    return suspectedBy.length >= quorum ? suspectedBy : undefined
  }

  failureCause(now: number): FailureCause | undefined {
    const since = this.#unansweredSince
    if (!this.hasAnswered || since === undefined) return undefined
    if (this.#isPortUnreachable) return 'speakerGone'
    const { nodeTimeoutMs, speakerTimeoutMs } = this.#profile
    const isNodeSilent = now - since >= nodeTimeoutMs && this.isHostSilent(now, nodeTimeoutMs)
    if (isNodeSilent && this.#canJudgeHost(since, now)) return 'nodeGone'
    return now - since >= speakerTimeoutMs ? 'speakerSilent' : undefined
  }

  /** Returns the cause of a death that other monitors declared, after half of the timeout. */
  likelyCause(now: number): FailureCause | undefined {
    const cause = this.failureCause(now)
    const since = this.#unansweredSince
    if (cause || since === undefined || !this.#canJudgeHost(since, now)) return cause
    return this.isHostSilent(now, this.#profile.nodeTimeoutMs / 2) ? 'nodeGone' : undefined
  }

  /** Returns whether the host answered a probe not long before `at`. */
  answersHostProbes(at: number): boolean {
    return this.#lastHostAnswerAt !== undefined && at - this.#lastHostAnswerAt < HOST_ANSWER_TTL_MS
  }

  view(now: number): MonitoringView {
    const since = this.#unansweredSince
    return {
      unansweredMs: since === undefined ? undefined : Math.round(now - since),
      hostSilentMs: Math.round(now - this.#hostAliveAt),
      answersHostProbes: this.answersHostProbes(now),
      suspectedBy: [...this.#suspectedBy.keys()].sort(),
    }
  }

  /** A failover waits for the budget of ARP only if TCP cannot judge the host. */
  #canJudgeHost(since: number, now: number): boolean {
    return this.answersHostProbes(since) && !(this.arp.isNeeded && this.arp.isOverdue(now))
  }

  #reset(now: number, unansweredSince: number | undefined): void {
    this.#unansweredSince = unansweredSince
    this.#hostAliveAt = now
    this.#isPortUnreachable = false
    this.#suspectedBy.clear()
  }
}
