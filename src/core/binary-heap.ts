/** Binary heap: adds an item and removes the first one in logarithmic time. */
export class BinaryHeap<T> {
  readonly #isBefore: (a: T, b: T) => boolean
  /** Each item is before its children at 2i + 1 and 2i + 2. */
  #items: T[] = []

  constructor(isBefore: (a: T, b: T) => boolean) {
    this.#isBefore = isBefore
  }

  get size(): number {
    return this.#items.length
  }

  get first(): T | undefined {
    return this.#items[0]
  }

  add(item: T): void {
    const items = this.#items
    let at = items.length
    while (at > 0) {
      const above = (at - 1) >> 1
      const parent = items[above]
      if (parent === undefined || !this.#isBefore(item, parent)) break
      items[at] = parent
      at = above
    }
    items[at] = item
  }

  removeFirst(): void {
    const last = this.#items.pop()
    if (last === undefined || this.#items.length === 0) return
    this.#items[0] = last
    this.#siftDown(0)
  }

  /** Removes all items that do not pass, in linear time. */
  retain(passes: (item: T) => boolean): void {
    this.#items = this.#items.filter(passes)
    for (let i = (this.#items.length >> 1) - 1; i >= 0; i--) this.#siftDown(i)
  }

  #siftDown(from: number): void {
    const items = this.#items
    const item = items[from]
    let at = from
    while (item !== undefined) {
      const left = items[2 * at + 1]
      const right = items[2 * at + 2]
      const isRight = left !== undefined && right !== undefined && this.#isBefore(right, left)
      const child = isRight ? right : left
      if (child === undefined || !this.#isBefore(child, item)) break
      items[at] = child
      at = 2 * at + (isRight ? 2 : 1)
    }
    if (item !== undefined) items[at] = item
  }
}
