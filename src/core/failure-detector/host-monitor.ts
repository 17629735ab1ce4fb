/**
 * Monitors the hosts of members that died or left. Most of them only lost their speaker: an upgrade, a crash. One
 * whose kernel falls silent is a dead node, also if that happens later: before a reboot the speaker leaves first.
 *
 * Only monitors of the member do this (ring.ts), unless its host ignores their probes. If they fail, too, as in one rack, the next
 * members on the ring adopt the host. They report dead nodes to all members (reported-dead-nodes.ts).
 *
 * A node that reaches no other member may be cut off itself. It waits for GONE_MS, and then keeps its result to itself.
 */
import { LruMap } from '../lru-map.ts'
import { GONE_MS } from '../node-failure/dead-nodes.ts'
import type { DeadNode } from '../node-failure/dead-nodes.ts'
import { Deadline } from '../timers.ts'
import type { Timers } from '../timers.ts'
import { sameBytes } from '../wire/bytes.ts'
import { encodeDeadNodes } from '../node-failure/dead-nodes-message.ts'
import { ArpFallback } from './arp-fallback.ts'
import type { ProbeMethod } from './arp-fallback.ts'
import type { DetectorProfile } from './detector-profiles.ts'
import type { SocketAddress } from '../memberlist/effects.ts'
import { addressOf } from '../memberlist/members.ts'
import type { Member, Members } from '../memberlist/members.ts'
import type { MonitoredMember } from './monitored-member.ts'
import type { Outbox } from '../memberlist/outbox.ts'
import { verificationTags } from '../memberlist/verification-tags.ts'
import { isMonitor } from './ring.ts'

/** Interval of probes to a dead host, and to all while no other member answers. */
const DEAD_PROBE_INTERVAL_MS = 1000
/** Rounds in one timeout, while a host is silent. */
const FAST_ROUNDS = 10
/** A speaker that does not return within this time was removed. */
const SPEAKER_REMOVED_MS = 600_000
/** A dead host that answers for this long without its speaker is alive. A booting one has its speaker by then. */
const BOOT_MS = 60_000
/** Other members forget a report after this time. It is repeated in a third of it. */
export const DEAD_NODE_TTL_MS = 90_000
/** Bounds the memory. The oldest is forgotten. */
const MAX_HOSTS = 100

export type DeadHost = Omit<DeadNode, 'state'>

/** `alone`: this node has a carrier, but no other member answers. */
export type Link = 'connected' | 'alone' | 'down'

interface LostHost {
  readonly name: string
  readonly address: SocketAddress
  readonly lostAt: number
  /** If its monitors have failed, too, its death comes seconds after the suspicion. */
  readonly suspectedAt: number | undefined
  /** Its kernel was alive after its speaker had gone. */
  hasOutlivedSpeaker: boolean
}

interface MonitoredHost extends LostHost {
  readonly arp: ArpFallback
  /** Last sign of life, as far as this node knows. */
  aliveAt: number
  probedAt: number
  /** Until this time, the host has had too few probes that could reach it. */
  exemptUntil: number
  dead?: DeadHost | undefined
  /** A dead host answers again. */
  backSince?: number | undefined
}

export interface HostMonitorDeps {
  readonly members: Pick<Members, 'self' | 'get' | 'usable'>
  readonly timers: Timers
  readonly outbox: Pick<Outbox, 'emit' | 'sendToEach'>
  readonly link: (now: number) => Link
  /** A host was found dead or alive. */
  readonly onHostChange: (now: number) => void
}

export class HostMonitor {
  readonly #profile: DetectorProfile
  readonly #deps: HostMonitorDeps
  /** By name of the member, oldest first. */
  readonly #hosts = new Map<string, MonitoredHost>()
  /** The same for the hosts that other members monitor. */
  readonly #otherHosts = new LruMap<string, LostHost>(MAX_HOSTS)
  readonly #nextRound: Deadline
  readonly #nextReport: Deadline
  /** Sequence number of the last report. */
  #seq = 0
  /** Some host has answered a probe. Otherwise, the firewalls of this cluster may drop them. */
  #areProbesAnswered = false
  #isSpeaker: (ip: Uint8Array) => boolean = () => true

  constructor(profile: DetectorProfile, deps: HostMonitorDeps) {
    this.#profile = profile
    this.#deps = deps
    this.#nextRound = new Deadline(deps.timers, (now, lateMs) => this.#round(now, lateMs))
    this.#nextReport = new Deadline(deps.timers, (now) => this.#report(now))
  }

  get dead(): DeadHost[] {
    return [...this.#hosts.values()].flatMap(({ dead }) => dead ?? [])
  }

  /** Returns the number of hosts that have not answered since then, without those that this node has reported. */
  countSilent(since: number): number {
    const hosts = [...this.#hosts.values()]
    return hosts.filter(({ dead, aliveAt }) => !dead?.monitored && aliveAt <= since).length
  }

  /** A member died or left. `monitored`: undefined if this node did not monitor it. */
  memberLost(member: Member, monitored: MonitoredMember | undefined, now: number): void {
    const { name, state, deathCause, suspectedAt } = member
    const address = addressOf(member)
    const lost = { name, address, lostAt: now, suspectedAt, hasOutlivedSpeaker: state === 'left' }
    if (monitored?.lastAckAt === undefined) this.#otherHosts.set(name, lost)
    else if (monitored.answersHostProbes(monitored.lastAckAt)) {
      const host = this.#monitor(lost, monitored.hostAliveAt, now, monitored.arp.isNeeded)
      // An isolated node loses all others. They answer when it is back.
      const isConnected = this.#deps.link(now) === 'connected'
      if (deathCause === 'nodeGone' && isConnected) this.#declareDead(host, true, now)
      // ARP requests are rare, so the last answer can be older than the timeout.
      else if (host.arp.isNeeded) host.exemptUntil = now + this.#profile.hostTimeoutMs
    }
  }

  /** The ring has changed: monitors the hosts that belong to this node now. */
  adoptHosts(now: number): void {
    const { members } = this.#deps
    if (!this.#areProbesAnswered || this.#otherHosts.size === 0) return
    const usable = members.usable()
    for (const [name, lost] of this.#otherHosts) {
      const isOld = now - lost.lostAt > SPEAKER_REMOVED_MS
      if (!isOld && !isMonitor(members.self, name, usable, this.#profile.monitors)) continue
      this.#otherHosts.delete(name)
      if (isOld) continue
      // A host that was lost earlier may have answered its monitors since.
      const { hostTimeoutMs } = this.#profile
      const silentSince = now - lost.lostAt < hostTimeoutMs ? lost.suspectedAt : undefined
      this.#monitor(lost, silentSince ?? now, now).exemptUntil = now + hostTimeoutMs
    }
  }

  memberReturned(name: string, now: number): void {
    this.#otherHosts.delete(name)
    this.#forget(name, now)
  }

  /** Forgets hosts at other addresses, after some time: their nodes have been removed. */
  keepOnly(isSpeaker: (ip: Uint8Array) => boolean): void {
    this.#isSpeaker = isSpeaker
  }

  /** The host answered a probe. */
  hostAlive(ip: Uint8Array, now: number, method: ProbeMethod): void {
    this.#areProbesAnswered = true
    for (const host of this.#hosts.values()) {
      if (!sameBytes(host.address.ip, ip)) continue
      host.arp.recordAnswer(now, method)
      host.aliveAt = now
      host.hasOutlivedSpeaker = true
      if (host.dead?.monitored) host.backSince ??= now
      else if (host.dead) {
        // This node was cut off itself.
        host.dead = undefined
        this.#deps.onHostChange(now)
      }
    }
  }

  hostProbeSkipped(ip: Uint8Array, now: number): void {
    for (const { address, arp } of this.#hosts.values()) {
      if (sameBytes(address.ip, ip)) arp.recordSkipped(now)
    }
  }

  #monitor(lost: LostHost, aliveAt: number, now: number, needsArp = false): MonitoredHost {
    const arp = new ArpFallback(this.#profile.hostTimeoutMs, needsArp)
    const host = { ...lost, arp, aliveAt, probedAt: -Infinity, exemptUntil: -Infinity }
    this.#hosts.set(host.name, host)
    if (this.#hosts.size > MAX_HOSTS) this.#forget([...this.#hosts.keys()][0] ?? '', now)
    this.#nextRound.set(now)
    return host
  }

  #round(now: number, lateMs: number): void {
    const { pingIntervalMs, fastProbeAfterMs } = this.#profile
    const { hostTimeoutMs, pauseThresholdMs } = this.#profile
    const link = this.#deps.link(now)
    let isAnySilent = false
    for (const host of this.#hosts.values()) {
      // After a process pause answers may still wait in the sockets.
      if (lateMs > pauseThresholdMs || link === 'down') host.aliveAt = now
      // Once the others answer again, this host has time to do so, too.
      if (link === 'alone') host.exemptUntil = now + hostTimeoutMs
      this.#judge(host, link, now)
      const isUrgent = link !== 'alone' && !host.dead?.monitored
      isAnySilent ||= isUrgent && now - host.aliveAt > pingIntervalMs + fastProbeAfterMs
      if (!isUrgent && now - host.probedAt < DEAD_PROBE_INTERVAL_MS) continue
      host.probedAt = now
      const silentSince = Math.max(host.aliveAt, host.exemptUntil - hostTimeoutMs)
      const byArp = isUrgent ? host.arp.takeAttempt(now, silentSince) : host.arp.isNeeded
      this.#deps.outbox.emit({ kind: 'probeHost', to: host.address, byArp })
    }
    if (this.#hosts.size === 0) return
    this.#nextRound.set(now + (isAnySilent ? hostTimeoutMs / FAST_ROUNDS : pingIntervalMs))
  }

  #judge(host: MonitoredHost, link: Link, now: number): void {
    const silentMs = now - host.aliveAt
    const isOld = now - host.lostAt > SPEAKER_REMOVED_MS
    const wasProbed = now >= host.exemptUntil && !host.arp.isOverdue(now)
    const isSilent = silentMs >= this.#profile.hostTimeoutMs && wasProbed
    if (isSilent && !host.dead?.monitored) this.#declareDead(host, true, now)
    else if (!host.dead) {
      if (link === 'alone' && silentMs >= GONE_MS) this.#declareDead(host, false, now)
      else if (isOld) this.#forget(host.name, now)
    } else if (isOld && !this.#isSpeaker(host.address.ip)) this.#forget(host.name, now)
    else if (silentMs > 3 * DEAD_PROBE_INTERVAL_MS) host.backSince = undefined
    else if (now - (host.backSince ?? now) > BOOT_MS) this.#forget(host.name, now)
  }

  /** `monitored`: the other members and the controller get a report. */
  #declareDead(host: MonitoredHost, monitored: boolean, now: number): void {
    const { name: node, hasOutlivedSpeaker, aliveAt: silentSince } = host
    const cause = hasOutlivedSpeaker ? 'shutdown' : 'nodeGone'
    host.dead = { node, cause, silentSince, monitored, ...(!monitored && { mayBeCutOff: true }) }
    this.#changed(host, now)
  }

  #forget(name: string, now: number): void {
    const host = this.#hosts.get(name)
    this.#hosts.delete(name)
    if (host?.dead) this.#changed(host, now)
  }

  #changed({ dead }: MonitoredHost, now: number): void {
    this.#deps.onHostChange(now)
    if (dead?.monitored) this.#report(now)
  }

  /** Reports all dead nodes to all members. Repeated, since messages can be lost and members join. */
  #report(now: number): void {
    const { members, outbox } = this.#deps
    const dead = this.dead.filter(({ monitored }) => monitored)
    const nodes = dead.map(({ node: name, cause, silentSince }) => {
      return { name, cause, silentMs: now - silentSince }
    })
    const seq = ++this.#seq
    for (const { name } of members.usable()) {
      const tags = verificationTags(members, name)
      if (!tags) continue
      outbox.sendToEach([name], { kind: 'user', payload: encodeDeadNodes({ seq, tags, nodes }) })
    }
    if (dead.length > 0) this.#nextReport.set(now + DEAD_NODE_TTL_MS / 3)
    else this.#nextReport.cancel()
  }
}
