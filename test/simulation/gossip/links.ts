/** Simulated links between hosts: delay, loss, duplication and blocked directions. */
import type { Random } from '../../../src/core/random.ts'

/**
 * First retransmission timeout of TCP, which doubles each time (RFC 6298; at least 200 ms on
 * Linux).
 */
const RETRANSMIT_MS = 200

export interface LinkQuality {
  /** Share of lost packets, each way. */
  readonly loss: number
  /** The only host whose link loses them. */
  readonly lossAt?: string
  /** Share of datagrams that arrive twice. */
  readonly duplication: number
  /** One-way delay: `delayMs` and up to `jitterMs` at random, which also reorders packets. */
  readonly delayMs: number
  readonly jitterMs: number
}

export const HEALTHY_LINK: LinkQuality = { loss: 0, duplication: 0, delayMs: 0.2, jitterMs: 2 }

export class Links {
  quality = HEALTHY_LINK
  /** Hosts whose firewall rejects UDP by ICMP port unreachable. */
  readonly rejecting = new Set<string>()
  readonly #random: Random
  /** Directions as `from>to`. */
  readonly #blocked = new Set<string>()

  constructor(random: Random) {
    this.#random = random
  }

  get isHealthy(): boolean {
    const { loss, duplication, delayMs, jitterMs } = this.quality
    const isSlow = delayMs > HEALTHY_LINK.delayMs || jitterMs > HEALTHY_LINK.jitterMs
    return this.#blocked.size === 0 && loss === 0 && duplication === 0 && !isSlow
  }

  block(from: string, to: string): void {
    this.#blocked.add(`${from}>${to}`)
  }

  /** Removes all blocks and returns the names of the hosts they affected. */
  heal(): Set<string> {
    const names = new Set([...this.#blocked].flatMap((direction) => direction.split('>')))
    this.#blocked.clear()
    return names
  }

  isOpen(from: string, to: string): boolean {
    return this.#blocked.size === 0 || !this.#blocked.has(`${from}>${to}`)
  }

  /** Returns the delay of one packet in ms; undefined if it is lost. */
  packet(from: string, to: string): number | undefined {
    const { loss, lossAt = from } = this.quality
    const isLossy = lossAt === from || lossAt === to
    if (!this.isOpen(from, to) || (isLossy && this.#happens(loss))) return undefined
    return this.quality.delayMs + this.quality.jitterMs * this.#random()
  }

  /** Returns the delay in ms of each copy of a datagram that arrives. */
  datagram(from: string, to: string): number[] {
    const copies = this.#happens(this.quality.duplication) ? 2 : 1
    const delays: number[] = []
    for (let i = 0; i < copies; i++) {
      const ms = this.packet(from, to)
      if (ms !== undefined) delays.push(ms)
    }
    return delays
  }

  /** Returns the delay of a TCP segment with its retransmissions; undefined after `timeoutMs`. */
  segment(from: string, to: string, timeoutMs: number): number | undefined {
    let waitedMs = 0
    for (let rto = RETRANSMIT_MS; waitedMs < timeoutMs; rto *= 2) {
      const ms = this.packet(from, to)
      if (ms !== undefined) return waitedMs + ms
      waitedMs += rto
    }
    return undefined
  }

  #happens(probability: number): boolean {
    return probability > 0 && this.#random() < probability
  }
}
