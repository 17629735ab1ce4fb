/** docs/reference/events.md: Kubernetes events, and the reasons that they and the metrics contain. */
import { RESOLVED_MESSAGES, formatProblems } from '../../src/core/diagnosis/problem-texts.ts'
import type { ProblemReason } from '../../src/core/diagnosis/problem-texts.ts'
import {
  NODE_FAILURE_EVENTS,
  SUPPRESSION_TEXTS,
  buildNodeFailureEvent,
} from '../../src/core/node-failure/action.ts'
import type { NodeFailureAction } from '../../src/core/node-failure/action.ts'
import { buildStallEvent } from '../../src/core/diagnosis/stalls.ts'
import { EVENTS, OPENELB_EVENTS } from '../../src/core/reasons/event-remedies.ts'
import { NOT_ANNOUNCED } from '../../src/core/reasons/not-announced.ts'
import { TAKEOVER_CAUSES } from '../../src/core/reasons/takeover-causes.ts'
import { page, table } from './markdown.ts'

const code = (text: string): string => `\`${text}\``

const textTable = (head: string, texts: Readonly<Record<string, string>>): string =>
  table(
    [head, 'meaning'],
    Object.entries(texts).map(([name, text]) => [code(name), text]),
  )

const SAMPLE_DETAILS: Partial<Record<ProblemReason, string>> = {
  GossipPortBlocked: 'no answer',
  GossipMtuTooSmall: '1400',
  NodePacketLoss: 'w1',
  PathPacketLoss: 'w1 and w2',
  BGPSessionsLost: 'BGPPeer router: connection refused',
  ConntrackTableFull: '120000 of 131072',
  NodeAddressChanged: '10.0.0.1 to 10.0.0.9',
}

/** Returns the messages as users see them, with sample values. */
const problemRows = (): string[][] =>
  (Object.keys(RESOLVED_MESSAGES) as ProblemReason[]).map((reason) => [
    code(reason),
    formatProblems([{ reason, subject: 'w1', detail: SAMPLE_DETAILS[reason] ?? 'CAUSE' }], 7946),
  ])

const nodeFailureRows = (): string[][] =>
  (Object.keys(NODE_FAILURE_EVENTS) as NodeFailureAction[]).map((action) => {
    const sample = {
      action,
      node: 'w1',
      pods: 5,
      services: 2,
      ms: 60_000,
      ...(action === 'suppressed' && { reason: 'notConfirmed' }),
    }
    const { reason, message } = buildNodeFailureEvent(sample)
    return [code(reason), message]
  })

function stallRow(): string[] {
  const { reason, message } = buildStallEvent({ node: 'w1', silentMs: 2100 }, 'steady')
  return [code(reason), message]
}

export const eventPage = (): string =>
  page(
    'Events and reasons',
    'the texts in the sources',
    '## Events of Services, pools and peers',
    table(
      ['event', 'meaning and remedy'],
      Object.entries({ ...EVENTS, ...OPENELB_EVENTS }).map(([reason, text]) => [
        code(reason),
        text,
      ]),
    ),
    '## Problems of speakers',
    'On the pod of the speaker, in its log, in `kubectl bellwether status`, and in `bellwether_problems`. An event with the suffix `Resolved` reports the end.',
    table(['event', 'message, for example'], problemRows()),
    '## Node failures',
    'On the Node. All but `NodeStalled` need `--dead-nodes` (docs/node-failure.md). For a cordoned node, the first three have the type Normal.',
    table(['event', 'message, for example'], [...nodeFailureRows(), stallRow()]),
    '## Why a Service is not announced',
    'In `notAnnounced` events, `kubectl bellwether explain` and `bellwether_services_not_announced`. A reason can hold for one node or for all.',
    table(
      ['reason', 'meaning', 'remedy'],
      Object.entries(NOT_ANNOUNCED).map(([name, reason]) => [
        code(name),
        reason.text,
        'remedy' in reason ? reason.remedy : '',
      ]),
    ),
    '## Why an address moved',
    'In `nodeAssigned` events, the status of the ServiceL2Status and `bellwether_takeovers_total`.',
    textTable('cause', TAKEOVER_CAUSES),
    '## Why the endpoints of a dead node stay ready',
    'With `--dead-nodes` (docs/node-failure.md), in `EndpointsNotRemoved` events and `bellwether_node_failure_suppressed_total`.',
    textTable('reason', SUPPRESSION_TEXTS),
  )
