/** Matches many selectors with many labeled objects, without comparing each pair. */
import { Counts } from '../counts.ts'
import { memoize } from '../memoize.ts'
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

/** A requirement as texts `key=value`, or as '' for a selector without any. */
type Choice = readonly string[]

/** Each change of a pool leads to a new index of mostly the same selectors. */
const choicesOf = memoize((selector: LabelSelector): readonly Choice[] => {
  const all = requirementsOf(selector).map(([key, values]) => values.map((it) => `${key}=${it}`))
  return all.length > 0 ? all : [['']]
})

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
  const entries: { position: number; selector: LabelSelector; choices: readonly Choice[] }[] = []
  items.forEach((item, position) => {
    for (const selector of selectorsOf(item))
      entries.push({ position, selector, choices: choicesOf(selector) })
  })
  const counts = new Counts()
  if (entries.some(({ choices }) => choices.length > 1)) {
    for (const { choices } of entries)
      for (const choice of choices) for (const label of choice) counts.add(label, 1)
  }
  const countOf = (choice: Choice) => choice.reduce((sum, it) => sum + counts.get(it), 0)
  const rarer = (a: Choice, b: Choice) => (countOf(b) < countOf(a) ? b : a)
  /** Each selector stands under its rarest requirement. */
  const byLabel = new Map<string, typeof entries>()
  for (const entry of entries) {
    for (const label of entry.choices.reduce(rarer))
      if (!byLabel.get(label)?.push(entry)) byLabel.set(label, [entry])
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
