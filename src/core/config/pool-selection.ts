/** Which advertisements a change of a few pools concerns, so that thousands of others need not select their pools again. */
import { selectorMatches } from './label-selector.ts'
import type { LabelSelector } from './label-selector.ts'
import type { Pool } from './model.ts'

/** Arguments of `selectAdvertisedPools`. */
export interface PoolSelection {
  readonly names: readonly string[]
  readonly selectors: readonly LabelSelector[]
  /** A label that each selected pool has; key '': none is known. It rules most pools out without a look at the selectors. */
  readonly key: string
  readonly value: string
}

export function toPoolSelection(
  names: readonly string[],
  selectors: readonly LabelSelector[],
): PoolSelection {
  const only = names.length === 0 && selectors.length === 1 ? selectors[0] : undefined
  const [key = '', value = ''] = Object.entries(only?.matchLabels ?? {})[0] ?? []
  return { names, selectors, key, value }
}

export const selectsAll = ({ names, selectors, key }: PoolSelection): boolean =>
  key === '' && names.length === 0 && selectors.length === 0

export const selectsPool = (selection: PoolSelection, pool: Pool): boolean =>
  (selection.key === '' || pool.labels[selection.key] === selection.value) &&
  matchesPool(selection, pool)

const matchesPool = (selection: PoolSelection, { name, labels }: Pool): boolean =>
  selectsAll(selection) ||
  selection.names.includes(name) ||
  selection.selectors.some((it) => selectorMatches(it, labels))

export function selectsAnyPool(selection: PoolSelection, pools: readonly Pool[]): boolean {
  for (const pool of pools) if (selectsPool(selection, pool)) return true
  return false
}
