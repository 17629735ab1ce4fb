/** Watches several kinds and reconciles once per burst of changes, after all kinds have been listed. */
import type { ClusterDeps } from '../../ports/cluster-deps.ts'
import type { Change, KubeObject, Resource, Store, WatchOptions } from '../../ports/cluster.ts'
import { oncePerTurn } from '../process/once-per-turn.ts'
import { specChanges } from './spec-changes.ts'

export class InformerGroup {
  readonly #deps: Pick<ClusterDeps, 'cluster' | 'signal'>
  /** Coalesces all changes of one turn of the event loop. */
  readonly #schedule: () => void
  readonly #stores: Store[] = []

  constructor(deps: Pick<ClusterDeps, 'cluster' | 'signal'>, reconcile: () => void) {
    this.#deps = deps
    this.#schedule = oncePerTurn(() => {
      if (this.synced && !deps.signal.aborted) reconcile()
    })
  }

  /** True after the first complete list of every kind. */
  get synced(): boolean {
    return this.#stores.every(({ synced }) => synced)
  }

  /** True while the objects of a kind may be old. */
  get isFailing(): boolean {
    return this.#stores.some(({ isFailing }) => isFailing)
  }

  /** Resolves when every kind has been listed again. */
  async relist(): Promise<void> {
    await Promise.all(this.#stores.map((store) => store.relist()))
  }

  /**
   * `handle` gets each change at once, before the reconciliation; if it returns 'unchanged', there is none.
   * The first reconciliation does not wait for optional kinds.
   */
  watch(resource: Resource, options: WatchOptions, handle: (change: Change) => unknown): Store {
    const onChange = (change: Change) => {
      if (handle(change) !== 'unchanged') this.#schedule()
    }
    const { cluster, signal } = this.#deps
    const store = cluster.watch(resource, options, onChange, signal)
    if (options.optional !== true) this.#stores.push(store)
    return store
  }

  /** Like `watch`, but ignores a change if only the status of the object differs. So their statuses can be old. */
  watchSpecs(
    resource: Resource,
    options: WatchOptions,
    handle: (change: Change) => unknown = () => undefined,
  ): Pick<Store, 'resource' | 'objects'> {
    const objects = new Map<string, KubeObject>()
    const isRelevant = specChanges(objects)
    this.watch(resource, options, (change) => (isRelevant(change) ? handle(change) : 'unchanged'))
    return { resource, objects }
  }
}
