/** Answers the requests of a measured thread (threads/api-client.ts) from a fake. */
import { ApiError } from '../../../src/ports/cluster.ts'
import type { Cluster, KubeObject, ListOptions, Resource } from '../../../src/ports/cluster.ts'
import * as kinds from '../../../src/ports/resources.ts'
import { CHUNK_BYTES } from './messages.ts'
import type { ApiRequest, ApiResponse } from './messages.ts'
import type { MeteredLoop, Thread, ThreadName } from './metered-loop.ts'

/** Of each way. */
const DELAY_MS = 2

export const RESOURCES = Object.values<unknown>(kinds).filter(
  (it): it is Resource => it instanceof Object && 'plural' in it,
)

/** The fake knows a kind by its object, of which a message has a copy. */
const originalOf = (copy: Resource): Resource =>
  RESOURCES.find(
    (it) => it.plural === copy.plural && it.group === copy.group && it.version === copy.version,
  ) ?? copy

/** A list, and the changes since. */
class Watch {
  readonly list = Promise.withResolvers<Uint8Array>()
  readonly #closed = new AbortController()
  readonly #lines: string[] = []
  #wake = (): void => undefined

  constructor(server: Cluster, resource: Resource, scope: ListOptions) {
    const items: KubeObject[] = []
    const onChange: Parameters<Cluster['watch']>[2] = (change, { synced }) => {
      if (change.kind === 'synced') {
        const text = JSON.stringify({ metadata: { resourceVersion: '1' }, items: items.splice(0) })
        const body = Buffer.from(new SharedArrayBuffer(Buffer.byteLength(text)))
        body.write(text)
        return this.list.resolve(body)
      }
      if (!synced) return void items.push(change.object)
      const type = change.kind === 'delete' ? 'DELETED' : 'MODIFIED'
      this.#lines.push(JSON.stringify({ type, object: change.object }))
      this.#wake()
    }
    server.watch(resource, scope, onChange, this.#closed.signal)
  }

  /** Resolves when there is something to read, or the watch is closed. */
  ready(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve
      if (this.#lines.length > 0 || this.#closed.signal.aborted) resolve()
    })
  }

  takeChunk(): string {
    let bytes = 0
    const last = this.#lines.findIndex(({ length }) => (bytes += length) >= CHUNK_BYTES)
    return this.#lines.splice(0, last < 0 ? Infinity : last + 1).join('\n')
  }

  close(): void {
    this.#closed.abort()
    this.#wake()
  }
}

/** Starts a thread that is a client of `server`. */
export async function startClient(
  loop: MeteredLoop,
  name: ThreadName,
  server: Cluster,
): Promise<Thread> {
  const thread = await loop.start(name)
  const watches = new Map<number, Watch>()
  const travel = () => new Promise<void>((resolve) => loop.after(DELAY_MS, resolve))

  async function answer(request: ApiRequest): Promise<Omit<ApiResponse, 'id'>> {
    if (request.verb === 'readWatch') {
      const watch = watches.get(request.watch)
      await watch?.ready()
      await travel()
      return { body: watch?.takeChunk() ?? '' }
    }
    await travel()
    const result = await serve(request).then(
      (body) => ({ body }),
      (error: unknown) => {
        if (!(error instanceof ApiError)) throw error
        return { error: [error.status, error.reason, error.message] as const }
      },
    )
    await travel()
    return result
  }

  async function serve(request: Exclude<ApiRequest, { verb: 'readWatch' }>) {
    const resource = originalOf(request.resource)
    if (request.verb === 'openWatch') {
      const watch = new Watch(server, resource, request.scope)
      watches.get(request.watch)?.close()
      watches.set(request.watch, watch)
      return watch.list.promise
    }
    const others = (JSON.parse(request.json) as unknown[]).map((it) => it ?? undefined)
    const method = server[request.verb].bind(server) as (...args: unknown[]) => Promise<unknown>
    return JSON.stringify((await method(resource, ...others)) ?? null)
  }

  thread.on('request', (request) => {
    void answer(request).then((it) => thread.send('response', { ...it, id: request.id }))
  })
  thread.on('closeWatch', (id) => watches.get(id)?.close())
  thread.stopped.addEventListener('abort', () => watches.forEach((it) => it.close()))
  return thread
}
