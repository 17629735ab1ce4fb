/**
 * Reports of all speakers, as one controller receives them. Only repeated reports count (report.ts): an old one
 * may be of a node that has returned.
 *
 * An API server that was unavailable may still process old requests, whose senders have given up. Reports received
 * before its next answer therefore count as old.
 */
import type { DeadNodeReport } from './report.ts'

/** Speakers repeat a report after half of this time. */
export const REPORT_TTL_MS = 2000
/** An API server gives a request up after a minute. A lower sequence after this time is of a speaker whose date was set back. */
const MAX_DELAY_MS = 120_000

interface ReceivedReport {
  /** Undefined: the speaker reports no node any more. */
  report: DeadNodeReport | undefined
  readonly sequence: number
  /** Of the last report that was seen, also a late one: each list repeats it. */
  seenSequence: number
  readonly acceptedAt: number
  receivedAt: number
}

export class ReceivedReports {
  /** By node of the speaker. */
  readonly #reports = new Map<string, ReceivedReport>()
  #answeredAt = -Infinity

  /** Reports may arrive twice, and in another order. */
  set(speaker: string, report: DeadNodeReport, now: number): void {
    const { sequence } = report
    const last = this.#reports.get(speaker)
    if (last && sequence <= last.sequence) {
      const isRepeated = sequence === last.sequence || sequence === last.seenSequence
      last.seenSequence = sequence
      if (isRepeated || now - last.acceptedAt < MAX_DELAY_MS) return
    }
    this.#reports.set(speaker, {
      report,
      sequence,
      seenSequence: sequence,
      acceptedAt: now,
      receivedAt: now,
    })
  }

  /** The speaker has removed its report. */
  remove(speaker: string): void {
    const received = this.#reports.get(speaker)
    if (received) received.report = undefined
  }

  /** The API server answered a request that was sent just before, or its watch showed a renewal of the Lease in time. */
  apiAnswered(now: number): void {
    if (now - this.#answeredAt > REPORT_TTL_MS) {
      for (const received of this.#reports.values()) received.receivedAt = -Infinity
    }
    this.#answeredAt = now
  }

  /** Names of all reported nodes, old reports included. */
  get nodes(): ReadonlySet<string> {
    const dead = [...this.#reports.values()].flatMap(({ report }) => report?.nodes ?? [])
    return new Set(dead.map(({ node }) => node))
  }

  /** Returns the current reports of a node. */
  of(node: string, now: number): readonly DeadNodeReport[] {
    if (now - this.#answeredAt > REPORT_TTL_MS) return []
    return [...this.#reports].flatMap(([speaker, { report, receivedAt }]) => {
      const isCurrent = now - receivedAt <= REPORT_TTL_MS && speaker !== node
      return isCurrent && report?.nodes.some((dead) => dead.node === node) ? report : []
    })
  }
}
