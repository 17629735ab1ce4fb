/**
 * Known faults of the product. A run goes on after their violations, and a search counts them apart. open-cases.test.ts shows
 * each of them: with the mend, remove its row here, and move its case to the regressions.
 */
import type { ALL_INVARIANTS, Violation } from './invariants.ts'

export const OPEN_CASES: Record<string, [invariant: keyof typeof ALL_INVARIANTS, text: RegExp]> = {}

export const findOpenCase = ({ invariant, text }: Violation): string | undefined =>
  Object.entries(OPEN_CASES).find(([, it]) => it[0] === invariant && it[1].test(text))?.[0]
