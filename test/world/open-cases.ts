/**
 * Known faults of the product. A run goes on after their violations, and a search counts them apart. open-cases.test.ts shows
 * each of them: with the mend, remove its row here, and move its case to the regressions.
 */
import type { ALL_INVARIANTS, Violation } from './invariants.ts'

const LOSS = 'a Service loses an address only for a change of its own, or of the pools'

export const OPEN_CASES = {
  'allocation: a new leader gives a port to the Service that has asked for it last': [
    LOSS,
    /has changed its port, after a change of leader$/,
  ],
  'allocation: a new leader moves the Service that has not changed': [
    LOSS,
    /has changed its sharing, after a change of leader$/,
  ],
  'allocation: a deleted Service loses all retained addresses with one of them': [
    'a retained address goes back to its Service, and to no other',
    /has lost its pool$/,
  ],
  'announcing: without a handover, the one of two owners that stays is silent': [
    'clients learn of the owner in time',
    /(with memberlist|apiLost,.*), after two owners$/,
  ],
} satisfies Record<string, [invariant: keyof typeof ALL_INVARIANTS, text: RegExp]>

export const findOpenCase = ({ invariant, text }: Violation): string | undefined =>
  Object.entries(OPEN_CASES).find(([, it]) => it[0] === invariant && it[1].test(text))?.[0]
