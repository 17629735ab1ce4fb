/** Sends the announcements and probes that follow from the states of the VIPs, at a limited rate. */
import { encodeGratuitousFrames, encodeProbe } from '../../core/layer2/announcement-frames.ts'
import { AnnouncementSchedule, isAnnouncedOn } from '../../core/layer2/announcement-schedule.ts'
import type { Announcement, Transmission } from '../../core/layer2/announcement-schedule.ts'
import type { AnnouncingInterface } from '../../core/layer2/announcing-interfaces.ts'
import { awaitsAnnouncement } from '../../core/layer2/vip-states.ts'
import type { VipStates } from '../../core/layer2/vip-states.ts'
import type { Vip } from '../../core/layer2/vip-table.ts'
import type { Family } from '../../core/net/ip.ts'
import { TokenBucket } from '../../core/token-bucket.ts'
import type { AnnounceOptions } from '../messages/messages.ts'
import { ProxyRuleChecker } from './proxy-rule-checker.ts'
import type { ProxyRuleTests } from './kernel.ts'
import type { PacketStats } from './packet-stats.ts'

/** In a small cluster no VIP has to wait. */
const BURST = 64
/** Requests that arrive during a turn wait until it ends: some µs for each packet. */
const MAX_PACKETS_PER_TURN = 8

const NONE: readonly string[] = []

/** Returns whether the frame was sent. */
export type SendFrame = (family: Family, ifindex: number, frame: Uint8Array) => boolean

export interface AnnouncerDeps {
  readonly states: VipStates
  readonly send: SendFrame
  readonly stats: PacketStats
  readonly proxyRuleTests: ProxyRuleTests
  /** Returns whether a node without other members leaves the VIP to another host. */
  readonly isSilent: (now: number, vip: Vip) => boolean
  /** See SharedSegments. */
  readonly isMuted?: (vip: Vip, ifindex: number) => boolean
}

export class Announcer {
  readonly #deps: AnnouncerDeps
  readonly #schedule: AnnouncementSchedule
  readonly #proxyRules: ProxyRuleChecker
  readonly #bucket: TokenBucket
  #nextDueAt = Infinity
  #interfaces: readonly AnnouncingInterface[] = []

  constructor({ refreshMs, packetsPerSecond }: AnnounceOptions, deps: AnnouncerDeps) {
    this.#deps = deps
    this.#schedule = new AnnouncementSchedule(refreshMs)
    this.#proxyRules = new ProxyRuleChecker(deps.proxyRuleTests)
    this.#bucket = new TokenBucket(packetsPerSecond, BURST)
  }

  setInterfaces(now: number, interfaces: readonly AnnouncingInterface[]): void {
    const { vips, isAlone } = this.#deps.states
    this.#interfaces = interfaces
    const ips = Array.from(vips, ({ text }) => text)
    // A node without other members was perhaps cut off itself.
    this.update(now, ips, isAlone)
  }

  /** Takes the addresses whose state may have changed. `isAlone`: see AnnouncementSchedule. */
  update(now: number, ips: readonly string[], isAlone = false): void {
    const { states } = this.#deps
    const { checks } = this.#proxyRules
    const unannounced = [...checks.ips, ...ips].filter((ip) =>
      awaitsAnnouncement(states.phaseOf(ip)),
    )
    checks.update(
      now,
      unannounced.flatMap((ip) => states.vips.getByText(ip) ?? []),
    )
    const vips = ips.map((ip) => {
      const phase = states.phaseOf(ip)
      const isOwn = phase === 'answering' || awaitsAnnouncement(phase)
      return [ip, isOwn ? states.vips.getByText(ip) : undefined] as const
    })
    this.#schedule.update(now, vips, this.#interfaces, {
      isAlone,
      needsProbe: ({ text }) => states.phaseOf(text) === 'probing',
      isHeld: (vip) => checks.isPending(vip),
    })
    this.#nextDueAt = this.#schedule.deadline
  }

  /** Announces the addresses again, because neighbors may have another MAC for them. `contested`: another speaker has used these. */
  doubt(now: number, ips: readonly string[], contested?: ReadonlySet<string>): void {
    const { isAlone } = this.#deps.states
    for (const ip of ips) {
      const vip = this.#findAnswering(ip)
      if (!vip) continue
      if (!isAlone && contested?.has(ip)) this.#schedule.advanceSecond(now, vip, this.#interfaces)
      this.#schedule.doubt(now, vip, this.#interfaces, isAlone)
    }
    this.#nextDueAt = this.#schedule.deadline
  }

  /** When to call `sendDue` next; Infinity: never. */
  get deadline(): number {
    return Math.min(this.#proxyRules.deadline, Math.max(this.#nextDueAt, this.#bucket.readyAt))
  }

  /** Sends what is due, at most one turn's worth. Returns the VIPs that were announced for the first time, or after a doubt. */
  sendDue(now: number): readonly string[] {
    if (this.#proxyRules.run(now)) {
      this.#schedule.releaseHeld(now)
      this.#nextDueAt = this.#schedule.deadline
    }
    if (this.#nextDueAt > now) return NONE
    const packets = Math.min(MAX_PACKETS_PER_TURN, this.#bucket.available(now))
    return packets === 0 ? NONE : this.#sendAll(now, this.#schedule.takeDue(now, packets))
  }

  /**
   * Sends the first announcement of a VIP ahead of its turn, because a neighbor requests it. As `sendDue`.
   */
  expedite(now: number, vip: Vip): readonly string[] {
    return this.#sendAll(now, this.#schedule.expedite(now, vip, this.#interfaces))
  }

  /** Announces a VIP once, against a foreign host that still uses it. */
  defend(now: number, ip: string): void {
    const vip = this.#findAnswering(ip)
    if (!vip) return
    for (const iface of this.#interfacesOf(vip)) this.#announce(now, { vip, iface })
  }

  /** Probes a VIP, outside the schedule. */
  probe(now: number, vip: Vip): void {
    for (const iface of this.#interfacesOf(vip)) this.#probe(now, { vip, iface })
  }

  #findAnswering(ip: string): Vip | undefined {
    const { states } = this.#deps
    return states.phaseOf(ip) === 'answering' ? states.vips.getByText(ip) : undefined
  }

  #interfacesOf(vip: Vip): AnnouncingInterface[] {
    return this.#interfaces.filter((iface) => isAnnouncedOn(vip, iface))
  }

  #sendAll(now: number, transmissions: readonly Transmission[]): string[] {
    const firsts = new Set<string>()
    for (const transmission of transmissions) {
      const { kind, first, vip } = transmission
      if (kind === 'probe' || this.#mustProbe(now, transmission)) this.#probe(now, transmission)
      else {
        // As late as possible: the old owner answers until the first announcement is out.
        const isFirst = this.#deps.states.onAnnounced(vip, Date.now()) || first
        this.#announce(now, transmission)
        if (isFirst) firsts.add(vip.text)
      }
    }
    this.#nextDueAt = this.#schedule.deadline
    return [...firsts]
  }

  /** A node without other members repeats no announcement: another owner may be back. */
  #mustProbe(now: number, { vip, first }: Transmission): boolean {
    const { states, isSilent } = this.#deps
    if (!states.isAlone) return false
    return isSilent(now, vip) || (!first && states.phaseOf(vip.text) === 'answering')
  }

  #announce(now: number, announcement: Announcement): void {
    const { vip, iface } = announcement
    if (this.#deps.isMuted?.(vip, iface.index)) return
    for (const frame of encodeGratuitousFrames(announcement)) {
      this.#bucket.take(now)
      if (this.#deps.send(vip.ip.family, iface.index, frame)) this.#deps.stats.countGratuitous(vip)
    }
  }

  #probe(now: number, announcement: Announcement): void {
    this.#bucket.take(now)
    this.#deps.send(announcement.vip.ip.family, announcement.iface.index, encodeProbe(announcement))
  }
}
