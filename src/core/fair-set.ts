/** Queue in which groups take turns: many items of one group delay another group by only one item. */
export class FairSet<T> {
  /** Oldest first. The first group is next. */
  readonly #groups = new Map<string, Set<T>>()
  readonly #groupOf: (item: T) => string

  constructor(groupOf: (item: T) => string) {
    this.#groupOf = groupOf
  }

  get isEmpty(): boolean {
    return this.#groups.size === 0
  }

  has(item: T): boolean {
    return this.#groups.get(this.#groupOf(item))?.has(item) ?? false
  }

  add(item: T): void {
    const group = this.#groupOf(item)
    this.#groups.set(group, (this.#groups.get(group) ?? new Set<T>()).add(item))
  }

  delete(item: T): void {
    const group = this.#groupOf(item)
    const items = this.#groups.get(group)
    if (items?.delete(item) && items.size === 0) this.#groups.delete(group)
  }

  /** Removes the next item that is ready, of a group that is ready. That group then comes last. */
  take(
    isReady: (item: T) => boolean = () => true,
    isGroupReady: (group: string) => boolean = () => true,
  ): T | undefined {
    for (const [group, items] of this.#groups) {
      const item = isGroupReady(group) ? items.values().find(isReady) : undefined
      if (item === undefined) continue
      this.#groups.delete(group)
      items.delete(item)
      if (items.size > 0) this.#groups.set(group, items)
      return item
    }
    return undefined
  }
}
