/**
 * Timers of a state machine without a clock: the shell asks for the next deadline and calls `run`.
 *
 * A cancelled timer stays in the heap until it comes up or until half of the heap is cancelled: cancelling is cheap, and
 * memory is at most twice what is pending.
 */
import TinyQueue from 'tinyqueue'
import { byDeadline } from './compare.ts'

type Callback = (now: number) => void

interface Timer {
  readonly at: number
  readonly sequence: number
  /** Undefined: fired or cancelled. */
  fire: Callback | undefined
}

export class Timers {
  #heap = new TinyQueue<Timer>([], byDeadline)
  #cancelled = 0
  #sequence = 0

  /** Number of pending timers. */
  get size(): number {
    return this.#heap.length - this.#cancelled
  }

  /** Returns a function that cancels the timer; it does nothing once the timer has fired. */
  set(at: number, fire: Callback): () => void {
    const timer: Timer = { at, sequence: this.#sequence++, fire }
    this.#heap.push(timer)
    return () => this.#cancel(timer)
  }

  /** The earliest deadline; Infinity: none. */
  get nextDeadline(): number {
    return this.#first()?.at ?? Infinity
  }

  /** Age of the earliest deadline in ms; 0 if none has passed. */
  overdueMs(now: number): number {
    return Math.max(0, now - this.nextDeadline)
  }

  /** Fires all due timers, earliest first, including those that callbacks set in the past. */
  run(now: number): void {
    for (let timer = this.#first(); timer && timer.at <= now; timer = this.#first()) {
      this.#heap.pop()
      const { fire } = timer
      timer.fire = undefined
      fire?.(now)
    }
  }

  clear(): void {
    for (const timer of this.#heap.data) timer.fire = undefined
    this.#dropCancelled()
  }

  #cancel(timer: Timer): void {
    if (!timer.fire) return
    timer.fire = undefined
    this.#cancelled++
    if (this.#cancelled * 2 > this.#heap.length) this.#dropCancelled()
  }

  #dropCancelled(): void {
    const pending = this.#heap.data.filter(({ fire }) => fire !== undefined)
    this.#heap = new TinyQueue(pending, byDeadline)
    this.#cancelled = 0
  }

  #first(): Timer | undefined {
    for (let timer; (timer = this.#heap.peek()); this.#heap.pop()) {
      if (timer.fire) return timer
      this.#cancelled--
    }
    return undefined
  }
}

/** One timer that can be re-armed: `set` replaces its deadline. */
export class Deadline {
  readonly #timers: Timers
  readonly #fire: (now: number, lateMs: number) => void
  #cancel: (() => void) | undefined

  /** `lateMs`: time since the deadline. */
  constructor(timers: Timers, fire: (now: number, lateMs: number) => void) {
    this.#timers = timers
    this.#fire = fire
  }

  get isSet(): boolean {
    return this.#cancel !== undefined
  }

  set(at: number): void {
    this.cancel()
    this.#cancel = this.#timers.set(at, (now) => {
      this.#cancel = undefined
      this.#fire(now, now - at)
    })
  }

  cancel(): void {
    this.#cancel?.()
    this.#cancel = undefined
  }
}
