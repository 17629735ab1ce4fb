/** Time and timers for the shells. Core takes `now` as an argument instead. */
export interface Clock {
  /** Monotonic milliseconds since an arbitrary start; independent of the wall clock. */
  now(): number
  /** The wall clock, which may be wrong and jump: only for times that are stored. Default: `Date.now`. */
  unixMs?(): number
  /** Calls `fire` once after `ms` milliseconds. Cancelling late or twice has no effect. */
  after(ms: number, fire: () => void): { cancel(): void }
}

export const readUnixMs = (clock: Clock): number => clock.unixMs?.() ?? Date.now()
