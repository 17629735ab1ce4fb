/**
 * Writes the messages of the speaker for one part of the data path, one at a time. Of those that wait, only the latest counts.
 * Writes it again if another program deletes the tables, as `nft flush ruleset` and the reload of many firewalls do.
 */
import type { Clock } from '../ports/clock.ts'
import type { Log } from '../ports/log.ts'

/** The speaker repeats its messages each minute. Without one, the rules must expire. */
const MAX_AGE_MS = 90_000

export interface PartWriterDeps<T> {
  readonly clock: Pick<Clock, 'now'>
  readonly log: Pick<Log, 'warn'>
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
  #lastWrite: Promise<unknown> = Promise.resolve()
  /** A write that has not begun yet. */
  #nextWrite: Promise<void> | undefined

  constructor(deps: PartWriterDeps<T>) {
    this.#deps = deps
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

  #schedule(): Promise<void> {
    this.#nextWrite ??= this.#lastWrite.then(() => this.#writeLatest())
    this.#lastWrite = this.#nextWrite.catch(() => undefined)
    return this.#nextWrite
  }

  async #writeLatest(): Promise<void> {
    const isLost = this.#isLost()
    this.#nextWrite = undefined
    this.#handles = undefined
    if (this.#latest) await this.#deps.write(this.#latest.message, isLost)
    this.#handles = this.#deps.readHandles()
  }
}
