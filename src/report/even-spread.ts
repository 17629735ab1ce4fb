/** Spreads items over nodes, by moves from the most loaded node to the least loaded one that can take one of its items. */
import TinyQueue from 'tinyqueue'
import { memoize } from '../core/memoize.ts'
import type { Targets } from './snapshot/move-targets.ts'

interface Movable {
  readonly targets: Targets
}

/** Returns the items by node, when no move makes the spread more even. */
export function spreadEvenly<T extends Movable>(
  before: ReadonlyMap<string, readonly T[]>,
): ReadonlyMap<string, ReadonlySet<T>> {
  const byNode = new Map<string, Set<T>>()
  for (const targets of new Set([...before.values()].flat().map((it) => it.targets)))
    for (const node of targets) byNode.set(node, new Set())
  for (const [node, items] of before) byNode.set(node, new Set(items))
  // A node that has given items away may have room for those of another one.
  while (moveItems(byNode) > 0);
  return byNode
}

/** One round, in which the queues overlook the room that a move frees. Returns the number of moves. */
function moveItems<T extends Movable>(byNode: ReadonlyMap<string, Set<T>>): number {
  const loadOf = (node: string | undefined) => byNode.get(node ?? '')?.size ?? Infinity
  const receivers = memoize((targets: Targets) => new RisingQueue(targets, loadOf))
  const leastOf = (items: readonly T[] | undefined) =>
    items?.[0] && receivers(items[0].targets).first
  /** The items of a node, in lists with the same targets. The first list has the least loaded target. */
  const offers = memoize((items: ReadonlySet<T>) => {
    const lists = [...Map.groupBy(items, ({ targets }) => targets).values()]
    return new RisingQueue(
      lists.map((list) => list.reverse()),
      (list) => loadOf(leastOf(list)),
    )
  })
  const givers = new RisingQueue(byNode.values(), ({ size }) => -size)
  let count = 0
  for (let from = givers.first; from; from = givers.first) {
    const offer = offers(from).first
    const to = byNode.get(leastOf(offer) ?? '')
    const item = to && to.size < from.size - 1 && offer?.pop()
    if (item) {
      from.delete(item)
      to.add(item)
      count++
    } else givers.removeFirst()
  }
  return count
}

/** Priority queue whose keys can rise: an item is sorted in again when it is first. Equal keys keep their order. */
class RisingQueue<T> {
  readonly #keyOf: (item: T) => number
  readonly #heap: TinyQueue<{ readonly item: T; readonly key: number; readonly position: number }>

  constructor(items: Iterable<T>, keyOf: (item: T) => number) {
    this.#keyOf = keyOf
    this.#heap = new TinyQueue(
      Array.from(items, (item, position) => ({ item, key: keyOf(item), position })),
      (a, b) => a.key - b.key || a.position - b.position,
    )
  }

  get first(): T | undefined {
    for (let entry = this.#heap.peek(); entry; entry = this.#heap.peek()) {
      const key = this.#keyOf(entry.item)
      if (key <= entry.key) return entry.item
      this.#heap.pop()
      this.#heap.push({ ...entry, key })
    }
    return undefined
  }

  removeFirst(): void {
    this.#heap.pop()
  }
}
