/**
 * Known faults of the product. A run goes on after their violations, and a search counts them apart. open-cases.test.ts shows
 * each of them: with the mend, remove its row here, and move its case to the regressions.
 */
import type { ALL_INVARIANTS, Violation } from './invariants.ts'

export const OPEN_CASES: Record<string, [invariant: keyof typeof ALL_INVARIANTS, text: RegExp]> = {
  'a new speaker uses the old buckets of its kernel for a second, also those of a node without pods':
    ['new connections succeed in time', /for (0\.9\d*|1|1\.0\d*) s; \[update\] may cost 0 s$/],
}

export const findOpenCase = ({ invariant, text }: Violation): string | undefined =>
  Object.entries(OPEN_CASES).find(([, it]) => it[0] === invariant && it[1].test(text))?.[0]
