/** Clock that only `advance` moves; stays fast with thousands of timers, unlike test/fakes/clock.ts. */
import { Timers } from '../../src/core/timers.ts'
import type { Clock } from '../../src/ports/clock.ts'
import { flushPromises } from '../fakes/clock.ts'

export class SimulatedClock implements Clock {
  readonly #timers = new Timers()
  readonly #flush: () => Promise<void>
  #now = 0

  /** `flush`: runs all that is ready before time goes on. */
  constructor(flush = flushPromises) {
    this.#flush = flush
  }

  now(): number {
    return this.#now
  }

  after(ms: number, fire: () => void): { cancel(): void } {
    return { cancel: this.#timers.set(this.#now + ms, fire) }
  }

  async advance(ms: number): Promise<void> {
    const end = this.#now + ms
    for (;;) {
      await this.#flush()
      const next = this.#timers.next()
      if (next === undefined || next > end) break
      this.#now = Math.max(this.#now, next)
      this.#timers.run(next)
    }
    this.#now = end
  }
}
