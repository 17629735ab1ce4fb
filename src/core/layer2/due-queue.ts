/** Priority queue by time, with one entry for each key. Entries of the same time keep their order. */
import TinyQueue from 'tinyqueue'
import { byDeadline } from '../compare.ts'

export interface DueEntry<T> {
  readonly key: string
  readonly value: T
  readonly at: number
  readonly sequence: number
}

export class DueQueue<T> {
  readonly #entries = new Map<string, DueEntry<T>>()
  /** Also has deleted entries, until they come up or are the majority. */
  #heap = new TinyQueue<DueEntry<T>>([], byDeadline)
  #sequence = 0

  get first(): DueEntry<T> | undefined {
    for (let entry; (entry = this.#heap.peek()); this.#heap.pop()) {
      if (this.#entries.get(entry.key) === entry) return entry
    }
    return undefined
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
    this.#heap.push(entry)
  }

  delete(key: string): void {
    if (this.#entries.delete(key) && this.#heap.length > 2 * this.#entries.size)
      this.#heap = new TinyQueue([...this.#entries.values()], byDeadline)
  }
}
