/** docs/reference/logs.md: the events of LOG_EVENTS. */
import { compareText } from '../../src/core/compare.ts'
import { LOG_EVENTS } from '../../src/ports/log-events.ts'
import { page, table } from './markdown.ts'

type Program = keyof typeof LOG_EVENTS

interface LogEvent {
  readonly event: string
  /** Several if the level depends on the case; in alphabetical order. */
  readonly levels: readonly string[]
  readonly meaning: string
}

/** Returns the events of the programs, by default of all, in alphabetical order. */
export function listLogEvents(
  programs: readonly Program[] = Object.keys(LOG_EVENTS) as Program[],
): readonly LogEvent[] {
  const events = new Map<string, LogEvent>()
  for (const program of programs) {
    const eventsByLevel: Readonly<Record<string, Readonly<Record<string, string>>>> =
      LOG_EVENTS[program]
    for (const [level, texts] of Object.entries(eventsByLevel)) {
      for (const [event, meaning] of Object.entries(texts)) {
        const levels = [...(events.get(event)?.levels ?? []), level].sort()
        events.set(event, { event, levels, meaning })
      }
    }
  }
  return [...events.values()].sort((a, b) => compareText(a.event, b.event))
}

/** The end of a failure shares the row of that failure. */
function eventTable(program: Program): string {
  const groups = Map.groupBy(listLogEvents([program]), ({ event }) =>
    event.replace(/-recovered$/, '-failed'),
  )
  return table(
    ['event', 'level', 'meaning and remedy'],
    [...groups.values()].map((events) => [
      events.map(({ event }) => `\`${event}\``).join(', '),
      events[0]?.levels.join(', ') ?? '',
      events[0]?.meaning ?? '',
    ]),
  )
}

export const logPage = (): string =>
  page(
    'Log events',
    'src/ports/log-events.ts',
    'Each line of the log is a JSON object. `event` is one of these names, `level` is `debug`, `info`, `warn` or `error`; `--log-level` sets the minimum.',
    'A failure that persists is logged again after 1, 2, 4, … minutes, at least every hour. The event with `-recovered` reports its end, at the level `info`.',
    '## All programs',
    eventTable('common'),
    '## Controller',
    eventTable('controller'),
    '## Controller with --openelb',
    eventTable('openelb'),
    '## Speaker',
    'A speaker also logs its [events](events.md) under their reasons.',
    eventTable('speaker'),
    '## Connection filter',
    eventTable('connectionFilter'),
  )
