/**
 * Throttle for work that many small changes trigger. The first trigger runs it at once; then it
 * pauses for a multiple of its duration, and triggers during that time are merged into one run. So it uses at
 * most a fixed share of the thread.
 */
import type { Clock } from '../ports/clock.ts'
import { DeadlineTimer } from '../ports/deadline-timer.ts'

/** A shorter pause than a timer can measure is skipped. */
const MIN_PAUSE_MS = 1

export class Throttle {
  readonly #clock: Clock
  readonly #restFactor: number
  readonly #maxPauseMs: number
  readonly #work: () => void | Promise<void>
  readonly #timer: DeadlineTimer
  #busy = false
  #triggered = false
  #closed = false

  /**
   * `restFactor`: length of the pause, as a multiple of the duration of the work. A promise of `work` includes the time that
   * other threads need for the result. `maxPauseMs`: for work that may also wait for a program that does not run.
   */
  constructor(
    clock: Clock,
    restFactor: number,
    work: () => void | Promise<void>,
    maxPauseMs = Infinity,
  ) {
    this.#clock = clock
    this.#restFactor = restFactor
    this.#maxPauseMs = maxPauseMs
    this.#work = work
    this.#timer = new DeadlineTimer(clock, () => this.#resume())
  }

  /** Runs the work now, or after the pause. */
  trigger(): void {
    this.#triggered = true
    if (!this.#busy && !this.#closed) this.#run()
  }

  close(): void {
    this.#closed = true
    this.#timer.cancel()
  }

  #run(): void {
    this.#busy = true
    this.#triggered = false
    const startedAt = this.#clock.now()
    const done = this.#work()
    if (done) void done.then(() => this.#pause(startedAt))
    else this.#pause(startedAt)
  }

  #pause(startedAt: number): void {
    const pauseMs = Math.min((this.#clock.now() - startedAt) * this.#restFactor, this.#maxPauseMs)
    if (pauseMs < MIN_PAUSE_MS) this.#resume()
    else this.#timer.setDelay(pauseMs)
  }

  #resume(): void {
    this.#busy = false
    if (this.#triggered && !this.#closed) this.#run()
  }
}
