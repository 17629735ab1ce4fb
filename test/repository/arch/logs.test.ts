/** Checks that LOG_EVENTS has exactly the events that the programs log, with their levels. */
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { listLogEvents } from '../../../tools/reference/logs.ts'

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))

/** Level by event: `info`, or `debug, info` if it depends. */
type Levels = Map<string, string>

const LEVELS = ['debug', 'info', 'warn', 'error']

/** Logging call up to its fields. The event names are its string literals. */
const CALL =
  /(?:\blog\.(debug|info|warn|error)|\blog\[([^\]]*)\]|\.#?(log)|new (FailureLog))\(([^{;]*?)(?:\{|\)\s|\)$|;)/gm

function eventsIn(text: string): [event: string, level: string][] {
  const code = text.replace(/\/\*[^]*?\*\//g, '')
  return [...code.matchAll(CALL)].flatMap(
    ([, level, computedLevel, outbox, failureLog, argument = '']) => {
      const literals = literalsIn(argument)
      const events = literals.filter((word) => !LEVELS.includes(word))
      if (failureLog && events[0] !== undefined) {
        const [failure, recovery = failure.replace('-failed', '-recovered')] = events
        return [
          [failure, 'warn'],
          [recovery, 'info'],
        ]
      }
      const levels = outbox
        ? literals.filter((word) => LEVELS.includes(word))
        : literalsIn(computedLevel ?? '')
      return events.map((event): [string, string] => [event, level ?? levels.sort().join(', ')])
    },
  )
}

const literalsIn = (text: string): string[] =>
  [...text.matchAll(/'([a-z][a-z0-9]*(?:-[a-z0-9]+)*)'/g)].map(([, word = '']) => word)

function loggedEvents(): Levels {
  const files = globSync('src/**/*.ts', { cwd: ROOT }).filter((file) => !file.endsWith('.test.ts'))
  const levels = new Map<string, Set<string>>()
  for (const file of files) {
    for (const [event, level] of eventsIn(readFileSync(join(ROOT, file), 'utf8'))) {
      levels.set(event, (levels.get(event) ?? new Set()).add(level))
    }
  }
  return new Map([...levels].map(([event, set]) => [event, [...set].sort().join(', ')]))
}

const documentedEvents = (): Levels =>
  new Map(listLogEvents().map(({ event, levels }) => [event, levels.join(', ')]))

const lines = (levels: Levels): string[] =>
  [...levels].map(([event, level]) => `${event}: ${level}`).sort()

test('arch/logs: src/ports/log-events.ts lists every event with its level', () => {
  const logged = loggedEvents()
  assert.ok(logged.size > 50, `only ${logged.size} events found: check the pattern`)
  assert.deepEqual(lines(documentedEvents()), lines(logged))
})

for (const [line, expected] of [
  ["this.#log.warn('a-b', { x })", [['a-b', 'warn']]],
  [
    "log.info(created ? 'one' : 'other', { x })",
    [
      ['one', 'info'],
      ['other', 'info'],
    ],
  ],
  [
    "log[ok ? 'info' : 'debug'](ok ? 'one' : 'other', { x })",
    [
      ['one', 'debug, info'],
      ['other', 'debug, info'],
    ],
  ],
  ["outbox.log('warn', 'name', { x })", [['name', 'warn']]],
  [
    "new FailureLog(clock, log, 'write-failed')\n",
    [
      ['write-failed', 'warn'],
      ['write-recovered', 'info'],
    ],
  ],
  [
    "new FailureLog(clock, log, 'away', 'back')\n",
    [
      ['away', 'warn'],
      ['back', 'info'],
    ],
  ],
  ["log.info('stopping')\n", [['stopping', 'info']]],
] as const) {
  test(`arch/logs: finds the events in ${line.trim()}`, () => {
    assert.deepEqual(eventsIn(line), expected)
  })
}
