/** Parses one version after another of the objects of a kind. A few changes cost no look at the others. */
import { byName } from '../../compare.ts'
import { changeSorted, findFewChanges } from '../../list-changes.ts'
import type { ConfigProblem } from '../config-problem.ts'

export class ParsedList<T extends { readonly name: string }> {
  readonly #parse: (object: unknown, all: ConfigProblem[]) => T | undefined
  /** Argument and result of the last call. */
  #objects: readonly unknown[] = []
  #sorted: readonly T[] = []
  /** Objects that have problems. */
  readonly #faulty = new Set<unknown>()

  /** `parse`: a result of `parseOnce`. */
  constructor(parse: (object: unknown, all: ConfigProblem[]) => T | undefined) {
    this.#parse = parse
  }

  /** Returns the results in order of name, the identical list for the same objects. Adds the problems of all objects. */
  update(objects: readonly unknown[], all: ConfigProblem[]): readonly T[] {
    const changes = this.#objects.length > 0 ? findFewChanges(this.#objects, objects) : undefined
    this.#objects = objects
    if (!changes) {
      this.#faulty.clear()
      return (this.#sorted = this.#parseNew(objects, all).sort(byName))
    }
    for (const object of changes.removed) this.#faulty.delete(object)
    for (const object of this.#faulty) this.#parse(object, all)
    const removed = changes.removed.flatMap((object) => this.#parse(object, []) ?? [])
    const added = this.#parseNew(changes.added, all)
    if (removed.length + added.length === 0) return this.#sorted
    return (this.#sorted = changeSorted(this.#sorted, { removed, added }, byName))
  }

  #parseNew(objects: readonly unknown[], all: ConfigProblem[]): T[] {
    const results = objects.map((object) => {
      const count = all.length
      const result = this.#parse(object, all)
      if (all.length > count) this.#faulty.add(object)
      return result
    })
    return results.filter((it) => it !== undefined)
  }
}
