/** Failures of nodes: whether the controller removed their endpoints, which it left ready, and when the node returned. */
import { compareText } from '../core/compare.ts'
import { countOf } from '../core/format-list.ts'
import { SUPPRESSION_TEXTS, scopeOf } from '../core/node-failure/action.ts'
import { parseTime } from '../core/rfc3339.ts'
import type { NodeEvent } from './snapshot/events.ts'
import { NOT_READY_AFTER_MS } from './snapshot/recorded-failures.ts'
import type { SnapshotIndex } from './snapshot/snapshot-index.ts'
import { formatAge } from './text/age.ts'
import { table } from './text/text.ts'
import type { Block, Span } from './text/text.ts'

/** `action`: `removed`, `suppressed`, or `reported`. */
export interface NodeFailure extends Omit<NodeEvent, 'lastSeenAt' | 'ms'> {
  /** RFC 3339. */
  readonly at: string
  /** RFC 3339; absent: no event has the return of the node. */
  readonly returnedAt?: string
  /** The node has returned at an unknown time. */
  readonly isBack?: true
  readonly falseAlarm?: true
}

/** Both controllers report a failure: one may be prevented before the other acts, or finds fewer pods to change. */
const SAME_FAILURE_MS = 60_000

const isReturn = ({ action }: NodeEvent): boolean =>
  action === 'restored' || action === 'falseAlarm'

/** Times of events are whole seconds, and all events of a stall can have the same. */
const RETURN_ORDER = ['falseAlarm', 'restored']
const inOrder = (a: NodeEvent, b: NodeEvent): number =>
  compareText(a.lastSeenAt, b.lastSeenAt) ||
  RETURN_ORDER.indexOf(a.action) - RETURN_ORDER.indexOf(b.action)

/**
 * Returns the newest failure first. Not each has an event of its return: a controller that restarts forgets the node, a long failure
 * can have several rows, and an event that is repeated keeps only its last time.
 */
export function listNodeFailures(index: SnapshotIndex): NodeFailure[] {
  const returned = new Set<string>()
  const { opinions } = index.speakerViews
  const lost = new Set(opinions.filter(({ state }) => state !== 'alive').map(({ name }) => name))
  return combineEvents(index.snapshot.nodeEvents).map((failure) => {
    const { node, returnedAt } = failure
    if (returnedAt !== undefined || isAlive(index, failure, lost)) returned.add(node)
    return returnedAt === undefined && returned.has(node) ? { ...failure, isBack: true } : failure
  })
}

/** `lost`: the members that some speaker does not call alive. */
function isAlive(
  { snapshot, speakerViews, nodeStates }: SnapshotIndex,
  { node, at }: NodeFailure,
  lost: ReadonlySet<string>,
): boolean {
  if (!nodeStates.all.has(node) || nodeStates.hasFailed(node)) return false
  // A failure is over only when all speakers reach the node again.
  if (speakerViews.member(node)) return !lost.has(node)
  const ageMs = snapshot.takenAt - (parseTime(at) ?? Infinity)
  return !nodeStates.is(node, 'cutOff') && ageMs > 2 * NOT_READY_AFTER_MS
}

/** Returns the newest failure first. */
function combineEvents(events: readonly NodeEvent[]): NodeFailure[] {
  const failures: NodeFailure[] = []
  const lastOfNode = new Map<string, number>()
  for (const event of events.toSorted(inOrder)) {
    const i = lastOfNode.get(event.node) ?? -1
    const last = failures[i]
    if (isReturn(event)) {
      if (!last || last.returnedAt !== undefined) continue
      const isFalseAlarm = event.action === 'falseAlarm'
      failures[i] = {
        ...last,
        returnedAt: event.lastSeenAt,
        ...(isFalseAlarm && { falseAlarm: true }),
      }
    } else if (last && isSame(last, event)) {
      const isRemoval = event.action === 'removed' && event.pods > last.pods
      if (last.action !== 'removed' || isRemoval) {
        failures[i] = { ...toFailure(event), at: last.at }
      }
    } else {
      lastOfNode.set(event.node, failures.length)
      failures.push(toFailure(event))
    }
  }
  return failures.reverse()
}

const isSame = ({ at, returnedAt }: NodeFailure, { lastSeenAt }: NodeEvent): boolean =>
  returnedAt === undefined && (parseTime(lastSeenAt) ?? 0) - (parseTime(at) ?? 0) < SAME_FAILURE_MS

const toFailure = ({ node, lastSeenAt: at, ms: _, ...event }: NodeEvent): NodeFailure => ({
  node,
  at,
  ...event,
})

/** Returns `removed: 3 pods of 2 Services`, or why they were not removed. */
export function describeAction(failure: NodeFailure): string {
  const { action, reason = '' } = failure
  if (action === 'removed') return `removed: ${scopeOf(failure)}`
  if (action === 'reported') return `not removed, only reported: ${scopeOf(failure)}`
  const text = (SUPPRESSION_TEXTS as Readonly<Record<string, string>>)[reason] ?? reason
  return `not removed: ${text}`
}

/** Returns which endpoints on the node stayed ready, and why; '' if there are none. */
export function describeProtected({ protectedServices, excludedPods }: NodeFailure): string {
  const last = protectedServices.length > 0 && `last endpoint of ${protectedServices.join(', ')}`
  const excluded = excludedPods > 0 && countOf(excludedPods, 'excluded pod')
  return [last, excluded].filter((it) => it !== false).join('; ')
}

export function formatNodeFailures(
  failures: readonly (NodeFailure & { readonly age: string })[],
): Block {
  const rows = failures.map((failure): Span[] => {
    const { node, age, action } = failure
    const style = action === 'removed' ? 'ok' : 'warning'
    const endpoints: Span = { style, text: describeAction(failure) }
    return [node, age, describeReturn(failure), endpoints, describeProtected(failure) || '-']
  })
  return table(['NODE', 'AGE', 'RETURNED', 'ENDPOINTS', 'LEFT READY'], rows)
}

/** Returns `after 25s`, `yes` or `-`. */
function describeReturn({ at, returnedAt, isBack, falseAlarm }: NodeFailure): string {
  if (returnedAt === undefined) return isBack ? 'yes' : '-'
  const ms = (parseTime(returnedAt) ?? 0) - (parseTime(at) ?? 0)
  return `after ${formatAge(ms)}${falseAlarm ? ', false alarm' : ''}`
}
