/**
 * Known faults of the product. A run goes on after their violations, and a search counts them apart. open-cases.test.ts shows
 * each of them: with the mend, remove its row here, and move its case to the regressions.
 */
import type { ALL_INVARIANTS, Violation } from './invariants.ts'

export const OPEN_CASES: Record<string, [invariant: keyof typeof ALL_INVARIANTS, text: RegExp]> = {
  'after only one speaker was left, the next one skips its hold-down': [
    'a speaker that has started takes no address from another in its hold-down',
    /beside \[w\d+\]$/,
  ],
}

export const findOpenCase = ({ invariant, text }: Violation): string | undefined =>
  Object.entries(OPEN_CASES).find(([, it]) => it[0] === invariant && it[1].test(text))?.[0]
