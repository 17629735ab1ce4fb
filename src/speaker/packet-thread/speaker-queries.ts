/** Queue of the requests for the MACs of speakers (core/layer2/address-conflicts.ts). */
import type { AnnouncingInterface } from '../../core/layer2/announcing-interfaces.ts'
import type { FrameBudget } from '../../core/layer2/frame-budget.ts'
import { encodeResolutionRequest } from '../../core/layer2/host-probe.ts'
import { formatIp } from '../../core/net/ip.ts'
import type { Family, Ip } from '../../core/net/ip.ts'
import type { SendFrame } from './announcer.ts'

interface Query {
  readonly family: Family
  readonly ifindex: number
  readonly frame: Uint8Array
}

export class SpeakerQueries {
  readonly #budget: FrameBudget
  readonly #send: SendFrame
  /** One for each speaker and interface, however many MACs are unknown. */
  readonly #waiting = new Map<string, Query>()
  #sentAt = -Infinity

  constructor(budget: FrameBudget, send: SendFrame) {
    this.#budget = budget
    this.#send = send
  }

  /** When the last request was sent; Infinity while some wait. */
  get completedAt(): number {
    return this.#waiting.size > 0 ? Infinity : this.#sentAt
  }

  /** When to call `sendDue` next; Infinity: not before the next `add`. */
  get nextDeadline(): number {
    // Read in each turn of the packet thread, which must allocate nothing.
    if (this.#waiting.size === 0) return Infinity
    const [next] = this.#waiting.values()
    return this.#budget.pacedAt(next?.ifindex ?? 0, 'routine')
  }

  add(ip: Ip, iface: AnnouncingInterface): void {
    const frame = encodeResolutionRequest(ip, iface)
    const ifindex = iface.index
    if (frame)
      this.#waiting.set(`${ifindex} ${formatIp(ip)}`, { family: ip.family, ifindex, frame })
  }

  sendDue(now: number): void {
    for (const [key, { family, ifindex, frame }] of this.#waiting) {
      if (this.nextDeadline > now) return
      this.#waiting.delete(key)
      this.#send(family, ifindex, frame)
      this.#sentAt = now
    }
  }
}
