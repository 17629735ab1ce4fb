/**
 * Asks the segment whether a speaker answers for an address. A node that gossip calls dead can go on serving its addresses:
 * it has got a new address, or a firewall blocks the gossip port.
 */
import { delay } from '../../adapters/process/delay.ts'
import type { Clock } from '../../ports/clock.ts'

/** A speaker without other members answers after 0.2 s (packet-thread/unconfirmed-replies.ts). */
const REPLY_MS = 1000

export class AddressProbes {
  readonly #clock: Clock
  readonly #send: (ip: string) => void
  /** Results of the running probes, by address. The Services on an address share one probe. */
  readonly #running = new Map<string, Promise<boolean>>()
  readonly #answered = new Set<string>()

  constructor(clock: Clock, send: (ip: string) => void) {
    this.#clock = clock
    this.#send = send
  }

  /** Resolves to false also if the packet thread could not send the probe. */
  isAnswered(ip: string): Promise<boolean> {
    const result = this.#running.get(ip) ?? this.#probe(ip)
    this.#running.set(ip, result)
    return result
  }

  onAnswer(ip: string): void {
    if (this.#running.has(ip)) this.#answered.add(ip)
  }

  async #probe(ip: string): Promise<boolean> {
    this.#send(ip)
    await delay(this.#clock, REPLY_MS)
    this.#running.delete(ip)
    return this.#answered.delete(ip)
  }
}
