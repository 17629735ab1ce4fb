/**
 * Tracks the active problems of a speaker and decides which events to record: one when a problem appears or
 * its subjects change, one when it is resolved. A flapping problem is neither repeated nor resolved in
 * between.
 */
import { compareText } from '../compare.ts'
import type { KubeEvent } from '../reasons/event-remedies.ts'
import { RESOLVED_MESSAGES, formatProblems } from './problem-texts.ts'
import type { ProblemEventReason, ProblemReason, SpeakerProblem } from './problem-texts.ts'

/** A problem that has not occurred for this long is resolved. */
const RESOLVED_AFTER_MS = 10_000
/** The message must be unchanged for this long: one fault affects several peers one after another. */
const STABLE_MS = 3000
/** Minimum time between two events of one reason. */
const MIN_EVENT_INTERVAL_MS = 60_000
/** A new detail of these is another cause. Other problems keep their first one, since it can change every second. */
const DETAIL_IS_CAUSE: readonly ProblemReason[] = [
  'ConnectionForwardingInactive',
  'BGPSessionsLost',
]

/** All problems of one reason. */
export interface ActiveProblem {
  readonly reason: ProblemReason
  readonly message: string
  /** Affected peers or member names. */
  readonly subjects: readonly string[]
  /** Age of the oldest occurrence. */
  readonly ageMs: number
}

interface Occurrence {
  readonly problem: SpeakerProblem
  readonly firstSeenAt: number
  readonly lastSeenAt: number
}

interface ReasonState {
  /** By subject. */
  readonly occurrences: Map<string, Occurrence>
  message: string
  messageSince: number
  /** Undefined: no event yet. */
  reportedMessage: string | undefined
  reportedAt: number
}

export class ProblemTracker {
  readonly #gossipPort: number
  readonly #reasons = new Map<ProblemReason, ReasonState>()
  #now = 0

  constructor(gossipPort: number) {
    this.#gossipPort = gossipPort
  }

  /**
   * Takes all problems of this moment, and returns the events to record. The reason of an event is a ProblemReason, with the
   * suffix `Resolved` if the problem is resolved. Must be called every second.
   */
  update(problems: readonly SpeakerProblem[], now: number): KubeEvent<ProblemEventReason>[] {
    this.#now = now
    for (const problem of problems) this.#recordOccurrence(problem)
    return [...this.#reasons].flatMap(([reason, state]) => {
      for (const [subject, { lastSeenAt }] of state.occurrences) {
        if (now - lastSeenAt >= RESOLVED_AFTER_MS) state.occurrences.delete(subject)
      }
      const event =
        state.occurrences.size > 0 ? this.#report(reason, state) : this.#resolve(reason, state)
      return event ?? []
    })
  }

  /** Ends problems that an observation has disproved, without the usual wait. Call it just before `update`. */
  end(reason: ProblemReason, subjects: readonly string[]): void {
    for (const subject of subjects) this.#reasons.get(reason)?.occurrences.delete(subject)
  }

  get activeProblems(): ActiveProblem[] {
    return [...this.#reasons].map(([reason, { occurrences }]) => {
      const sorted = sortBySubject(occurrences)
      return {
        reason,
        message: this.#formatMessage(occurrences),
        subjects: sorted.map(({ problem }) => problem.subject),
        ageMs: Math.round(this.#now - Math.min(...sorted.map(({ firstSeenAt }) => firstSeenAt))),
      }
    })
  }

  /** Problems for which there is an event, and no later one that it is resolved. */
  get reportedProblems(): ActiveProblem[] {
    return this.activeProblems.filter(
      ({ reason }) => this.#reasons.get(reason)?.reportedMessage !== undefined,
    )
  }

  #recordOccurrence(problem: SpeakerProblem): void {
    const { reason, subject } = problem
    const now = this.#now
    const state = this.#reasons.get(reason) ?? {
      occurrences: new Map<string, Occurrence>(),
      message: '',
      messageSince: now,
      reportedMessage: undefined,
      reportedAt: -Infinity,
    }
    this.#reasons.set(reason, state)
    const occurrence = state.occurrences.get(subject)
    const kept = DETAIL_IS_CAUSE.includes(reason) ? problem : (occurrence?.problem ?? problem)
    state.occurrences.set(subject, {
      problem: kept,
      firstSeenAt: occurrence?.firstSeenAt ?? now,
      lastSeenAt: now,
    })
  }

  #report(reason: ProblemReason, state: ReasonState): KubeEvent<ProblemEventReason> | undefined {
    const now = this.#now
    const message = this.#formatMessage(state.occurrences)
    if (state.message !== message) {
      state.message = message
      state.messageSince = now
    }
    if (
      message === state.reportedMessage ||
      now - state.messageSince < STABLE_MS ||
      now - state.reportedAt < MIN_EVENT_INTERVAL_MS
    ) {
      return undefined
    }
    state.reportedMessage = message
    state.reportedAt = now
    return { type: 'Warning', reason, message }
  }

  #resolve(
    reason: ProblemReason,
    { reportedMessage }: ReasonState,
  ): KubeEvent<ProblemEventReason> | undefined {
    this.#reasons.delete(reason)
    if (reportedMessage === undefined) return undefined
    return { type: 'Normal', reason: `${reason}Resolved`, message: RESOLVED_MESSAGES[reason] }
  }

  #formatMessage(occurrences: ReadonlyMap<string, Occurrence>): string {
    const problems = sortBySubject(occurrences).map(({ problem }) => problem)
    return formatProblems(problems, this.#gossipPort)
  }
}

const sortBySubject = (occurrences: ReadonlyMap<string, Occurrence>): Occurrence[] =>
  [...occurrences.values()].sort((a, b) => compareText(a.problem.subject, b.problem.subject))
