/** Pools of one advertisement. A change of a few pools costs each of thousands of advertisements only a test of those. */
import { isDeepStrictEqual } from 'node:util'
import { byName } from '../compare.ts'
import { findChangedItems } from '../list-changes.ts'
import { memoize } from '../memoize.ts'
import { selectorMatches } from './label-selector.ts'
import type { LabelSelector } from './label-selector.ts'
import type { Pool } from './model.ts'
import { selectAdvertisedPools } from './pool-index.ts'

/** With more, an index of all pools is faster. */
const MAX_CHANGED_POOLS = 8

/** Undefined: too many. */
const findChanges = memoize((after: readonly Pool[]) =>
  memoize((before: readonly Pool[]) => {
    if (Math.abs(after.length - before.length) > MAX_CHANGED_POOLS) return undefined
    const { removed, added } = findChangedItems(before, after)
    if (removed.length + added.length > MAX_CHANGED_POOLS) return undefined
    // An advertisement selects another version of a pool with the same labels only if it has selected the last one.
    const isEdited = ({ name, labels }: Pool) =>
      removed.some((it) => it.name === name && isDeepStrictEqual(it.labels, labels))
    return { removed, added, unknown: added.filter((it) => !isEdited(it)) }
  }),
)

export class PoolSelection {
  readonly #names: readonly string[]
  readonly #selectors: readonly LabelSelector[]
  /** Argument and result of the last call. */
  #pools: readonly Pool[] | undefined
  #selected: readonly Pool[] = []

  constructor(names: readonly string[], selectors: readonly LabelSelector[]) {
    this.#names = names
    this.#selectors = selectors
  }

  /** Returns the same as `selectAdvertisedPools`. `pools` are in order of name. */
  selectFrom(pools: readonly Pool[]): readonly Pool[] {
    if (this.#names.length === 0 && this.#selectors.length === 0) return pools
    const changes = this.#pools && findChanges(pools)(this.#pools)
    this.#pools = pools
    if (!changes) this.#selected = selectAdvertisedPools(pools, this.#names, this.#selectors)
    else if (
      changes.removed.some((it) => this.#selected.includes(it)) ||
      changes.unknown.some((it) => this.#selects(it))
    ) {
      const kept = this.#selected.filter((it) => !changes.removed.includes(it))
      this.#selected = kept.concat(changes.added.filter((it) => this.#selects(it))).sort(byName)
    }
    return this.#selected
  }

  #selects({ name, labels }: Pool): boolean {
    return this.#names.includes(name) || this.#selectors.some((it) => selectorMatches(it, labels))
  }
}
