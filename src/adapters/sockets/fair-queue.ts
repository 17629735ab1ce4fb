/**
 * Runs one task per turn of the event loop, and clients take turns: one client with many expensive tasks delays the
 * others only by one task each.
 */
import { FairSet } from '../../core/fair-set.ts'

export class FairQueue {
  readonly #tasks = new FairSet<{ client: string; run: () => void }>(({ client }) => client)

  /** Resolves to the result of the task. */
  run<T>(client: string, task: () => T): Promise<T> {
    return new Promise((resolve) => {
      if (this.#tasks.isEmpty) setImmediate(() => this.#runNext())
      // Within a promise, so that an error of the task rejects it.
      this.#tasks.add({ client, run: () => resolve(Promise.resolve().then(task)) })
    })
  }

  #runNext(): void {
    this.#tasks.take()?.run()
    if (!this.#tasks.isEmpty) setImmediate(() => this.#runNext())
  }
}
