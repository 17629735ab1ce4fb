/**
 * Echo packets of one BFD session while it is up (RFC 5880, section 6.8.9), as a state machine without I/O.
 *
 * The kernel returns those of the peer if it forwards packets and no firewall drops them. The peer would end the session
 * otherwise. So it is allowed only slow ones until this node has seen whether they return.
 */
import type { BfdSettings } from './bfd-settings.ts'

/** Echo packets on the link since the last look. */
export interface SeenEchoes {
  /** Of the peer. */
  readonly arrived: number
  /** Of the peer, sent back by the kernel. */
  readonly returned: number
  /** Of this node, sent back by the peer. */
  readonly own: number
}

/** Interval of the peer until its packets are seen to return: it detects a failure after several of them. */
const SLOW_MS = 1000
const LOOK_MS = 250
/** A peer that uses echo packets sends the first one as soon as the session is up. */
const TEST_MS = 3000

const NOT_RETURNED = {
  here: 'BFD: this node does not return the echo packets of the peer, so it must not send any: allow forwarded packets with UDP port 3785 in the firewall of the node',
  there:
    'BFD: the peer does not return echo packets, so only control packets are used: allow forwarded packets with UDP port 3785 there, or set echoMode: false',
} as const

export class BfdEcho {
  readonly #settings: BfdSettings
  readonly #testEndsAt: number
  #test: 'running' | 'arrived' | 'passed' | 'failed' = 'running'
  /** Of own packets. */
  #firstSentAt: number | undefined
  #returnedAt: number | undefined
  #hasGivenUp = false

  constructor(settings: BfdSettings, now: number) {
    this.#settings = settings
    this.#testEndsAt = now + TEST_MS
  }

  /** Shortest interval in which this node returns the packets of the peer; 0: it does not. */
  get offerMs(): number {
    const { echoMs } = this.#settings
    if (this.#test === 'failed') return 0
    return this.#test === 'passed' ? echoMs : Math.max(SLOW_MS, echoMs)
  }

  get problem(): string | undefined {
    if (this.#test === 'failed') return NOT_RETURNED.here
    return this.#hasGivenUp ? NOT_RETURNED.there : undefined
  }

  /** The packets of the peer must still be watched. */
  get isTesting(): boolean {
    return this.#test === 'running' || this.#test === 'arrived'
  }

  /**
   * Takes what was seen, and what the peer offers. Returns `send` for an own packet, or `lost` if the peer no longer returns
   * them.
   */
  tick(seen: SeenEchoes, peerMs: number, now: number): 'send' | 'lost' | undefined {
    if (this.isTesting) this.#updateTest(seen, now)
    if (!this.#settings.sendsEcho || this.#hasGivenUp) return undefined
    if (peerMs === 0) {
      this.#firstSentAt = this.#returnedAt = undefined
      return undefined
    }
    if (seen.own > 0) this.#returnedAt = now
    const detectionMs = this.#settings.detectMultiplier * this.#intervalMs(peerMs)
    if (this.#returnedAt !== undefined && now - this.#returnedAt >= detectionMs) return 'lost'
    this.#firstSentAt ??= now
    // The session would otherwise fail again and again.
    this.#hasGivenUp =
      this.#returnedAt === undefined && now - this.#firstSentAt >= Math.max(TEST_MS, detectionMs)
    return this.#hasGivenUp ? undefined : 'send'
  }

  /** Time until the next `tick`; Infinity: none is needed. */
  nextDelay(peerMs: number): number {
    if (this.#settings.sendsEcho && !this.#hasGivenUp) {
      return peerMs > 0 ? this.#intervalMs(peerMs) : LOOK_MS
    }
    return this.isTesting ? LOOK_MS : Infinity
  }

  #intervalMs(peerMs: number): number {
    return Math.max(peerMs, this.#settings.echoMs)
  }

  #updateTest({ arrived, returned }: SeenEchoes, now: number): void {
    if (returned > 0) this.#test = 'passed'
    // Its way back may not be over at the first look.
    else if (this.#test === 'arrived') this.#test = 'failed'
    else if (arrived > 0) this.#test = 'arrived'
    else if (now >= this.#testEndsAt) this.#test = 'passed'
  }
}
