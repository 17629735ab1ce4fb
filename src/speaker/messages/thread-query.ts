/** Query to another thread, with a time limit. */
import type { Clock } from '../../ports/clock.ts'

/** Metrics and /debug/view do without a thread that takes longer. */
const TIMEOUT_MS = 1000
/** A thread that is short of processor time answers late, but within this time: the main thread has a lower priority. */
const HUNG_MS = 25_000

export class ThreadQuery<T> {
  readonly #clock: Clock
  readonly #send: () => void
  readonly #pending = new Set<(answer: { readonly answer: T } | undefined) => void>()
  /** Time of the first query since the last answer. */
  #unansweredSince = Infinity

  constructor(clock: Clock, send: () => void) {
    this.#clock = clock
    this.#send = send
  }

  /** Resolves with undefined if no answer arrives in time. */
  fetch(): Promise<{ readonly answer: T } | undefined> {
    return new Promise((resolve) => {
      const timer = this.#clock.after(TIMEOUT_MS, () => finish(undefined))
      const finish = (answer: { readonly answer: T } | undefined) => {
        timer.cancel()
        this.#pending.delete(finish)
        resolve(answer)
      }
      this.#pending.add(finish)
      this.#ask()
    })
  }

  /** Returns whether an earlier query has had no answer for long, not even a late one. Sends a query for the next call. */
  checkHung(): boolean {
    this.#ask()
    return this.#clock.now() - this.#unansweredSince >= HUNG_MS
  }

  #ask(): void {
    this.#unansweredSince = Math.min(this.#unansweredSince, this.#clock.now())
    this.#send()
  }

  /** Answers all pending queries. */
  resolve(answer: T): void {
    this.#unansweredSince = Infinity
    for (const finish of this.#pending) finish({ answer })
  }
}
