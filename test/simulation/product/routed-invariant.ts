/** Holds the open connections of clients behind the BGP router to the table of costs.ts (docs/open-connections.md#bgp). */
import { REACTION_MS, concerns, electsAsMetalLb, findFailures, isDown } from './causes.ts'
import type { Cause } from './causes.ts'
import { LOOK_MS } from './clients.ts'
import { HOLD_TIME_MS, LONGER_AFTERMATH_MS, kindsOf } from './cost-invariants.ts'
import { COSTS, MAX_ASKED_OWNERS } from './costs.ts'
import { findPeriods, isIn, overlaps, pairsOf, seconds, valueAt, valuesIn } from './history.ts'
import type { History, RoutedReset, TimedInvariant } from './history.ts'
import { listOf } from './observation.ts'
import { hasRunOut } from './swallowing.ts'
import { timelinesOf } from './timeline.ts'
import type { Timeline } from './timeline.ts'

const forwards = (history: History, at: number): boolean =>
  !history.installation.plain && !electsAsMetalLb(history, at)

/** Returns whether the last column of costs.md allows the event to break this connection. */
function mayBreak(cause: Cause, { at, node, by, openedAt }: RoutedReset): boolean {
  const afterMs = REACTION_MS + (LONGER_AFTERMATH_MS[cause.kind] ?? 0)
  const { breaks } = COSTS[cause.kind]
  if (!breaks || !overlaps(cause, { at, until: at }, afterMs)) return false
  switch (breaks) {
    case 'of that node':
      return concerns(cause, node) && openedAt <= cause.until
    case 'through that node':
      return concerns(cause, by)
    case 'of or through these nodes':
      return concerns(cause, node, by)
    case 'opened meanwhile':
      return openedAt >= cause.at
  }
}

/**
 * Returns whether one of the two nodes has booted while the router still had its routes (docs/reference/limits.md). Such a node has no
 * rules yet: it resets the connections of other nodes, and no node asks it about those that it gets meanwhile.
 */
function followsQuickBoot(history: History, { at, node, by }: RoutedReset): boolean {
  const reboots = history.steps.flatMap(({ step, ...period }) =>
    step.do === 'reboot' ? { ...period, node: step.node } : [],
  )
  return [...reboots, ...findFailures(history, 'power')].some(
    (off) =>
      [node, by].includes(off.node) &&
      off.until < off.at + HOLD_TIME_MS &&
      isIn({ at: off.until, until: off.at + HOLD_TIME_MS + REACTION_MS }, { at }),
  )
}

/** An address keeps its buckets this long after the option is gone. */
const BUCKETS_MS = 600_000

/** Returns a remark if the buckets of an all-nodes address explain the reset (open-cases.ts). */
function describeBuckets(
  { nodes }: History,
  { demands, causes }: Timeline,
  { at, by, openedAt }: RoutedReset,
): string {
  const recent = valuesIn(demands, openedAt - BUCKETS_MS, at).filter((it) => it.isOnAllNodes)
  if (!recent.some((it) => it.at <= openedAt)) return ''
  const hasLeftLayer2 =
    valueAt(demands, at).layer2.length === 0 && recent.some((it) => it.layer2.includes(by))
  if (
    hasLeftLayer2 &&
    causes.some((it) => it.kind === 'nodeJoins' && concerns(it, by) && isIn(it, { at }))
  )
    return ', as that node returns to its buckets of layer 2'
  const asksAll = valueAt(nodes, at).all.length <= MAX_ASKED_OWNERS + 1
  const isInFault = causes.some(
    (it) => it.kind === 'swallows' && it.at < openedAt && at <= it.until,
  )
  return isInFault && !asksAll
    ? ', opened on an all-nodes address while a node swallows packets'
    : ''
}

/** Returns a remark if the address has come to BGP while the node of the reset had no speaker, which has just started (open-cases.ts). */
function describeRestart({ moments, causes }: Timeline, { at, by }: RoutedReset): string {
  const isNewer = findPeriods(moments, (it) => !it.working.includes(by)).some(
    (away) =>
      Math.abs(at - away.until) <= LOOK_MS &&
      valueAt(moments, away.at).demand.bgp.length === 0 &&
      !causes.some((it) => isDown(it) && concerns(it, by) && overlaps(it, away)),
  )
  return isNewer ? ', as its speaker starts with rules that lack the address' : ''
}

export const ROUTED_INVARIANT = {
  *'a connection through the router is reset only as its events allow'(evidence) {
    const { history, round } = evidence
    for (const timeline of timelinesOf(evidence)) {
      const { ip, moments, causes } = timeline
      // Each change of the next hops counts as judged, because it moves connections to other nodes.
      for (const [{ routes: before }, { routes, at }] of pairsOf(moments)) {
        const hasMoved = before.length > 0 && listOf(before) !== listOf(routes)
        if (hasMoved && isIn(round, { at }) && forwards(history, at)) yield false
      }
      for (const reset of history.routedResets) {
        const { at, node, by, client } = reset
        if (reset.ip !== ip || !isIn(round, reset) || !forwards(history, at)) continue
        // No kernel knows the connection of a node that has booted.
        if (!reset.isKnown) continue
        if (followsQuickBoot(history, reset) || hasRunOut(history, reset.wait)) continue
        if (causes.some((it) => mayBreak(it, reset))) continue
        const near = causes.filter((it) => overlaps(it, { at, until: at }, REACTION_MS))
        yield `${ip}, a connection of ${node}${client ? ` (${client})` : ''} is reset by ${by} at ${seconds(at)}, after ${kindsOf(near)}${describeBuckets(history, timeline, reset) || describeRestart(timeline, reset)}`
      }
    }
  },
} satisfies Record<string, TimedInvariant>
