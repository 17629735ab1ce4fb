/** The limits that an operator notices, at the sizes of scenarios.ts. Times are in ms. */

export const LIMITS = {
  /** A change of one Service or its endpoints, unless others wait for its address. It is frequent. */
  service: 50,
  /** An edit or a node's change, and the wait behind it. It is rare, and kube-proxy needs as long. */
  edit: 2000,
  editWith500Nodes: 5000,
  /** Until a new leader serves. */
  leader: 5000,
  /** The same if all Services are new. The restore of a cluster takes longer. */
  leaderOfNewServices: 15_000,
  /** The timeout of the webhook is 5 s. */
  review: 500,
  report: 5000,
  /** The deadline of the controller's Lease is 3 s. */
  mainTurn: 500,
  /** The fast ownership lease lasts 180 ms. */
  gossipTurn: 100,
} as const

/** Factor for any cost at ten times the size. It finds a product of two sizes. */
const MAX_GROWTH = 15
/** A smaller figure counts as this one, because it differs by so much between runs. */
const NOISE_MS = 5

export interface Figure {
  readonly title: string
  readonly ms: number
  /** Undefined: only its growth has a limit. */
  readonly limitMs?: number | undefined
  /** The longest turns of the event loops. */
  readonly mainTurnMs?: number
  readonly gossipTurnMs?: number
}

/** Returns the limits that a figure misses. `tenthMs`: the same figure at a tenth of the size. */
export function findMisses(figure: Figure, tenthMs: number): string[] {
  const { ms, limitMs = Infinity, mainTurnMs = 0, gossipTurnMs = 0 } = figure
  const isMet = {
    TIME: ms <= limitMs,
    GROWTH: ms <= MAX_GROWTH * Math.max(tenthMs, NOISE_MS),
    TURN: mainTurnMs <= LIMITS.mainTurn && gossipTurnMs <= LIMITS.gossipTurn,
  }
  return Object.entries(isMet).flatMap(([name, met]) => (met ? [] : name))
}
