/** The figures that one process of growth.ts measures, and how it repeats a measurement. */

/**
 * At ten times the size, a `constant` cost stays about the same, and a `linear` one grows at most tenfold. A `short` one
 * stays below a limit.
 */
export type Goal = 'constant' | 'linear' | 'short'

export interface Figure {
  readonly title: string
  /** Undefined: only for information. */
  readonly goal: Goal | undefined
  /** Processor time. */
  readonly ms: number
  readonly longestTurnMs?: number
}

const MAX_RUNS = 11
const MIN_RUNS = 3
/** After this time, `MIN_RUNS` are enough. */
const BUDGET_MS = 2000

/** Prints at once: the process may not reach its end. */
export const report = (figure: Figure): void => console.log(JSON.stringify(figure))

export const median = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[(values.length - 1) >> 1] ?? NaN

/** Returns the results of several runs after a warm-up. Both sizes need that: the first run includes the compiler's time. */
export async function repeat<T>(
  run: (count: number) => Promise<T>,
  msOf: (result: T) => number,
): Promise<readonly T[]> {
  await run(0)
  const results: T[] = []
  let spentMs = 0
  while (results.length < (spentMs < BUDGET_MS ? MAX_RUNS : MIN_RUNS)) {
    const result = await run(1 + results.length)
    results.push(result)
    spentMs += msOf(result)
  }
  return results
}

/** Reports the median of the times that `run` returns. */
export async function reportMedian(
  title: string,
  goal: Goal,
  run: (count: number) => Promise<number>,
): Promise<void> {
  report({ title, goal, ms: median(await repeat(run, (ms) => ms)) })
}
