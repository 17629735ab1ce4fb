/** Finds the known faults that reset a connection in layer 2. */
import { REACTION_MS, concerns, detectionOf } from './causes.ts'
import { RETURN_MS } from './cost-invariants.ts'
import { GONE_MS } from './costs.ts'
import { isIn, overlaps, valueAt } from './history.ts'
import type { History, Interruption } from './history.ts'
import type { Timeline } from './timeline.ts'

/** A node that has returned needs this time to hear from all others. */
const REFUTE_MS = 500
/** A kernel remembers a deadline for this time. */
const AWAITED_MS = 130_000

const returnsAsSuspicionsExpire = (history: History, { at, by }: Interruption): boolean =>
  detectionOf(history, at) === 'patient' &&
  history.steps.some(
    ({ step, until }) =>
      step.do === 'cut' &&
      step.node === by &&
      step.keepsCarrier &&
      Math.abs(step.ms - GONE_MS) <= REFUTE_MS &&
      isIn({ at: until, until: until + REFUTE_MS }, { at }),
  )

/** Returns whether the node of the reset has forwarded this connection into a partition, before the address left it. */
function hasOldDeadline({ waits }: History, { causes }: Timeline, reset: Interruption): boolean {
  const { ip, node, by, opened } = reset
  return waits.some(
    (wait) =>
      wait.ip === ip &&
      wait.node === node &&
      wait.from === by &&
      opened.at < wait.at &&
      isIn({ at: wait.until, until: wait.at + AWAITED_MS }, reset) &&
      causes.some((it) => it.kind === 'partition' && concerns(it, by) && isIn(it, wait)),
  )
}

/** Returns whether the node of the reset has missed the move of the bucket, and a node of its rack has served again at once. */
const returnsWithOldBuckets = (
  { causes, demands, moments }: Timeline,
  { at, by, opened }: Interruption,
): boolean =>
  valueAt(demands, opened.at).isOnAllNodes &&
  causes.some(
    (it) =>
      it.kind === 'rack' &&
      concerns(it, by) &&
      isIn(it, opened) &&
      isIn({ at: it.until, until: it.until + RETURN_MS }, { at }) &&
      concerns(it, ...valueAt(moments, Math.min(at, it.until + REACTION_MS)).servers),
  )

/** Returns whether the node of the connection stalls, and its speaker had ended before. */
const seemsShutDown = ({ nodes }: History, { causes }: Timeline, reset: Interruption): boolean =>
  causes.some(
    (it) =>
      it.kind === 'stall' &&
      concerns(it, reset.node) &&
      overlaps(it, reset, REACTION_MS) &&
      !valueAt(nodes, it.at - 1).working.includes(reset.node),
  )

/** Returns the words by which open-cases.ts recognizes a reset. */
export function remarkOnReset(history: History, timeline: Timeline, reset: Interruption): string {
  if (returnsAsSuspicionsExpire(history, reset)) return ', with `patient`, as it returns after 6 s'
  if (hasOldDeadline(history, timeline, reset)) return ', by a deadline from a partition'
  if (seemsShutDown(history, timeline, reset)) return ', as its node stalls without a speaker'
  return returnsWithOldBuckets(timeline, reset)
    ? ', whose rack has returned without a hold-down'
    : ''
}
