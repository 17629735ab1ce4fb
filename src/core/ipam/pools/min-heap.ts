/**
 * Priority queue of unique numbers, smallest first. A search from the lowest released address would take milliseconds with
 * 100,000 addresses in use.
 */
import TinyQueue from 'tinyqueue'

export class MinHeap {
  readonly #items = new TinyQueue<bigint>()
  readonly #members = new Set<bigint>()

  get min(): bigint | undefined {
    return this.#items.peek()
  }

  add(value: bigint): void {
    if (this.#members.has(value)) return
    this.#members.add(value)
    this.#items.push(value)
  }

  removeMin(): void {
    const { min } = this
    if (min === undefined) return
    this.#members.delete(min)
    this.#items.pop()
  }
}
