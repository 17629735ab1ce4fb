/**
 * The API server as one program sees it. Requests, answers and each watch have their own delays, so a watch event can overtake
 * the answer to the write that caused it. The stores are those of the product. No program gets an object of the server, only copies.
 */
import { ReflectorStore } from '../../../../src/adapters/kubernetes/reflector-store.ts'
import type { Random } from '../../../../src/core/random.ts'
import type { Clock } from '../../../../src/ports/clock.ts'
import { ApiError, interceptRequests } from '../../../../src/ports/cluster.ts'
import type {
  Cluster,
  KubeObject,
  RequestClient,
  SendRequest,
} from '../../../../src/ports/cluster.ts'
import type { FakeCluster } from '../../../fakes/cluster.ts'
import { copyAsJson } from '../../../fakes/copy.ts'
import type { Process } from './process.ts'
import { openStream } from './stream.ts'

const DEFAULT_TIMEOUT_MS = 10_000

export interface ApiQuality {
  /** Of each way. */
  readonly maxDelayMs: number
  /** Share of requests that have their effect, but get no answer. */
  readonly loss: number
  /** Share of requests that get the answer 429 or 500. */
  readonly refusals?: number
}

export const HEALTHY_API: ApiQuality = { maxDelayMs: 10, loss: 0 }

export interface ApiClientDeps {
  readonly cluster: FakeCluster
  readonly clock: Clock
  readonly process: Process
  readonly random: Random
  readonly getQuality: () => ApiQuality
  readonly node: { readonly isConnected: boolean }
  /** Connections get a reset, so watches fail at once. Otherwise, they notice a lost API server only after SILENCE_MS. */
  readonly isRefused: () => boolean
  /** Interval in which TCP repeats the lost data of a watch. Undefined: the usual one. */
  readonly retransmitMs: number | undefined
  /** Takes a text such as `patch services`. */
  readonly onRequest: (request: string) => void
  /** Has a function for each open watch, which makes it list again. */
  readonly watches: Set<() => void>
}

export interface ApiClient {
  readonly cluster: Cluster
  readonly clientWithTimeout: (ms: number) => RequestClient
}

export function connectToApi(deps: ApiClientDeps): ApiClient {
  const clientWithTimeout = (ms: number) =>
    interceptRequests((send, verb, { plural }) => {
      deps.onRequest(`${verb} ${plural}`)
      return request(deps, send, ms)
    })
  const watch: Cluster['watch'] = (...args) => startWatch(deps, ...args)
  return { cluster: { ...clientWithTimeout(DEFAULT_TIMEOUT_MS), watch }, clientWithTimeout }
}

const drawDelay = ({ random, getQuality }: ApiClientDeps): number =>
  1 + random() * getQuality().maxDelayMs

function request<T>(deps: ApiClientDeps, send: SendRequest<T>, timeoutMs: number): Promise<T> {
  const { cluster, clock, process, random, getQuality, node } = deps
  return new Promise((resolve, reject) => {
    if (process.isKilled) return
    const timer = process.after(timeoutMs, () => reject(new ApiError(0, '', 'response timeout')))
    const answer = (settle: () => void) => {
      if (!node.isConnected || random() < getQuality().loss) return
      process.deliver(drawDelay(deps), () => {
        timer.cancel()
        settle()
      })
    }
    if (!node.isConnected) return
    clock.after(drawDelay(deps), () => {
      const { refusals } = getQuality()
      if (refusals && random() < refusals) {
        const error =
          random() < 0.5
            ? new ApiError(429, 'TooManyRequests', 'too many requests', { retryAfterMs: 1000 })
            : new ApiError(500, 'InternalError', 'etcdserver: leader changed')
        return answer(() => reject(error))
      }
      send(cluster).then(
        (result) => answer(() => resolve(copyAsJson(result))),
        (error: Error) => answer(() => reject(error)),
      )
    })
  })
}

/** As in reflector.ts, a watch has recovered only when it has lasted so long. */
const RECOVERY_MS = 5000
/** A connection without answers to its pings is closed after at most this time (adapters/kubernetes/credentials.ts). */
const SILENCE_MS = 45_000

function startWatch(
  deps: ApiClientDeps,
  ...[resource, { store: toStored, ...scope }, onChange, signal]: Parameters<Cluster['watch']>
): ReflectorStore {
  const store = new ReflectorStore(resource, onChange, toStored)
  let failedAt = -Infinity
  let silentSince: number | undefined
  const isFailing = () => {
    const now = deps.clock.now()
    silentSince = deps.node.isConnected ? undefined : (silentSince ?? now)
    if (deps.isRefused() || now - (silentSince ?? now) >= SILENCE_MS) failedAt = now
    return now - failedAt < RECOVERY_MS
  }
  Object.defineProperty(store, 'isFailing', { get: isFailing })
  let connection = new AbortController()
  const list = () => {
    connection.abort()
    connection = new AbortController()
    const ended = AbortSignal.any([connection.signal, signal, deps.process.ended])
    if (ended.aborted) return void deps.watches.delete(list)
    const stream = openStream(deps.clock, () => drawDelay(deps), deps.node, deps.retransmitMs)
    const send = (receive: () => void) =>
      stream(() => deps.process.run(() => ended.aborted || receive()))
    store.beginList()
    const items: KubeObject[] = []
    deps.cluster.watch(
      resource,
      scope,
      (change, { synced }) => {
        if (change.kind === 'synced') return send(() => store.replace(items, 'listed'))
        const object = copyAsJson(change.object)
        if (!synced) return void items.push(object)
        const type = change.kind === 'delete' ? 'DELETED' : 'MODIFIED'
        send(() => store.apply({ type, object }))
      },
      ended,
    )
  }
  store.interrupt = list
  deps.watches.add(list)
  list()
  return store
}
