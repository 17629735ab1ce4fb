/**
 * Rate limit for all ARP and neighbor discovery that a speaker sends unsolicited. Switches with ARP inspection count these
 * frames, and by default disable a port above 15 a second. Two limits hold in each single second:
 *
 *   each interface | 12 frames, or two for each address of the node, which is what MetalLB sends
 *   the node       | `--announce-rate`
 *
 * Replies are not limited, and a client must not be able to delay a takeover by them. So a few replies to probes count only for
 * corrective frames: a node that returns probes its former addresses, and their owner announces them again in the same second.
 * Routine frames leave room for these replies anyway.
 */
import { TokenBucket } from '../token-bucket.ts'

/**
 * `urgent`: clients or the failure detector wait for the frame. `corrective`: clients may have a wrong MAC. `optional`: it is
 * left out if it would have to wait.
 */
export type Priority = 'urgent' | 'corrective' | 'routine' | 'optional'

const MIN_INTERFACE_FRAMES = 12
const FRAMES_PER_ADDRESS = 2
/** Routine frames leave so many to urgent and corrective ones. */
const RESERVED_FRAMES = 4
/** Even in a flood of probes, corrective frames get as much as routine ones, and come first. */
const MAX_COUNTED_REPLIES = RESERVED_FRAMES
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

/** The unsolicited frames of an interface, and its last replies to probes. */
class InterfaceWindow extends SlidingWindow {
  /** Latest first. */
  readonly #repliedAt: number[] = []

  addReply(now: number): void {
    if (this.#repliedAt.unshift(now) > MAX_COUNTED_REPLIES) this.#repliedAt.pop()
  }

  get emptyAt(): number {
    return Math.max(this.belowAt(1), (this.#repliedAt[0] ?? -Infinity) + BUDGET_WINDOW_MS)
  }

  /** As `belowAt`, with the replies. */
  withRepliesBelowAt(frames: number): number {
    return this.#repliedAt.reduce(
      // The moment at which only the `later` replies are left in the window.
      (earliest, at, later) =>
        Math.min(earliest, Math.max(at + BUDGET_WINDOW_MS, this.belowAt(frames - later))),
      this.belowAt(frames - this.#repliedAt.length),
    )
  }
}

function shareOf(limit: number, priority: Priority): number {
  if (priority === 'urgent' || priority === 'corrective') return limit
  const half = Math.ceil(limit / 2)
  return priority === 'routine' ? Math.max(limit - RESERVED_FRAMES, half) : half
}

export class FrameBudget {
  readonly #rate: number
  readonly #countAddresses: () => number
  readonly #pace: TokenBucket
  readonly #node = new SlidingWindow()
  /** By index. */
  readonly #interfaces = new Map<number, InterfaceWindow>()

  /** `rate` Infinity: neither limit applies. */
  constructor(rate: number, countAddresses: () => number) {
    this.#rate = rate
    this.#countAddresses = countAddresses
    this.#pace = new TokenBucket(rate, BURST)
  }

  /** Returns when a frame may be sent, perhaps in the past. */
  readyAt(ifindex: number, priority: Priority): number {
    const limit = Math.max(MIN_INTERFACE_FRAMES, FRAMES_PER_ADDRESS * this.#countAddresses())
    const [window, share] = [this.#interfaces.get(ifindex), shareOf(limit, priority)]
    const at =
      priority === 'corrective' ? window?.withRepliesBelowAt(share) : window?.belowAt(share)
    return Math.max(this.#node.belowAt(shareOf(this.#rate, priority)), at ?? -Infinity)
  }

  /** As `readyAt`, for the next frame of a queue: thousands are spread evenly over their second. */
  pacedAt(ifindex: number, priority: Priority): number {
    return Math.max(this.readyAt(ifindex, priority), this.#pace.readyAt)
  }

  /** Takes each unsolicited frame, after it was sent. */
  record(now: number, ifindex: number): void {
    if (this.#rate === Infinity) return
    this.#windowOf(now, ifindex).add(now)
    this.#node.add(now)
    this.#pace.take(now)
  }

  /** Takes each reply to a probe. */
  recordReply(now: number, ifindex: number): void {
    if (this.#rate !== Infinity) this.#windowOf(now, ifindex).addReply(now)
  }

  #windowOf(now: number, ifindex: number): InterfaceWindow {
    const known = this.#interfaces.get(ifindex)
    if (known) return known
    // The interfaces of pods come and go.
    for (const [index, window] of this.#interfaces) {
      if (window.emptyAt <= now) this.#interfaces.delete(index)
    }
    const added = new InterfaceWindow()
    this.#interfaces.set(ifindex, added)
    return added
  }
}
