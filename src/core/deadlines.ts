/** One deadline for each key. Its cost depends on the deadlines that change or are due, not on their number. */
import { Timers } from './timers.ts'

export class Deadlines {
  readonly #timers = new Timers()
  readonly #byKey = new Map<string, { readonly at: number; cancel(): void }>()
  #due: string[] = []

  /** The earliest deadline; Infinity: none. */
  get nextDeadline(): number {
    return this.#timers.nextDeadline
  }

  has(key: string): boolean {
    return this.#byKey.has(key)
  }

  /** Replaces the deadline of the key; Infinity: it has none. */
  set(key: string, at: number): void {
    const previous = this.#byKey.get(key)
    if (previous?.at === at) return
    previous?.cancel()
    if (at === Infinity) return void this.#byKey.delete(key)
    const cancel = this.#timers.set(at, () => {
      this.#byKey.delete(key)
      this.#due.push(key)
    })
    this.#byKey.set(key, { at, cancel })
  }

  cancel(key: string): void {
    this.set(key, Infinity)
  }

  /** Removes the deadlines that have passed, and returns their keys. */
  takeDue(now: number): readonly string[] {
    this.#timers.run(now)
    const due = this.#due
    this.#due = []
    return due
  }
}
