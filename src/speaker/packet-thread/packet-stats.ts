/** Counters of the packet thread: packets by VIP, unanswered frames by reason, address conflicts by kind. */
import type { ConflictKind } from '../../core/layer2/address-conflicts.ts'
import type { RequestKind } from '../../core/layer2/responder.ts'
import type { AnnouncedVip, Vip, VipTable } from '../../core/layer2/vip-table.ts'
import type { AddressConflict, PacketCounters, VipCounters } from '../messages/messages.ts'
import type { PacketDropReason } from './drop-reasons.ts'

const MAX_VIPS = 20_000

export class PacketStats {
  #vips = new Map<string, VipCounters>()
  readonly #drops = new Map<PacketDropReason, number>()
  readonly #answers = { arpRequest: 0, arpProbe: 0, solicitation: 0, dadProbe: 0 }
  readonly #conflicts = { foreignHost: 0, speaker: 0 }

  /**
   * Starts counters for new VIPs. Counters of VIPs that have moved away are kept, as by MetalLB, because a
   * counter that disappears looks like a restart; beyond MAX_VIPS they are deleted.
   */
  addVips(added: readonly AnnouncedVip[], all: VipTable): void {
    for (const { ip } of added) this.#countersOf(ip)
    if (this.#vips.size <= MAX_VIPS) return
    this.#vips = new Map(Array.from(all, ({ text }) => [text, this.#countersOf(text)]))
  }

  countRequest(vip: Vip, kind: RequestKind, isAnswered: boolean): void {
    const counters = this.#countersOf(vip.text)
    counters.requestsReceived++
    if (!isAnswered) return
    counters.responsesSent++
    this.#answers[kind]++
  }

  countGratuitous(vip: Vip): void {
    this.#countersOf(vip.text).gratuitousSent++
  }

  countConflict(kind: ConflictKind): void {
    this.#conflicts[kind]++
  }

  countDrop(reason: PacketDropReason, frames = 1): void {
    if (frames > 0) this.#drops.set(reason, (this.#drops.get(reason) ?? 0) + frames)
  }

  /** Not a copy: post it at once. */
  view(
    conflicts: readonly AddressConflict[],
    interfaces: PacketCounters['interfaces'],
  ): PacketCounters {
    return {
      vips: [...this.#vips.values()],
      drops: Object.fromEntries(this.#drops),
      answers: this.#answers,
      conflicts,
      conflictsDetected: this.#conflicts,
      interfaces,
    }
  }

  #countersOf(ip: string): VipCounters {
    let counters = this.#vips.get(ip)
    if (!counters) {
      counters = { ip, requestsReceived: 0, responsesSent: 0, gratuitousSent: 0 }
      this.#vips.set(ip, counters)
    }
    return counters
  }
}
