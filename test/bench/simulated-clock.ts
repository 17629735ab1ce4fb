/** Clock that only `advance` moves; stays fast with thousands of timers, unlike test/fakes/clock.ts. */
import { Timers } from '../../src/core/timers.ts'
import type { Clock } from '../../src/ports/clock.ts'
import { flushPromises } from '../fakes/clock.ts'

export interface EventLoop {
  /** Runs all that is ready before time goes on. */
  flush(): Promise<void>
  /** Runs timers. Returns false if they have left nothing to flush. */
  run(fire: () => void): boolean
}

const REAL_LOOP: EventLoop = {
  flush: flushPromises,
  run(fire) {
    fire()
    return true
  },
}

export class SimulatedClock implements Clock {
  readonly #timers = new Timers()
  readonly #loop: EventLoop
  #now = 0

  constructor(loop = REAL_LOOP) {
    this.#loop = loop
  }

  now(): number {
    return this.#now
  }

  after(ms: number, fire: () => void): { cancel(): void } {
    return { cancel: this.#timers.set(this.#now + ms, fire) }
  }

  async advance(ms: number): Promise<void> {
    const end = this.#now + ms
    for (let isBusy = true; ;) {
      if (isBusy) await this.#loop.flush()
      const next = this.#timers.nextDeadline
      if (next > end) break
      this.#now = Math.max(this.#now, next)
      isBusy = this.#loop.run(() => this.#timers.run(next))
    }
    this.#now = end
  }
}
