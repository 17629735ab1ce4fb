/** Exponential back-off: doubles a delay `times` times, up to `maxMs`. */
export const doubleDelay = (ms: number, { times = 1, maxMs = Infinity } = {}): number =>
  Math.min(maxMs, ms * 2 ** times)
