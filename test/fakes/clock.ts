/** Clock for tests that only `advance` moves. */
import { SLICE_MS } from '../../src/adapters/process/slices.ts'
import type { Clock } from '../../src/ports/clock.ts'

export class FakeClock implements Clock {
  /** By how much the date is wrong. */
  dateErrorMs = 0
  #now = 0
  readonly #timers = new Set<{ readonly at: number; fire(): void }>()

  now(): number {
    return this.#now
  }

  unixMs(): number {
    return performance.timeOrigin + this.#now + this.dateErrorMs
  }

  after(ms: number, fire: () => void): { cancel(): void } {
    const timer = { at: this.#now + ms, fire }
    this.#timers.add(timer)
    return { cancel: () => void this.#timers.delete(timer) }
  }

  /** Fires the due timers in order, and flushes promises after each. */
  async advance(ms: number): Promise<void> {
    const end = this.#now + ms
    for (;;) {
      const due = [...this.#timers].filter(({ at }) => at <= end).sort((a, b) => a.at - b.at)[0]
      if (!due) break
      this.#timers.delete(due)
      this.#now = Math.max(this.#now, due.at)
      due.fire()
      await flushPromises()
    }
    this.#now = end
    await flushPromises()
  }
}

/** Each reading finds that a slice has passed: long work pauses after each step. */
export class BusyClock extends FakeClock {
  #busyMs = 0

  override now(): number {
    return super.now() + (this.#busyMs += SLICE_MS)
  }
}

/** Resolves after all promises and `setImmediate` callbacks that are ready. */
export const flushPromises = (): Promise<void> =>
  new Promise((resolve) => setImmediate(() => setImmediate(resolve)))
