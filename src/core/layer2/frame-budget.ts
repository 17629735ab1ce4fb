/**
 * Rate limit for all ARP and neighbor discovery that a speaker sends unsolicited. Switches with ARP inspection count these
 * frames, and by default disable a port above 15 a second. Two limits hold in each single second:
 *
 *   each interface | 12 frames, or two for each address of the node, which is what MetalLB sends
 *   the node       | `--announce-rate`
 *
 * Replies are not limited, and do not count: a client must not be able to delay a takeover.
 */
import { TokenBucket } from '../token-bucket.ts'

/** `urgent`: clients or the failure detector wait for the frame. `optional`: it is left out if it would have to wait. */
export type Priority = 'urgent' | 'routine' | 'optional'

const MIN_INTERFACE_FRAMES = 12
const FRAMES_PER_ADDRESS = 2
/** Routine frames leave so many to urgent ones. */
const RESERVED_FRAMES = 4
/** Longer than a second, because frames can reach the switch closer together than they were sent. */
export const BUDGET_WINDOW_MS = 1100
/** Larger bursts overflow the queues of neighbors. */
const BURST = 64

class SlidingWindow {
  /** Oldest first. Up to half of them have expired. */
  readonly #sentAt: number[] = []

  add(now: number): void {
    const half = this.#sentAt.length >> 1
    if ((this.#sentAt[half] ?? now) + BUDGET_WINDOW_MS <= now) this.#sentAt.splice(0, half + 1)
    this.#sentAt.push(now)
  }

  /** Returns when the window has fewer than `frames`. */
  belowAt(frames: number): number {
    return (this.#sentAt.at(-frames) ?? -Infinity) + BUDGET_WINDOW_MS
  }
}

function shareOf(limit: number, priority: Priority): number {
  if (priority === 'urgent') return limit
  const half = Math.ceil(limit / 2)
  return priority === 'routine' ? Math.max(limit - RESERVED_FRAMES, half) : half
}

export class FrameBudget {
  readonly #rate: number
  readonly #countAddresses: () => number
  readonly #pace: TokenBucket
  readonly #node = new SlidingWindow()
  /** By index. */
  readonly #interfaces = new Map<number, SlidingWindow>()

  /** `rate` Infinity: neither limit applies. */
  constructor(rate: number, countAddresses: () => number) {
    this.#rate = rate
    this.#countAddresses = countAddresses
    this.#pace = new TokenBucket(rate, BURST)
  }

  /** Returns when a frame may be sent, perhaps in the past. */
  readyAt(ifindex: number, priority: Priority): number {
    const limit = Math.max(MIN_INTERFACE_FRAMES, FRAMES_PER_ADDRESS * this.#countAddresses())
    return Math.max(
      this.#node.belowAt(shareOf(this.#rate, priority)),
      this.#interfaces.get(ifindex)?.belowAt(shareOf(limit, priority)) ?? -Infinity,
    )
  }

  /** As `readyAt`, for the next frame of a queue: thousands are spread evenly over their second. */
  pacedAt(ifindex: number, priority: Priority): number {
    return Math.max(this.readyAt(ifindex, priority), this.#pace.readyAt)
  }

  /** Takes each frame, after it was sent. */
  record(now: number, ifindex: number): void {
    if (this.#rate === Infinity) return
    if (!this.#interfaces.has(ifindex)) this.#addInterface(now, ifindex)
    this.#interfaces.get(ifindex)?.add(now)
    this.#node.add(now)
    this.#pace.take(now)
  }

  #addInterface(now: number, ifindex: number): void {
    // The interfaces of pods come and go.
    for (const [index, window] of this.#interfaces) {
      if (window.belowAt(1) <= now) this.#interfaces.delete(index)
    }
    this.#interfaces.set(ifindex, new SlidingWindow())
  }
}
