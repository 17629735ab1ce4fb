/** Which advertisements a change of a few pools concerns, so that thousands of others need not select their pools again. */
import { findFewChanges } from '../list-changes.ts'
import { memoize } from '../memoize.ts'
import { selectorMatches } from './label-selector.ts'
import type { LabelSelector } from './label-selector.ts'
import type { Pool } from './model.ts'

/** Arguments of `selectAdvertisedPools`. */
export interface PoolSelection {
  readonly names: readonly string[]
  readonly selectors: readonly LabelSelector[]
}

export const selectsAll = ({ names, selectors }: PoolSelection): boolean =>
  names.length === 0 && selectors.length === 0

export const selectsPool = (selection: PoolSelection, { name, labels }: Pool): boolean =>
  selectsAll(selection) ||
  selection.names.includes(name) ||
  selection.selectors.some((it) => selectorMatches(it, labels))

/** Returns the pools that only one of two lists has, so both versions of an edited pool; undefined: they are many. */
export const findDifferingPools = memoize((after: readonly Pool[]) =>
  memoize((before: readonly Pool[]): readonly Pool[] | undefined => {
    const changes = findFewChanges(before, after)
    return changes && [...changes.removed, ...changes.added]
  }),
)
