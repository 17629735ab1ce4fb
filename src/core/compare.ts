/** Comparators, so that no result depends on the order in which objects arrive. */

/** Compares by code units, in the same order on all machines. */
export const compareText = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)

export const byName = (a: { readonly name: string }, b: { readonly name: string }): number =>
  compareText(a.name, b.name)

interface Scheduled {
  readonly at: number
  readonly sequence: number
}

/** Entries of the same time keep their order. */
export const byDeadline = (a: Scheduled, b: Scheduled): number =>
  a.at - b.at || a.sequence - b.sequence
