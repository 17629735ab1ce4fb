/** Counts by key. A key whose count is 0 takes no memory. */
export class Counts {
  readonly #counts = new Map<string, number>()

  get(key: string): number {
    return this.#counts.get(key) ?? 0
  }

  /** Number of keys. */
  get size(): number {
    return this.#counts.size
  }

  keys(): Iterable<string> {
    return this.#counts.keys()
  }

  /** Returns the largest count; 0 if there is none. */
  get max(): number {
    return [...this.#counts.values()].reduce((max, count) => Math.max(max, count), 0)
  }

  add(key: string, change: 1 | -1): void {
    const count = this.get(key) + change
    if (count === 0) this.#counts.delete(key)
    else this.#counts.set(key, count)
  }
}
