/**
 * Reflector (client-go): lists and watches one kind into a ReflectorStore, and retries until its signal
 * aborts.
 */
import { doubleDelay } from '../../core/backoff.ts'
import type { Clock } from '../../ports/clock.ts'
import { ApiError, retryDelayMs } from '../../ports/cluster.ts'
import type { KubeObject, ListOptions, WatchOptions } from '../../ports/cluster.ts'
import { delay } from '../process/delay.ts'
import { SLICE_MS } from '../process/slices.ts'
import type { ApiFailureLog } from './api-failure-log.ts'
import { dropForeignAnnotations } from './foreign-annotations.ts'
import { isGoaway } from './goaway.ts'
import type { ApiRequest, KubeHttp } from './http.ts'
import { readList } from './list-reader.ts'
import type { ListMetadata, OnItem } from './list-reader.ts'
import { collectionPath } from './paths.ts'
import type { ReflectorStore, WatchEvent } from './reflector-store.ts'
import { dropUnusedFields } from './unused-fields.ts'

/**
 * Objects in each response of a list, after lists without an answer: users can create objects of 1.5 MB. The first
 * attempt has no limit, as in client-go: up to Kubernetes 1.33, the API server reads pages from etcd, but complete lists
 * from its cache.
 */
const PAGE_SIZES = [undefined, 500, 50] as const
/** The server ends a watch after 5 to 10 minutes. Random, so that it does not end those of all speakers at once. */
const MIN_WATCH_SECONDS = 300
/** A watch without a failure for this time is a success. A server in trouble accepts it, and ends it at once. */
const STABLE_MS = 5000
/** Time until the next request for an optional kind that the API server does not serve. */
const UNSERVED_MS = 300_000

const MIN_BACKOFF_MS = 250
const MAX_BACKOFF_MS = 5000
/** Same as in client-go: thousands of speakers must not keep the storage of the API server overloaded. */
const MAX_OVERLOAD_BACKOFF_MS = 30_000

export interface ReflectorDeps {
  readonly http: Pick<KubeHttp, 'fetch' | 'stream'>
  readonly clock: Clock
  readonly failureLog: ApiFailureLog
}

export class Reflector {
  readonly #deps: ReflectorDeps
  readonly #options: ListOptions
  readonly #optional: boolean
  readonly #signal: AbortSignal
  readonly #store: ReflectorStore
  readonly #plural: string
  /** Lists without an answer since the last complete one. */
  #lostLists = 0
  /** The last watch did not last until its end. */
  #interrupted = false

  constructor(
    deps: ReflectorDeps,
    store: ReflectorStore,
    { optional = false, ...options }: Omit<WatchOptions, 'store'>,
    signal: AbortSignal,
  ) {
    this.#deps = deps
    this.#store = store
    this.#plural = store.resource.plural
    this.#options = options
    this.#optional = optional
    this.#signal = signal
  }

  /** Resolves when the signal aborts. */
  async run(): Promise<void> {
    const { clock, failureLog } = this.#deps
    let failures = 0
    const recovered = () => {
      failures = 0
      this.#store.isFailing = false
      failureLog.recovered(this.#plural)
    }
    while (!this.#signal.aborted) {
      const relist = new AbortController()
      this.#store.interrupt = () => relist.abort()
      const signal = AbortSignal.any([this.#signal, relist.signal])
      try {
        if (this.#interrupted && !this.#store.needsList) await this.#checkVersion()
        if (this.#store.needsList) await this.#list()
        await this.#watch(signal, recovered)
      } catch (error) {
        if (this.#signal.aborted) return
        failures++
        this.#store.isFailing = true
        const status = error instanceof ApiError ? error.status : 0
        if (error instanceof ApiError) this.#store.watchFailed(status)
        const isUnserved = this.#optional && status === 404
        if (!isUnserved) failureLog.failed(this.#plural, error)
        const ms = isUnserved ? UNSERVED_MS : backoffMs(failures, Math.random(), status)
        await delay(clock, retryDelayMs(error, ms), signal)
      }
    }
  }

  /**
   * Lists again if etcd was restored from a backup. Its version is lower then, and a watch from ours would report no change
   * until it is reached again.
   */
  async #checkVersion(): Promise<void> {
    // Without the label selector: to find a matching object, the API server may read all others from etcd.
    const metadata = await this.#fetch({ limit: 1, labelSelector: undefined }, () => undefined)
    if (Number(metadata.resourceVersion) < Number(this.#store.resourceVersion)) {
      this.#store.resourceVersion = ''
    }
  }

  async #list(): Promise<void> {
    const { clock } = this.#deps
    const items: KubeObject[] = []
    let pausesAt = clock.now() + SLICE_MS
    const onItem = async (object: KubeObject) => {
      this.#signal.throwIfAborted()
      items.push(this.#store.add(this.#reduce(object)))
      if (clock.now() < pausesAt) return
      await delay(clock, 0)
      pausesAt = clock.now() + SLICE_MS
    }
    let page: ListMetadata | undefined
    this.#store.beginList()
    do page = await this.#fetchPage(page?.continue, onItem)
    while (page.continue)
    this.#lostLists = 0
    this.#signal.throwIfAborted()
    this.#store.replace(items, page.resourceVersion)
  }

  async #fetchPage(next: string | undefined, onItem: OnItem): Promise<ListMetadata> {
    const limit = PAGE_SIZES[Math.min(this.#lostLists, PAGE_SIZES.length - 1)]
    try {
      return await this.#fetch({ limit, continue: next }, onItem)
    } catch (error) {
      // An overloaded API server (429), or one that has just started, must not get ten times as many requests.
      const isRefused = error instanceof ApiError && error.status >= 400 && error.status < 500
      if (!isRefused && !isUnconnected(error)) this.#lostLists++
      throw error
    }
  }

  /** Resolves when the server ends the watch or `signal` aborts; rejects on a failure. */
  async #watch(signal: AbortSignal, recovered: () => void): Promise<void> {
    if (signal.aborted) return
    const { clock, http } = this.#deps
    const timeoutSeconds = Math.round(MIN_WATCH_SECONDS * (1 + Math.random()))
    const { resourceVersion } = this.#store
    const query = { watch: true, allowWatchBookmarks: true, timeoutSeconds, resourceVersion }
    const startedAt = clock.now()
    let stable: { cancel(): void } | undefined
    let hadEvents = false
    this.#interrupted = true
    try {
      const lines = await http.stream({ ...this.#request(query, signal), signal })
      stable = clock.after(STABLE_MS, recovered)
      for await (const line of lines) {
        if (signal.aborted) return
        hadEvents = true
        this.#apply(JSON.parse(line) as WatchEvent)
      }
    } catch (error) {
      if (isGoaway(error)) {
        // The server is healthy, and only asks for another connection.
        this.#interrupted = false
        return
      }
      if (!signal.aborted) throw error
    } finally {
      stable?.cancel()
    }
    const seconds = (clock.now() - startedAt) / 1000
    this.#interrupted = seconds < timeoutSeconds - 1
    if (!hadEvents && !signal.aborted && seconds < 1) {
      throw new ApiError(0, '', 'the watch ended at once')
    }
  }

  #apply({ type, object }: WatchEvent): void {
    if (type !== 'ERROR') return this.#store.apply({ type, object: this.#reduce(object) })
    const status = object as Partial<Status>
    const { code = 0, message = 'the watch ended with an error', details } = status
    const retryAfterMs = (details?.retryAfterSeconds ?? 0) * 1000
    throw new ApiError(code, '', message, { retryAfterMs })
  }

  #reduce(object: KubeObject): KubeObject {
    return dropForeignAnnotations(this.#store.resource, dropUnusedFields(object))
  }

  async #fetch(query: NonNullable<ApiRequest['query']>, onItem: OnItem): Promise<ListMetadata> {
    const read = (body: AsyncIterable<Uint8Array>) => readList(body, onItem)
    // Given up while it arrives, a large list would have to be sent again by a server that is already slow.
    const request = { ...this.#request(query, this.#signal), extendTimeout: true, read }
    return (await this.#deps.http.fetch(request)) as ListMetadata
  }

  #request(query: NonNullable<ApiRequest['query']>, signal: AbortSignal): ApiRequest {
    const { namespace, ...selectors } = this.#options
    const path = collectionPath(this.#store.resource, namespace)
    return { method: 'GET', path, query: { ...selectors, ...query }, signal }
  }
}

/**
 * Returns the delay before retry `attempt` (from 1): exponential back-off with a maximum, of which `random`
 * (0 to 1) selects between 50% and 100%. `status`: of the failure; 0 without an answer.
 */
export function backoffMs(attempt: number, random: number, status = 0): number {
  const isOverloaded = status === 410 || status === 429 || status >= 500
  const maxMs = isOverloaded ? MAX_OVERLOAD_BACKOFF_MS : MAX_BACKOFF_MS
  return doubleDelay(MIN_BACKOFF_MS, { times: attempt - 1, maxMs }) * (0.5 + random / 2)
}

/** Returns whether the request did not reach the server at all. */
function isUnconnected(error: unknown): boolean {
  const { code = '' } = ((error as Error).cause ?? {}) as { readonly code?: string }
  return /^(ECONNREFUSED|EHOSTUNREACH|ENETUNREACH|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT)$/.test(
    code,
  )
}

/** Object of an ERROR event. */
interface Status {
  readonly code: number
  readonly message: string
  readonly details?: { readonly retryAfterSeconds?: number }
}
