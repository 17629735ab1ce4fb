/**
 * Readings: the state that a condition has looked at. A wait that fails prints them, because "false"
 * does not explain a rare failure. The output of commands is recorded by itself.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { ChildProcess } from 'node:child_process'
import { subscribe } from 'node:diagnostics_channel'
import { inspect } from 'node:util'

/** Characters of one reading that are printed: its beginning and its end. */
const MAX_LENGTH = 6000

/** The last value of each source. */
export type Readings = Map<string, unknown>

const recording = new AsyncLocalStorage<Readings>()

/** Runs `work`, and adds what it reads to `readings`. */
export const recordReadings = <T>(readings: Readings, work: () => T): T =>
  recording.run(readings, work)

/** Returns `value`, and records it. For state that no command prints, such as a log in memory. */
export function reading<T>(source: string, value: T): T {
  recording.getStore()?.set(source, value)
  return value
}

subscribe('child_process', (message) => {
  const readings = recording.getStore()
  if (readings === undefined) return
  const { process: child } = message as { process: ChildProcess }
  child.once('spawn', () => {
    const command = `$ ${child.spawnargs.join(' ')}`
    let output = ''
    const add = (chunk: unknown) => readings.set(command, (output += String(chunk)))
    add('')
    for (const pipe of [child.stdout, child.stderr]) pipe?.on('data', add)
    child.once('close', (code, signal) => code === 0 || add(`(ended with ${signal ?? code})`))
  })
})

function shorten(text: string): string {
  if (text.length <= MAX_LENGTH) return text
  const [start, end] = [text.slice(0, MAX_LENGTH / 2), text.slice(-MAX_LENGTH / 2)]
  return `${start}\n… ${text.length - MAX_LENGTH} more characters …\n${end}`
}

function format(value: unknown): string {
  if (typeof value === 'string') return value.trimEnd() || '(nothing)'
  return inspect(value, { depth: 8, breakLength: 160, maxArrayLength: null })
}

/** Returns a paragraph for each reading. Each starts on a new line. */
export const formatReadings = (readings: Readings): string =>
  [...readings]
    .map(([source, value]) => `\n${source}\n${shorten(format(value)).replace(/^/gm, '  ')}`)
    .join('')
