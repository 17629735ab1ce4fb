/** Counts frames as a switch does. Times are in ms, oldest first. */

/** Returns, for each frame, the number of frames in the second that ends with it. */
export function countPerSecond(times: readonly number[]): number[] {
  let first = 0
  return times.map((at, i) => {
    while ((times[first] ?? at) <= at - 1000) first++
    return i + 1 - first
  })
}

export const findPeak = (times: readonly number[]): number =>
  countPerSecond(times).reduce((a, b) => Math.max(a, b), 0)
