/**
 * Services that must be evaluated again although they have not changed, as after an edit of the configuration. One tenant can have thousands. They are
 * evaluated in batches, so that the changes of others come in between, and namespaces take turns.
 */
import { FairSet } from '../core/fair-set.ts'
import { namespaceOf } from '../core/ipam/sharing.ts'

/** Another change waits for one batch, and for the threads that apply it. */
export const BATCH_SIZE = 50

export class Backlog {
  readonly #keys = new FairSet(namespaceOf)

  get isEmpty(): boolean {
    return this.#keys.isEmpty
  }

  has(key: string): boolean {
    return this.#keys.has(key)
  }

  /** Sorts the keys, so that all speakers come to a Service at about the same time. */
  add(keys: readonly string[]): void {
    for (const key of keys.toSorted()) this.#keys.add(key)
  }

  takeBatch(): string[] {
    const batch: string[] = []
    for (let key; batch.length < BATCH_SIZE && (key = this.#keys.take());) batch.push(key)
    return batch
  }

  /** Removes these Services, and returns those that were in the backlog. */
  take(keys: readonly string[]): string[] {
    const taken = keys.filter((key) => this.has(key))
    for (const key of taken) this.#keys.delete(key)
    return taken
  }
}
