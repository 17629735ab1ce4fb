/**
 * The VIPs that this node announces, among those that it answers for. After a change, updates only what depends on it:
 * announcements, forwarding checks and multicast groups.
 */
import type { UpdateOptions } from '../../core/layer2/announcement-schedule.ts'
import { listGroupMemberships } from '../../core/layer2/solicited-node-groups.ts'
import type { GroupMembership } from '../../core/layer2/solicited-node-groups.ts'
import type { Vip } from '../../core/layer2/vip-table.ts'
import type { Announcer } from './announcer.ts'
import type { ConflictHandler } from './conflict-handler.ts'
import { ForwardingChecker } from './forwarding-checker.ts'
import type { ForwardingTests } from './kernel.ts'
import type { NodeInterfaces } from './node-interfaces.ts'
import type { AnsweredVipTable } from './answered-vip-table.ts'

export interface AnnouncedVipsDeps {
  readonly answered: AnsweredVipTable
  readonly conflicts: Pick<ConflictHandler, 'yielded'>
  readonly announcer: Announcer
  readonly interfaces: Pick<NodeInterfaces, 'announcing'>
  readonly forwardingTests: ForwardingTests
  readonly setGroups: (groups: readonly GroupMembership[]) => void
}

export class AnnouncedVips {
  readonly forwarding: ForwardingChecker
  readonly #deps: AnnouncedVipsDeps
  readonly #options: UpdateOptions

  constructor(deps: AnnouncedVipsDeps) {
    this.#deps = deps
    this.forwarding = new ForwardingChecker(deps.forwardingTests)
    this.#options = {
      needsProbe: (vip) => deps.answered.needsProbe(vip),
      isHeld: (vip) => this.forwarding.checks.isPending(vip),
    }
  }

  /** Announces new VIPs that this node forwards by now. */
  checkForwarding(now: number): void {
    if (this.forwarding.run(now)) this.#deps.announcer.releaseHeld(now)
  }

  /** After a change of interfaces, or of unknown VIPs. */
  updateAll(now: number, options: Pick<UpdateOptions, 'reannounce' | 'isAlone'> = {}): void {
    const { answered, announcer, interfaces } = this.#deps
    this.#updateForwarding(now)
    const own = [...answered.vips].filter((vip) => this.#isAnnounced(vip))
    announcer.update(now, own, interfaces.announcing, { ...this.#options, ...options })
    this.#updateGroups()
  }

  /** After a change of these VIPs only. */
  update(
    now: number,
    ips: readonly string[],
    options: Pick<UpdateOptions, 'reannounce'> = {},
  ): void {
    const { answered, announcer } = this.#deps
    this.#updateForwarding(now)
    const changed = ips.map((ip) => {
      const vip = answered.vips.getByText(ip)
      return [ip, vip && this.#isAnnounced(vip) ? vip : undefined] as const
    })
    announcer.change(now, new Map(changed), { ...this.#options, ...options })
    // Only IPv6 has such groups.
    if (ips.some((ip) => ip.includes(':'))) this.#updateGroups()
  }

  /** A released VIP is the next owner's to announce. */
  #isAnnounced({ text, releasing }: Vip): boolean {
    return !releasing && !this.#deps.conflicts.yielded.has(text)
  }

  #updateForwarding(now: number): void {
    const unannounced = this.#deps.answered.listUnannounced()
    this.forwarding.checks.update(
      now,
      unannounced.filter((vip) => this.#isAnnounced(vip)),
    )
  }

  #updateGroups(): void {
    const { answered, interfaces, setGroups } = this.#deps
    setGroups(listGroupMemberships(answered.vips, interfaces.announcing))
  }
}
