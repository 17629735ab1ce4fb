/** Collects the figures of this process, and repeats measurements. */
import type { Figure } from './limits.ts'

export const figures: Figure[] = []

export const median = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[values.length >> 1] ?? NaN

/** Returns the results of consecutive runs. Their median leaves out the compiler's time. */
export async function repeat<T>(runs: number, run: (count: number) => Promise<T>): Promise<T[]> {
  const results: T[] = []
  while (results.length < runs) results.push(await run(results.length))
  return results
}
