/**
 * Publishes the metadata of this node once more after each change. Gossip sends a change only for a moment, so a short link failure
 * can lose all copies. The members would then elect different owners until their next push/pull.
 */
import { sameBytes } from '../../core/wire/bytes.ts'
import type { Clock } from '../../ports/clock.ts'
import { DeadlineTimer } from '../../ports/deadline-timer.ts'

/** The failure detector notices a link failure of this length, and the members exchange their states after it. */
const REPEAT_MS = 1000
/** A timer that is this late shows a process pause, in which the others may have declared this node dead. */
const PAUSE_MS = 500

export class MetadataRepeater {
  readonly #clock: Clock
  readonly #timer: DeadlineTimer
  #metadata: Uint8Array | undefined
  #dueAt = 0

  /** `publish` raises the incarnation. Directly after a pause, that would bring this node back without its hold-down. */
  constructor(clock: Clock, publish: () => void) {
    this.#clock = clock
    this.#timer = new DeadlineTimer(clock, () =>
      clock.now() - this.#dueAt < PAUSE_MS ? publish() : this.#schedule(),
    )
  }

  /** Takes the metadata that this node has published last. */
  update(metadata: Uint8Array): void {
    if (this.#metadata && !sameBytes(metadata, this.#metadata)) this.#schedule()
    this.#metadata = metadata
  }

  cancel(): void {
    this.#timer.cancel()
  }

  #schedule(): void {
    this.#dueAt = this.#clock.now() + REPEAT_MS
    this.#timer.set(this.#dueAt)
  }
}
