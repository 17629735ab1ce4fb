/** Query to another thread, with a time limit. */
import { withTimeout } from '../../adapters/process/delay.ts'
import type { Clock } from '../../ports/clock.ts'

/** Metrics and /debug/view do without a thread that takes longer. */
const TIMEOUT_MS = 1000

export class ThreadQuery<T> {
  readonly #clock: Clock
  readonly #send: () => void
  #next = Promise.withResolvers<{ readonly answer: T }>()

  constructor(clock: Clock, send: () => void) {
    this.#clock = clock
    this.#send = send
  }

  /** Resolves with undefined if no answer arrives in time. */
  fetch(): Promise<{ readonly answer: T } | undefined> {
    const answer = withTimeout(this.#clock, TIMEOUT_MS, this.#next.promise)
    this.#send()
    return answer
  }

  /** Answers all pending queries. */
  resolve(answer: T): void {
    this.#next.resolve({ answer })
    this.#next = Promise.withResolvers()
  }
}
