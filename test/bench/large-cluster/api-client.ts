/** The API server as one thread sees it: the reflectors of the product, and JSON in both directions. Leaves out HTTP and TLS. */
import { json } from 'node:stream/consumers'
import { ApiFailureLog } from '../../../src/adapters/kubernetes/api-failure-log.ts'
import { ReflectorStore } from '../../../src/adapters/kubernetes/reflector-store.ts'
import { Reflector } from '../../../src/adapters/kubernetes/reflector.ts'
import type { ReflectorDeps } from '../../../src/adapters/kubernetes/reflector.ts'
import { interceptRequests } from '../../../src/ports/cluster.ts'
import type { Cluster, KubeObject, ListOptions, Resource } from '../../../src/ports/cluster.ts'
import { logTo } from '../../../src/ports/log.ts'
import type { FakeCluster } from '../../fakes/cluster.ts'
import type { MeteredLoop, Thread } from './metered-loop.ts'

/** Of each way. */
const DELAY_MS = 2
/** Node.js reads so much from a socket at once. */
const CHUNK_BYTES = 65_536

/** Formats each line as the programs do, and prints errors. */
export const log = logTo((level, event, fields) => {
  if (level === 'debug') return
  const line = JSON.stringify({ level, event, ...fields })
  // Expected for a moment when the prefix changes.
  if (level === 'error' && event !== 'config-rejected') console.error(line.slice(0, 500))
})

export class ApiClient {
  readonly cluster: Cluster
  readonly #server: FakeCluster
  readonly #loop: MeteredLoop
  readonly #thread: Thread
  readonly #stores: ReflectorStore[] = []

  constructor(server: FakeCluster, loop: MeteredLoop, thread: Thread) {
    this.#server = server
    this.#loop = loop
    this.#thread = thread
    const requests = interceptRequests(async (send) => {
      const text = await this.#request(async () => JSON.stringify((await send(server)) ?? null))
      return JSON.parse(text) as never
    })
    this.cluster = { ...requests, watch: (...args) => this.#watch(...args) }
  }

  /** As after "410 Gone" for all watches. */
  relist(): void {
    this.#loop.after(this.#thread, 0, () => this.#stores.forEach((store) => void store.relist()))
  }

  #request<T>(serve: () => Promise<T>): Promise<T> {
    const answer = (settle: () => void) => this.#loop.after(this.#thread, DELAY_MS, settle)
    return new Promise((resolve, reject) => {
      this.#loop.after('other', DELAY_MS, () => {
        serve().then(
          (result) => answer(() => resolve(result)),
          (error: Error) => answer(() => reject(error)),
        )
      })
    })
  }

  #watch(...[resource, options, onChange, signal]: Parameters<Cluster['watch']>): ReflectorStore {
    const { store: toStored, ...scope } = options
    const store = new ReflectorStore(resource, onChange, toStored)
    const clock = this.#loop.clockOf(this.#thread)
    const http = this.#connect(resource, scope, signal)
    const deps = { http, clock, failureLog: new ApiFailureLog(clock, log) }
    queueMicrotask(() => void new Reflector(deps, store, scope, signal).run())
    this.#stores.push(store)
    return store
  }

  #connect(resource: Resource, scope: ListOptions, signal: AbortSignal): ReflectorDeps['http'] {
    let connection = new AbortController()
    /** Of the watch, since the last list. */
    let lines: string[] = []
    let wake = (): void => undefined
    signal.addEventListener('abort', () => connection.abort())
    const list = () =>
      new Promise<Buffer>((resolve) => {
        connection.abort()
        connection = new AbortController()
        lines = []
        const items: KubeObject[] = []
        const onChange: Parameters<Cluster['watch']>[2] = (change, { synced }) => {
          if (change.kind === 'synced') {
            const body = { metadata: { resourceVersion: '1' }, items: items.splice(0) }
            return resolve(Buffer.from(JSON.stringify(body)))
          }
          if (!synced) return void items.push(change.object)
          const type = change.kind === 'delete' ? 'DELETED' : 'MODIFIED'
          lines.push(JSON.stringify({ type, object: change.object }))
          wake()
        }
        this.#server.watch(resource, scope, onChange, connection.signal)
      })
    const nextChunk = () =>
      new Promise<void>((resolve) => {
        wake = () => {
          wake = () => undefined
          this.#loop.after(this.#thread, DELAY_MS, resolve)
        }
        if (lines.length > 0) wake()
      })
    async function* readLines(ended: AbortSignal) {
      ended.addEventListener('abort', () => wake())
      while (!ended.aborted) {
        await nextChunk()
        for (let bytes = 0; bytes < CHUNK_BYTES && lines.length > 0;) {
          const line = lines.shift() ?? ''
          bytes += line.length
          yield line
        }
      }
    }
    const nextTurn = () =>
      new Promise<void>((resolve) => this.#loop.after(this.#thread, 0, resolve))
    async function* readChunks(body: Buffer) {
      for (let at = 0; at < body.length; at += CHUNK_BYTES) {
        yield body.subarray(at, at + CHUNK_BYTES)
        await nextTurn()
      }
    }
    return {
      fetch: async ({ read = json }) => read(readChunks(await this.#request(list))),
      stream: (request) => Promise.resolve(readLines(request.signal)),
    }
  }
}
