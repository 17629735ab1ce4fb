/**
 * Writes the messages of the speaker for one part of the data path, one at a time. Of those that wait, only the latest counts.
 * Writes it again if another program deletes the tables, as `nft flush ruleset` and the reload of many firewalls do.
 */
import type { Clock } from '../ports/clock.ts'
import type { Log } from '../ports/log.ts'
import { coalesce } from './coalesce.ts'

/** The speaker repeats its messages each minute. Without one, the rules must expire. */
const MAX_AGE_MS = 90_000
/** The largest table takes 1.5 s on an idle node. */
const SLOW_MS = 5000

export interface PartWriterDeps<T> {
  readonly clock: Pick<Clock, 'now' | 'after'>
  readonly log: Pick<Log, 'warn' | 'info'>
  /** For the log. */
  readonly part: string
  /** Returns another text when a table is gone, or was created again. */
  readonly readHandles: () => string
  /** `isLost`: the kernel does not have the result of the previous write. */
  readonly write: (message: T, isLost: boolean) => Promise<void>
}

export class PartWriter<T> {
  readonly #deps: PartWriterDeps<T>
  #latest: { readonly message: T; readonly at: number } | undefined
  /** After the last write; undefined: it runs, or has failed. */
  #handles: string | undefined
  readonly #schedule = coalesce(() => this.#writeLatest())

  constructor(deps: PartWriterDeps<T>) {
    this.#deps = deps
  }

  /** The last message, whether the kernel has it or not. */
  get latest(): T | undefined {
    return this.#latest?.message
  }

  /** Resolves when the kernel has this message, or a later one. */
  set(message: T): Promise<void> {
    this.#latest = { message, at: this.#deps.clock.now() }
    return this.#schedule()
  }

  /** Writes the latest message again if the tables are lost. Never rejects. */
  async restore(): Promise<void> {
    const { clock, log, part } = this.#deps
    if (clock.now() - (this.#latest?.at ?? -Infinity) > MAX_AGE_MS || !this.#isLost()) return
    try {
      await this.#schedule()
      log.warn('rules-restored', { part })
    } catch (error) {
      log.warn('rules-restore-failed', { part, error })
    }
  }

  #isLost(): boolean {
    return this.#handles !== undefined && this.#handles !== this.#deps.readHandles()
  }

  async #writeLatest(): Promise<void> {
    const { clock, log, part, write, readHandles } = this.#deps
    const isLost = this.#isLost()
    this.#handles = undefined
    const startedAt = clock.now()
    const timer = clock.after(SLOW_MS, () => log.warn('rules-write-slow', { part }))
    try {
      if (this.#latest) await write(this.#latest.message, isLost)
      this.#handles = readHandles()
    } finally {
      timer.cancel()
      const durationMs = Math.round(clock.now() - startedAt)
      if (durationMs >= SLOW_MS) log.info('rules-write-ended', { part, durationMs })
    }
  }
}
