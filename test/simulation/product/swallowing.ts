/** Finds the nodes that swallow forwarded packets in a history, and what connections have suffered from them. */
import { LOOK_MS } from './clients.ts'
import { STALL_MS } from './costs.ts'
import { isIn, overlaps } from './history.ts'
import type { History, Period, Wait } from './history.ts'

/** Each node tests the others every three minutes. The rest is for the repetitions of a test that fails. */
const NEXT_TEST_MS = 195_000
/** From the beginning of a deadline to its reset (core/data-path/rules/deadline.ts). */
const DEADLINE_MS = 9000
/** A deadline can begin this long after the first lost packet. */
const CONFIRMED_MS = 1000

export interface Swallowing extends Period {
  readonly node: string
}

export const findSwallowing = ({ steps }: History): Swallowing[] =>
  steps.flatMap(({ step, at, until }) =>
    step.do === 'swallow' ? { node: step.node, at, until } : [],
  )

/** Returns whether that node has swallowed questions of another one in this wait. */
export const isSwallowed = (wait: Wait, fault: Swallowing): boolean =>
  wait.from !== fault.node && fault.node in wait.lostAt && overlaps(fault, wait)

/** A shorter wait could be a stall, so no node may act on it. */
export const outlastsStall = ({ at, until }: Wait): boolean => until - at > STALL_MS

/** A deadline goes on while the router sends the connection to another node for a moment. */
const endsEarlierDeadline = ({ waits }: History, last: Wait, fault: Swallowing): boolean =>
  waits.some(
    (it) =>
      it.ip === last.ip &&
      it.node === last.node &&
      it.from === last.from &&
      isSwallowed(it, fault) &&
      isIn({ at: it.at, until: it.at + CONFIRMED_MS }, { at: last.until - DEADLINE_MS }),
  )

/**
 * Takes the wait before a reset. Returns whether a node has swallowed the questions for so long that the reset is right, also for the
 * connection of another node. deadline-invariants.ts limits the time in which that may happen.
 */
export const hasRunOut = (history: History, wait: Wait | undefined): boolean =>
  !!wait &&
  findSwallowing(history).some(
    (it) =>
      isSwallowed(wait, it) && (outlastsStall(wait) || endsEarlierDeadline(history, wait, it)),
  )

/** Returns whether the node swallows for the whole period, and may not have been tested since it began to. */
export const swallowsUntested = (history: History, node: string, period: Period): boolean =>
  findSwallowing(history).some(
    (it) =>
      it.node === node &&
      it.at <= period.at &&
      period.until <= Math.min(it.until + LOOK_MS, it.at + NEXT_TEST_MS),
  )
