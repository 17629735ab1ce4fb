/**
 * Shared informers: watches each kind once while the process runs, for subscribers that come and go. A new
 * subscriber first gets all objects of a list made after it subscribed, so it sees every earlier write even
 * if the watch had stopped without an error.
 */
import type { Clock } from '../../ports/clock.ts'
import type { Change, Cluster, Resource, Store, WatchOptions } from '../../ports/cluster.ts'
import { runInSlices } from '../process/slices.ts'
import type { Steps } from '../../core/steps.ts'

interface Informer {
  readonly store: Store
  readonly subscribers: Set<(change: Change) => void>
}

export class SharedInformers {
  readonly #cluster: Pick<Cluster, 'watch'>
  readonly #clock: Clock
  readonly #signal: AbortSignal
  readonly #informers = new Map<string, Informer>()

  /** `signal` ends all watches. */
  constructor(cluster: Pick<Cluster, 'watch'>, clock: Clock, signal: AbortSignal) {
    this.#clock = clock
    this.#cluster = cluster
    this.#signal = signal
  }

  hasSynced(resource: Resource, options: WatchOptions): boolean {
    return this.#informers.get(keyOf(resource, options))?.store.synced ?? false
  }

  /** Starts the watch of a kind, unless it runs already. */
  start(resource: Resource, options: WatchOptions): Informer {
    const key = keyOf(resource, options)
    const running = this.#informers.get(key)
    if (running) return running
    const subscribers: Informer['subscribers'] = new Set()
    const notifyAll = (change: Change) => subscribers.forEach((notify) => notify(change))
    const store = this.#cluster.watch(resource, options, notifyAll, this.#signal)
    this.#informers.set(key, { store, subscribers })
    return { store, subscribers }
  }

  /** Replaces Cluster.watch. */
  readonly watch: Cluster['watch'] = (resource, options, onChange, signal) => {
    if (options.store === undefined) {
      return subscribe(this.start(resource, options), this.#clock, onChange, signal)
    }
    // A store of metadata cannot be replayed to a later subscriber.
    const either = AbortSignal.any([signal, this.#signal])
    return this.#cluster.watch(resource, options, onChange, either)
  }
}

const keyOf = ({ group, version, plural }: Resource, options: WatchOptions): string =>
  JSON.stringify([group, version, plural, options])

/** Returns a view of the store that is synced once the subscriber has got all objects. */
function subscribe(
  { store, subscribers }: Informer,
  clock: Clock,
  onChange: (change: Change, store: Store) => void,
  signal: AbortSignal,
): Store {
  const { resource, objects } = store
  const view = {
    resource,
    objects,
    synced: false,
    get missing() {
      return store.missing
    },
    get isFailing() {
      return store.isFailing === true
    },
    relist: () => store.relist(),
  }
  const notify = (change: Change) => {
    // Another list can end during a pause of the replay.
    if (view.synced || change.kind !== 'synced') onChange(change, view)
  }
  function* replay(): Steps {
    if (signal.aborted) return
    subscribers.add(notify)
    signal.addEventListener('abort', () => subscribers.delete(notify), { once: true })
    for (const [key, object] of objects) {
      notify({ kind: 'upsert', key, object })
      yield
      if (signal.aborted) return
    }
    view.synced = true
    notify({ kind: 'synced' })
  }
  void store.relist().then(() => runInSlices(clock, replay()))
  return view
}
