/** VIPs that this node answers for, with the state of their takeover or handover. */
import type { AnsweredVip } from '../../core/election/answered-vips.ts'
import { VipTable } from '../../core/layer2/vip-table.ts'
import type { Vip } from '../../core/layer2/vip-table.ts'
import type { Family } from '../../core/net/ip.ts'
import type { AnnounceMessage } from '../messages/messages.ts'

export class AnsweredVipTable {
  readonly vips = new VipTable()
  /** Released VIPs that the new owner has announced. The gossip thread may not know it yet. */
  readonly #takenOver = new Set<string>()
  /** VIPs without an owner before this node, until they are announced. */
  readonly #probeFirst = new Set<string>()
  /** True if this node has lost all other members (unconfirmed-replies.ts). */
  isAlone = false
  /** VIPs that this node has not announced yet. */
  readonly #unannounced = new Set<string>()
  /**
   * Time of the first announcement, Unix time in ms. Requests from before are the old owner's to answer.
   * Deleted when all of them have been read.
   */
  readonly #announcedAt = new Map<string, number>()

  update({ changed, removed, isAlone }: AnnounceMessage): void {
    this.isAlone = isAlone
    for (const ip of removed) this.#remove(ip)
    for (const vip of changed) this.#set(vip)
  }

  clear(): void {
    for (const { text } of this.vips) this.vips.delete(text)
  }

  isReleasing({ text }: Vip): boolean {
    return this.vips.getByText(text)?.releasing === true
  }

  /** Stops answering for a released VIP: the new owner has announced it. */
  markTakenOver({ text }: Vip): void {
    this.#takenOver.add(text)
    this.vips.delete(text)
  }

  markAnnounced({ text }: Vip, nowMs: number): void {
    this.#probeFirst.delete(text)
    if (this.#unannounced.delete(text)) this.#announcedAt.set(text, nowMs)
  }

  /** Stops answering for the VIP until it has been announced again. */
  markUnannounced(text: string): void {
    this.#forget(text)
    if (this.vips.getByText(text)) this.#unannounced.add(text)
  }

  /**
   * Returns the Unix time in ms from which on requests are answered. Infinity: not announced yet; undefined:
   * all requests are answered.
   */
  answersSince({ text }: Vip): number | undefined {
    if (this.#unannounced.size > 0 && this.#unannounced.has(text)) return Infinity
    return this.#announcedAt.size === 0 ? undefined : this.#announcedAt.get(text)
  }

  isAnnounced({ text }: Vip): boolean {
    return !this.#unannounced.has(text)
  }

  /** Returns whether no node has announced the VIP so far. */
  needsProbe({ text }: Vip): boolean {
    return this.#probeFirst.has(text) && this.#unannounced.has(text)
  }

  /** Returns the VIPs that this node has not announced yet. */
  listUnannounced(): Vip[] {
    return [...this.#unannounced].flatMap((text) => this.vips.getByText(text) ?? [])
  }

  /** All frames received so far have been handled: the next ones are newer than all announcements. */
  queueDrained(family: Family): void {
    if (this.#announcedAt.size === 0) return
    for (const text of this.#announcedAt.keys()) {
      if ((family === 4) === !text.includes(':')) this.#announcedAt.delete(text)
    }
  }

  #set(vip: AnsweredVip): void {
    const { ip, releasing, probeFirst } = vip
    if (!releasing) this.#takenOver.delete(ip)
    else if (this.#takenOver.has(ip)) return
    if (!this.vips.getByText(ip)) this.#unannounced.add(ip)
    this.vips.set(vip)
    if (probeFirst) this.#probeFirst.add(ip)
    else this.#probeFirst.delete(ip)
  }

  #remove(ip: string): void {
    this.vips.delete(ip)
    this.#takenOver.delete(ip)
    this.#probeFirst.delete(ip)
    this.#forget(ip)
  }

  #forget(text: string): void {
    this.#unannounced.delete(text)
    this.#announcedAt.delete(text)
  }
}
