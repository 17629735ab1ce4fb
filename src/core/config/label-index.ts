/** Matches many selectors with many labeled objects, without comparing each pair. */
import { Counts } from '../counts.ts'
import { selectorMatches } from './label-selector.ts'
import type { LabelSelector, Labels } from './label-selector.ts'

/** A label that an object must have, with one of these values. */
type Requirement = readonly [key: string, values: readonly string[]]

const requirementsOf = ({ matchLabels = {}, matchExpressions = [] }: LabelSelector) => [
  ...Object.entries(matchLabels).map(([key, value]): Requirement => [key, [value]]),
  ...matchExpressions.flatMap(({ key, operator, values = [] }): Requirement[] =>
    operator === 'In' ? [[key, values]] : [],
  ),
]

/** Returns the items at these positions, each once and in their order. */
const pick = <T>(items: readonly T[], positions: readonly number[]): T[] =>
  (positions.length < 2 ? positions : [...new Set(positions)].sort((a, b) => a - b)).map(
    (position) => items[position] as T,
  )

/** Returns a function that finds the items that one of the selectors matches, in their order. No selector: no item. */
export function indexByLabels<T>(
  items: readonly T[],
  labelsOf: (item: T) => Labels,
): (selectors: readonly LabelSelector[]) => T[] {
  const labels = items.map(labelsOf)
  const all = [...items.keys()]
  /** Positions by value, only for the keys that a selector has named. */
  const byKey = new Map<string, ReadonlyMap<string | undefined, readonly number[]>>()
  const having = ([key, values]: Requirement): readonly number[] => {
    const byValue = byKey.get(key) ?? Map.groupBy(all, (position) => labels[position]?.[key])
    byKey.set(key, byValue)
    if (values.length === 1) return byValue.get(values[0]) ?? []
    return values.flatMap((value) => byValue.get(value) ?? [])
  }
  const matching = (selector: LabelSelector): readonly number[] =>
    requirementsOf(selector)
      .map(having)
      .reduce((fewest, it) => (it.length < fewest.length ? it : fewest), all)
      .filter((position) => selectorMatches(selector, labels[position] ?? {}))
  return (selectors) => pick(items, selectors.flatMap(matching))
}

/** Returns a function that finds the items with a selector that matches the labels, in their order. */
export function indexBySelectors<T>(
  items: readonly T[],
  selectorsOf: (item: T) => readonly LabelSelector[],
): (labels: Labels) => T[] {
  const entries = items.flatMap((item, position) =>
    selectorsOf(item).map((selector) => {
      const choices = requirementsOf(selector).map(([key, values]) =>
        values.map((value) => `${key}=${value}`),
      )
      return { position, selector, choices }
    }),
  )
  const counts = new Counts()
  for (const label of entries.flatMap(({ choices }) => choices.flat())) counts.add(label, 1)
  const countOf = (choice: readonly string[]) => choice.reduce((sum, it) => sum + counts.get(it), 0)
  /** Each selector stands under its rarest requirement, or under '' if it has none. */
  const byLabel = new Map<string, typeof entries>()
  for (const entry of entries) {
    const [rarest = ['']] = entry.choices.sort((a, b) => countOf(a) - countOf(b))
    for (const label of rarest) if (!byLabel.get(label)?.push(entry)) byLabel.set(label, [entry])
  }
  return (labels) => {
    const possible = ['', ...Object.entries(labels).map(([key, value]) => `${key}=${value}`)]
    const found = possible
      .flatMap((label) => byLabel.get(label) ?? [])
      .filter(({ selector }) => selectorMatches(selector, labels))
    return pick(
      items,
      found.map(({ position }) => position),
    )
  }
}
