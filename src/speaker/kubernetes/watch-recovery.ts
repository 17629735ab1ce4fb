/**
 * After a long loss of the API server, the watches return one by one, and repeat what has happened. Old and new objects together
 * can make this node the only candidate of another node's address. So an outdated speaker (core/diagnosis/api-access.ts) keeps
 * its last candidates until all watches work.
 *
 *   state    | next     | when
 *   ---------|----------|-----------------------------------------------------------------------------------
 *   current  | outdated | the speaker is outdated
 *   outdated | behind   | an object changes while a watch fails
 *   behind   | current  | a reconciliation has ended, which waits for all watches, or for MAX_WAIT_MS
 *   outdated | current  | the speaker is no longer outdated
 */
import type { Clock } from '../../ports/clock.ts'

/** A watch waits up to 30 s for its retry, and must then last 5 s. One that goes on failing must not hold back the others. */
const MAX_WAIT_MS = 40_000

export class WatchRecovery {
  readonly #clock: Pick<Clock, 'now'>
  readonly #isFailing: () => boolean
  #state: 'current' | 'outdated' | 'behind' = 'current'
  #waitsUntil = 0

  constructor(clock: Pick<Clock, 'now'>, isFailing: () => boolean) {
    this.#clock = clock
    this.#isFailing = isFailing
  }

  get isBehind(): boolean {
    return this.#state === 'behind'
  }

  get mustWait(): boolean {
    return this.isBehind && this.#isFailing() && this.#clock.now() < this.#waitsUntil
  }

  setOutdated(isOutdated: boolean): void {
    if (!this.isBehind) this.#state = isOutdated ? 'outdated' : 'current'
  }

  onChange(): void {
    if (this.#state !== 'outdated' || !this.#isFailing()) return
    this.#state = 'behind'
    this.#waitsUntil = this.#clock.now() + MAX_WAIT_MS
  }

  onReconciled(): void {
    if (this.isBehind && !this.mustWait) this.#state = 'current'
  }
}
