/** Priority queue by time, with one entry for each key. Entries of the same time keep their order. */
import { BinaryHeap } from '../binary-heap.ts'

export interface DueEntry<T> {
  readonly key: string
  readonly value: T
  readonly at: number
  readonly sequence: number
}

export class DueQueue<T> {
  readonly #entries = new Map<string, DueEntry<T>>()
  /** Also has deleted entries, until they come up or are the majority. */
  readonly #heap = new BinaryHeap<DueEntry<T>>(
    (a, b) => a.at < b.at || (a.at === b.at && a.sequence < b.sequence),
  )
  #sequence = 0

  get first(): DueEntry<T> | undefined {
    while (this.#heap.first && !this.#isCurrent(this.#heap.first)) this.#heap.removeFirst()
    return this.#heap.first
  }

  get entries(): Iterable<DueEntry<T>> {
    return this.#entries.values()
  }

  has(key: string): boolean {
    return this.#entries.has(key)
  }

  set(key: string, value: T, at: number): void {
    this.delete(key)
    const entry = { key, value, at, sequence: this.#sequence++ }
    this.#entries.set(key, entry)
    this.#heap.add(entry)
  }

  delete(key: string): void {
    if (this.#entries.delete(key) && this.#heap.size > 2 * this.#entries.size)
      this.#heap.retain((it) => this.#isCurrent(it))
  }

  #isCurrent(entry: DueEntry<T>): boolean {
    return this.#entries.get(entry.key) === entry
  }
}
