/**
 * Store of one kind, fed by reflector.ts with lists and watch events; reports the differences. Pure and
 * synchronous.
 */
import { keyOf } from '../../ports/cluster.ts'
import type { Change, KubeObject, Resource, Store, WatchOptions } from '../../ports/cluster.ts'

/** One line of a watch response. */
export interface WatchEvent {
  readonly type: string
  readonly object: KubeObject
}

export class ReflectorStore implements Store {
  readonly resource: Resource
  readonly objects = new Map<string, KubeObject>()
  synced = false
  missing = false
  isFailing = false
  /** Version to resume the watch from; '': a list is needed first. */
  resourceVersion = ''
  /** Ends the current watch, or the delay after a failure; set by the reflector. */
  interrupt: () => void = () => undefined
  readonly #notify: (change: Change) => void
  readonly #toStored: (object: KubeObject) => KubeObject
  /** Callers of `relist` that wait for the next list, or for the running one. */
  #awaitingNextList: (() => void)[] = []
  #awaitingThisList: (() => void)[] = []

  constructor(
    resource: Resource,
    onChange: (change: Change, store: Store) => void,
    stored: WatchOptions['store'] = (object) => object,
  ) {
    this.resource = resource
    this.#toStored = stored
    this.#notify = (change) => onChange(change, this)
  }

  relist(): Promise<void> {
    return new Promise((resolve) => {
      this.#awaitingNextList.push(resolve)
      this.interrupt()
    })
  }

  get needsList(): boolean {
    // After a failed list its callers are still waiting.
    const awaiting = this.#awaitingNextList.length + this.#awaitingThisList.length
    return this.resourceVersion === '' || awaiting > 0
  }

  /** Must be called before the request of a list. */
  beginList(): void {
    this.#awaitingThisList.push(...this.#awaitingNextList.splice(0))
  }

  /**
   * Takes an object of a list, and returns what `replace` needs of it. Only the first list is reported at once: receivers
   * wait for its end. A later one must not show them half of its differences.
   */
  add(object: KubeObject): KubeObject {
    const key = keyOf(object)
    const { uid, resourceVersion } = object.metadata
    const known = this.objects.get(key)
    const isReplaced = known && known.metadata.uid !== uid
    if (this.synced) {
      if (!known || isReplaced || known.metadata.resourceVersion !== resourceVersion) return object
    } else if (isReplaced) this.#delete(key, known)
    this.#upsert(key, object)
    return identityOf(object)
  }

  /** Replaces the content by a complete list and reports the differences. */
  replace(items: readonly KubeObject[], resourceVersion: string): void {
    const listed = new Map(items.map((item) => [keyOf(item), item]))
    for (const [key, object] of [...this.objects]) {
      const successor = listed.get(key)
      // Deleted, or replaced by another object with the same name.
      if (!successor || successor.metadata.uid !== object.metadata.uid) this.#delete(key, object)
    }
    for (const [key, object] of listed) this.#upsert(key, object)
    this.resourceVersion = resourceVersion
    this.synced = true
    this.missing = false
    this.#notify({ kind: 'synced' })
    for (const resolve of this.#awaitingThisList.splice(0)) resolve()
  }

  apply({ type, object }: WatchEvent): void {
    if (type === 'ADDED' || type === 'MODIFIED') this.#upsert(keyOf(object), object)
    else if (type === 'DELETED') this.#delete(keyOf(object), object)
    else if (type !== 'BOOKMARK') return
    this.resourceVersion = object.metadata.resourceVersion ?? this.resourceVersion
  }

  /**
   * Handles the HTTP status that refused or ended a watch. After 410 (version too old) and 404 (kind not
   * served) a list is needed.
   */
  watchFailed(status: number): void {
    if (status === 404) this.missing = true
    if (status === 410 || status === 404) this.resourceVersion = ''
  }

  #upsert(key: string, object: KubeObject): void {
    const known = this.objects.get(key)
    if (known && known.metadata.resourceVersion === object.metadata.resourceVersion) return
    this.objects.set(key, this.#toStored(object))
    this.#notify({ kind: 'upsert', key, object })
  }

  #delete(key: string, object: KubeObject): void {
    if (this.objects.delete(key)) this.#notify({ kind: 'delete', key, object })
  }
}

/** Leaves out labels, annotations and managed fields: users can make them large. */
export const identityOf = ({ metadata }: KubeObject): KubeObject => ({
  metadata: {
    name: metadata.name,
    ...(metadata.namespace !== undefined && { namespace: metadata.namespace }),
    ...(metadata.uid !== undefined && { uid: metadata.uid }),
    ...(metadata.resourceVersion !== undefined && { resourceVersion: metadata.resourceVersion }),
  },
})
