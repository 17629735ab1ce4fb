/** Random process pauses, as by garbage collection or a starved CPU; seeded. */
import type { Host } from './host.ts'
import type { Network } from './network.ts'
import { seeded } from './seeded.ts'

export interface PauseRates {
  /** Mean time between two pauses of a host in ms; exponentially distributed. */
  readonly meanIntervalMs: number
  /** Maximum length of a pause in ms; uniformly distributed. */
  readonly maxMs: number
}

/** Pauses each host at random from now on. Hosts that are down are skipped. */
export class RandomPauses {
  /** Number of pauses so far. */
  count = 0
  readonly #network: Network
  readonly #rates: PauseRates

  constructor(network: Network, seed: number, rates: PauseRates) {
    this.#network = network
    this.#rates = rates
    const random = seeded(seed ^ 0x9a05e)
    for (const host of network.hosts) this.#scheduleNext(host, random)
  }

  #scheduleNext(host: Host, random: () => number): void {
    const { meanIntervalMs, maxMs } = this.#rates
    this.#network.after(-meanIntervalMs * Math.log(1 - random()), () => {
      if (!host.isUp) return this.#scheduleNext(host, random)
      this.count++
      this.#network.pause(host.name)
      this.#network.after(maxMs * random(), () => {
        if (host.process === 'paused') this.#network.resume(host.name)
        this.#scheduleNext(host, random)
      })
    })
  }
}
