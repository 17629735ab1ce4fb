/**
 * Report of dead nodes by one speaker: the annotation `bellwether.io/dead-node-report` of its ConfigurationState
 * `speaker-<node>`. A label selects the objects that have one.
 *
 * The clocks of the nodes differ, so the report has durations instead of times, and the controller uses the time
 * at which it receives it. The speaker repeats the report each second for a minute. A report whose `sequence`
 * does not increase is therefore old: from before a restart, or of a speaker that cannot reach the API server.
 */
import * as z from 'zod'
import { DEAD_NODE_REPORT } from '../config/annotations.ts'
import type { Labels } from '../config/label-selector.ts'
import { NODE_FAILURE_CAUSES } from './dead-nodes.ts'
import { parseJson } from '../parse-json.ts'
import type { DeadNodes } from './dead-nodes.ts'

/** Label of a ConfigurationState: `true` while there is such a report. */
const REPORT_LABEL = 'bellwether.io/reports-dead-nodes'
/** Selects the ConfigurationStates with a report. */
export const REPORT_SELECTOR = `${REPORT_LABEL}=true`

const deadNodeReport = z.object({
  /** Increases with each write, also after a restart: Unix time in ms by the clock of the speaker. */
  sequence: z.number(),
  aliveSpeakers: z.number(),
  allSpeakers: z.number(),
  nodes: z.array(
    z.object({
      node: z.string(),
      cause: z.enum(NODE_FAILURE_CAUSES).catch('nodeGone'),
      /** Time since the last sign of life, when the report was sent. */
      silentMs: z.number(),
    }),
  ),
})
export type DeadNodeReport = z.infer<typeof deadNodeReport>

/** Labels and annotations for a JSON merge patch; null removes one. */
export interface ReportMetadata {
  readonly labels: Readonly<Record<string, string | null>>
  readonly annotations: Readonly<Record<string, string | null>>
}

/** Returns the report of the nodes that this speaker monitored; without any, removes the last report. */
export function buildReport(dead: DeadNodes, sequence: number, unixMs: number): ReportMetadata {
  const nodes = dead.nodes.filter(({ monitored }) => monitored)
  if (nodes.length === 0) {
    return { labels: { [REPORT_LABEL]: null }, annotations: { [DEAD_NODE_REPORT]: null } }
  }
  const report: DeadNodeReport = {
    sequence,
    aliveSpeakers: dead.aliveSpeakers,
    allSpeakers: dead.allSpeakers,
    nodes: nodes.map(({ node, cause, silentSince }) => {
      return { node, cause, silentMs: Math.max(0, Math.round(unixMs - silentSince)) }
    }),
  }
  return {
    labels: { [REPORT_LABEL]: 'true' },
    annotations: { [DEAD_NODE_REPORT]: JSON.stringify(report) },
  }
}

/** Returns undefined if the annotation is missing or invalid. */
export const parseReport = (annotations: Labels): DeadNodeReport | undefined =>
  deadNodeReport.safeParse(parseJson(annotations[DEAD_NODE_REPORT])).data
