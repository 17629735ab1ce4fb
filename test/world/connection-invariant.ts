/** Holds open connections to the table of costs.ts. */
import { REACTION_MS, ableOf, concerns } from './causes.ts'
import { RETURN_MS, findTouching, isJudged, judgeDuration, kindsOf } from './cost-invariants.ts'
import { COSTS } from './costs.ts'
import { findPeriods, isIn, overlaps, seconds, valueAt, valuesIn } from './history.ts'
import type { Interruption, TimedInvariant } from './history.ts'
import { timelinesOf } from './timeline.ts'
import type { Timeline } from './timeline.ts'

/** Kernels keep what they know of an unused address for this time. */
const KEPT_MS = 10 * 60_000
/** Until all speakers have seen a change. */
const WATCH_MS = 50

/** Returns what the node that has sent a reset cannot have known. Open cases depend on these words. */
function describeReset(
  { demands, causes, moments }: Timeline,
  { at, by, opened }: Interruption,
): string {
  const hasBuckets = valuesIn(demands, opened.at - KEPT_MS, at).some((it) => it.isOnAllNodes)
  const own = causes.filter((it) => it.at > 0 && it.at <= at && concerns(it, by))
  const lastKnownAt = hasBuckets ? opened.at : opened.until
  const wasAway = [opened.at, lastKnownAt].every((it) =>
    valuesIn(moments, it - 200, it).some(({ working }) => !working.includes(by)),
  )
  if (wasAway || own.some((it) => it.kind === 'nodeJoins' && lastKnownAt <= it.until + REACTION_MS))
    return '; it was away when the connection began'
  const restartedAt =
    own.findLast((it) => ['restart', 'update', 'speakerKilled'].includes(it.kind))?.at ?? Infinity
  const isPassedOn = valuesIn(demands, opened.at - WATCH_MS, opened.at).some(
    ({ holders }) =>
      holders.length > 1 &&
      holders.every(({ options }) => !(options.sharingKey ?? options.openelb)),
  )
  if (isPassedOn && opened.at === opened.until)
    return '; two Services had the address when the connection began'
  if (!hasBuckets) return ''

  const unused = findPeriods(demands, (it) => it.holders.length === 0)
  const isReused = unused.some(
    (it) => it.until - Math.max(it.at, restartedAt) > KEPT_MS && it.until < at,
  )
  if (isReused) return '; its buckets are restored, from a former Service'
  const hasMissedBuckets = findPeriods(demands, (it) => !it.pool || it.holders.length === 0).some(
    (gap) =>
      valuesIn(demands, gap.at - KEPT_MS, gap.at - 1).some((it) => it.isOnAllNodes) &&
      gap.until <= opened.at &&
      opened.until <= gap.until + REACTION_MS &&
      valuesIn(moments, gap.at, gap.until).some(({ working }) => !working.includes(by)),
  )
  return hasMissedBuckets ? '; it has started while the address was unused' : ''
}

export const CONNECTION_INVARIANT = {
  *'an open connection breaks or hangs only as its events allow'(evidence) {
    const { history, round } = evidence
    for (const timeline of timelinesOf(evidence)) {
      for (const interruption of history.interruptions) {
        const { ip, node, by, kind, at, opened } = interruption
        if (ip !== timeline.ip || !isIn(round, interruption) || !isJudged(timeline, interruption))
          continue
        // An old neighbor entry has led it to a node before the address had an owner.
        if (
          valuesIn(timeline.moments, opened.at, opened.until).every(
            (it) => it.answering.length === 0,
          )
        )
          continue
        // Since then, the connection has depended on what other nodes know of it.
        const forwarded = { at: opened.until, until: at }
        if (
          valuesIn(timeline.demands, Math.max(opened.at, forwarded.at - RETURN_MS), at).some(
            (it) => it.layer2.length === 0,
          )
        )
          continue
        if (
          kind === 'hang' &&
          valuesIn(timeline.moments, at, interruption.until).some((it) => ableOf(it).length === 0)
        )
          continue
        const mayBreak = timeline.causes.some((it) => {
          const { breaks } = COSTS[it.kind]
          if (breaks === 'opened meanwhile')
            return (
              overlaps(it, { at: opened.at, until: opened.at }, REACTION_MS) &&
              overlaps(it, forwarded, REACTION_MS)
            )
          const nodes = { 'of that node': [node], 'through that node': [by], any: [node, by] }
          // Only the nodes that have seen a bucket move know where its connections are.
          const since =
            breaks !== 'of that node' && valueAt(timeline.demands, opened.at).isOnAllNodes
              ? opened.at
              : opened.until
          return (
            breaks &&
            overlaps(it, { at: since, until: at }, REACTION_MS) &&
            concerns(it, ...nodes[breaks])
          )
        })
        const causes = findTouching(history, timeline, interruption, [by])
        const what = `${ip}, a connection of ${node}`
        if (mayBreak) yield false
        else if (kind === 'hang')
          yield judgeDuration(history, `${what} hangs at ${by}`, 'outage', interruption, causes)
        else
          yield `${what} is reset by ${by} at ${seconds(at)}, after ${kindsOf(causes)}${describeReset(timeline, interruption)}`
      }
    }
  },
} satisfies Record<string, TimedInvariant>
