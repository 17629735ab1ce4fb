/** Sends the announcements and probes that follow from the states of the VIPs, within the budget. */
import { encodeGratuitousFrames, encodeProbe } from '../../core/layer2/announcement-frames.ts'
import { AnnouncementSchedule, listAnnouncements } from '../../core/layer2/announcement-schedule.ts'
import type { Transmission } from '../../core/layer2/announcement-schedule.ts'
import type { SingleStep } from '../../core/layer2/announcement-steps.ts'
import type { AnnouncingInterface } from '../../core/layer2/announcing-interfaces.ts'
import type { FrameBudget } from '../../core/layer2/frame-budget.ts'
import { awaitsAnnouncement } from '../../core/layer2/vip-states.ts'
import type { VipStates } from '../../core/layer2/vip-states.ts'
import type { Vip } from '../../core/layer2/vip-table.ts'
import type { Family } from '../../core/net/ip.ts'
import { ProxyRuleChecker } from './proxy-rule-checker.ts'
import type { ProxyRuleTests } from './kernel.ts'
import type { PacketStats } from './packet-stats.ts'
import type { UnconfirmedReplies } from './unconfirmed-replies.ts'

/** Requests that arrive during a turn wait until it ends: some µs for each packet. */
const MAX_PACKETS_PER_TURN = 8

const NONE: readonly string[] = []

/** Sends an unsolicited frame, and records it in the budget. Returns whether it was sent. */
export type SendFrame = (family: Family, ifindex: number, frame: Uint8Array) => boolean

export interface AnnouncerDeps {
  readonly states: VipStates
  readonly budget: FrameBudget
  readonly send: SendFrame
  readonly stats: PacketStats
  readonly proxyRuleTests: ProxyRuleTests
  /** Knows which VIPs other hosts use while this node has no other members. */
  readonly unconfirmed: Pick<UnconfirmedReplies, 'isLeftToOther' | 'wasUsedByOther'>
  /** Returns whether a MAC uses the VIP that may be a speaker's or a foreign host's. */
  readonly isUnidentified?: (vip: Vip) => boolean
  /** See SharedSegments. */
  readonly isMuted?: (vip: Vip, ifindex: number) => boolean
}

export class Announcer {
  readonly #deps: AnnouncerDeps
  readonly #schedule: AnnouncementSchedule
  readonly #proxyRules: ProxyRuleChecker
  /** Too early if other frames have used the budget since. */
  #nextDueAt = Infinity
  #interfaces: readonly AnnouncingInterface[] = []

  constructor(refreshMs: number | undefined, deps: AnnouncerDeps) {
    this.#deps = deps
    this.#schedule = new AnnouncementSchedule(deps.budget, refreshMs)
    this.#proxyRules = new ProxyRuleChecker(deps.proxyRuleTests)
  }

  setInterfaces(now: number, interfaces: readonly AnnouncingInterface[]): void {
    const { vips, othersMayAnswer } = this.#deps.states
    this.#interfaces = interfaces
    const ips = Array.from(vips, ({ text }) => text)
    // A node without other members was perhaps cut off itself.
    this.update(now, ips, othersMayAnswer)
  }

  /** Takes the addresses whose state may have changed. `othersMayAnswer`: see AnnouncementSchedule. */
  update(now: number, ips: readonly string[], othersMayAnswer = false): void {
    const { states, isUnidentified = () => false } = this.#deps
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
    const needsProbe = ({ text }: Vip) => states.phaseOf(text) === 'probing'
    const isHeld = (vip: Vip) => checks.isPending(vip) || (needsProbe(vip) && isUnidentified(vip))
    this.#schedule.update(now, vips, this.#interfaces, { othersMayAnswer, needsProbe, isHeld })
    this.#nextDueAt = this.#schedule.nextDeadline
  }

  /** Announces the addresses again, because neighbors may have another MAC for them. `contested`: another speaker has used these. */
  doubt(now: number, ips: readonly string[], contested?: ReadonlySet<string>): void {
    const { othersMayAnswer } = this.#deps.states
    for (const ip of ips) {
      const vip = this.#findAnswering(ip)
      if (!vip) continue
      if (!othersMayAnswer && contested?.has(ip)) this.#schedule.advanceSecond(now, vip)
      this.#schedule.doubt(now, vip, othersMayAnswer)
    }
    this.#nextDueAt = this.#schedule.nextDeadline
  }

  /** When to call `sendDue` next; Infinity: never. */
  get nextDeadline(): number {
    return Math.min(this.#proxyRules.checks.nextDeadline, this.#nextDueAt)
  }

  /** Sends what is due, at most one turn's worth. Returns the VIPs that were announced for the first time, or after a doubt. */
  sendDue(now: number): readonly string[] {
    if (this.#proxyRules.run(now)) {
      this.#schedule.releaseHeld(now)
      this.#nextDueAt = this.#schedule.nextDeadline
    }
    if (this.#nextDueAt > now) return NONE
    return this.#sendAll(now, this.#schedule.takeDue(now, MAX_PACKETS_PER_TURN))
  }

  /**
   * Sends the first announcement of a VIP ahead of its turn, because a neighbor requests it. As `sendDue`.
   */
  expedite(now: number, vip: Vip): readonly string[] {
    return this.#sendAll(now, this.#schedule.expedite(now, vip))
  }

  /** Announces a VIP once, against a foreign host that still uses it. */
  defend(now: number, ip: string): void {
    const vip = this.#findAnswering(ip)
    if (vip) this.#add(now, 'defense', vip)
  }

  /** Probes a VIP once more. */
  probe(now: number, vip: Vip): void {
    this.#add(now, 'conflictProbe', vip)
  }

  #findAnswering(ip: string): Vip | undefined {
    const { states } = this.#deps
    return states.phaseOf(ip) === 'answering' ? states.vips.getByText(ip) : undefined
  }

  #add(now: number, step: SingleStep, vip: Vip): void {
    for (const it of listAnnouncements(vip, this.#interfaces)) this.#schedule.add(now, step, it)
    this.#nextDueAt = this.#schedule.nextDeadline
  }

  #sendAll(now: number, transmissions: Iterable<Transmission>): string[] {
    const { states, send } = this.#deps
    const firsts = new Set<string>()
    for (const transmission of transmissions) {
      const { kind, first, vip, iface } = transmission
      const isProbe = kind === 'probe' || this.#mustProbe(now, transmission)
      if (kind === 'reply') {
        if (!isProbe) this.#announce(now, transmission)
      } else if (isProbe) send(vip.ip.family, iface.index, encodeProbe(transmission))
      else {
        // As late as possible: the old owner answers until the first announcement is out.
        if (states.onAnnounced(vip, Date.now()) || first) firsts.add(vip.text)
        this.#announce(now, transmission)
      }
    }
    this.#nextDueAt = this.#schedule.nextDeadline
    return [...firsts]
  }

  /**
   * Returns whether a probe replaces an announcement, which would draw the clients away from another owner. The last of two nodes has
   * no sign of such an owner, so it repeats and refreshes its announcements.
   */
  #mustProbe(now: number, { vip, first }: Transmission): boolean {
    const { states, unconfirmed } = this.#deps
    if (!states.othersMayAnswer) return false
    if (unconfirmed.isLeftToOther(now, vip)) return true
    const isRepetition = !first && states.phaseOf(vip.text) === 'answering'
    return isRepetition && (states.mustNotRepeat || unconfirmed.wasUsedByOther(vip))
  }

  /** Sends one frame. The second one of gratuitous ARP waits for the first of the other VIPs: most hosts need only that. */
  #announce(now: number, transmission: Transmission): void {
    const { isMuted, send, stats } = this.#deps
    const { kind, first, vip, iface } = transmission
    if (isMuted?.(vip, iface.index)) return
    const [frame, next] = encodeGratuitousFrames(transmission).slice(kind === 'reply' ? 1 : 0)
    if (frame && send(vip.ip.family, iface.index, frame)) stats.countGratuitous(vip)
    if (next) this.#schedule.add(now, first ? 'firstReply' : 'reply', transmission)
  }
}
