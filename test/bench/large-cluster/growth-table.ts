/** Compares the figures of a dimension at two sizes with the goal. */
import type { Figure, Goal } from './figures.ts'

const MAX_TURN_MS = 100
/** For a review, a third of the time that MetalLB needs with 3,000 pools. For the wait of a tenant, one turn. */
const SHORT_MS = 100
/** Smaller differences are noise. */
const NOISE_MS = 5

const LIMITS: Readonly<Record<Goal, (smallMs: number) => number>> = {
  constant: (smallMs) => 2 * smallMs + NOISE_MS,
  linear: (smallMs) => 10 * smallMs + NOISE_MS,
  short: () => SHORT_MS,
}
const LABELS: Readonly<Record<Goal, string>> = {
  constant: '≤ 2 ×',
  linear: '≤ 10 ×',
  short: `≤ ${SHORT_MS} ms`,
}

export const LEGEND = `processor time in ms; a ratio has a margin of ${NOISE_MS} ms, and no turn may exceed ${MAX_TURN_MS} ms`

export interface Column {
  readonly size: number
  readonly figures: readonly Figure[]
}

const format = (ms: number | undefined): string =>
  ms === undefined ? 'not finished' : ms.toFixed(ms < 10 ? 1 : 0)

export function compareSizes(small: Column, large: Column): readonly (readonly string[])[] {
  const header = ['', `${small.size}`, `${large.size}`, 'ratio', 'goal', 'longest turn', 'missed']
  const rows = small.figures.map(({ title, goal, ms: smallMs }) => {
    const { ms, longestTurnMs } = large.figures.find((it) => it.title === title) ?? {}
    const missed = [
      ...(goal && (ms ?? Infinity) > LIMITS[goal](smallMs) ? ['TIME'] : []),
      ...((longestTurnMs ?? 0) > MAX_TURN_MS ? ['TURN'] : []),
    ]
    return [
      title,
      format(smallMs),
      format(ms),
      ms === undefined || smallMs < 0.1 ? '' : (ms / smallMs).toFixed(1),
      goal ? LABELS[goal] : '',
      longestTurnMs?.toFixed(0) ?? '',
      missed.join(', '),
    ]
  })
  return [header, ...rows]
}
