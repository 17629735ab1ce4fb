/** Query to another thread, with a time limit. */
import type { Clock } from '../../ports/clock.ts'

/** Metrics and /debug/view do without a thread that takes longer. */
const TIMEOUT_MS = 1000

export class ThreadQuery<T> {
  readonly #clock: Clock
  readonly #send: () => void
  readonly #pending = new Set<(answer: { readonly answer: T } | undefined) => void>()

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
      this.#send()
    })
  }

  /** Answers all pending queries. */
  resolve(answer: T): void {
    for (const finish of this.#pending) finish({ answer })
  }
}
