/**
 * Known faults of the product. A run goes on after their violations, and a search counts them apart. open-cases.test.ts shows
 * each of them: with the mend, remove its row here, and move its case to the regressions.
 */
import type { ALL_INVARIANTS, Violation } from './invariants.ts'

export const OPEN_CASES = {
  'announcing: without a handover, the one of two owners that stays is silent': [
    'clients learn of the owner in time',
    /(with memberlist|apiLost,.*), after two owners$/,
  ],
} satisfies Record<string, [invariant: keyof typeof ALL_INVARIANTS, text: RegExp]>

export const findOpenCase = ({ invariant, text }: Violation): string | undefined =>
  Object.entries(OPEN_CASES).find(([, it]) => it[0] === invariant && it[1].test(text))?.[0]
