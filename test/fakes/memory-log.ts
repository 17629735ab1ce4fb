/** Log for tests that stores its lines. */
import type { Log } from '../../src/ports/log.ts'
import { reading } from '../support/lab/timing/readings.ts'

let logs = 0

export class MemoryLog implements Log {
  /** Number in the name of its reading, because one condition can read several logs. */
  readonly #number = ++logs
  readonly lines: { level: string; event: string; fields: object }[]
  constructor(lines: MemoryLog['lines'] = []) {
    this.lines = lines
  }
  #add(level: string, event: string, fields: object): void {
    this.lines.push({ level, event, fields })
  }
  debug(event: string, fields: object = {}): void {
    this.#add('debug', event, fields)
  }
  info(event: string, fields: object = {}): void {
    this.#add('info', event, fields)
  }
  warn(event: string, fields: object = {}): void {
    this.#add('warn', event, fields)
  }
  error(event: string, fields: object = {}): void {
    this.#add('error', event, fields)
  }
  child(): Log {
    return this
  }
  events(): string[] {
    return reading(`log ${this.#number}`, this.lines).map(({ event }) => event)
  }
}
