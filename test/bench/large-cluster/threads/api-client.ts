/** The API server as a measured thread sees it: the reflectors of the product, and JSON in both directions. Leaves out HTTP and TLS. */
import { json } from 'node:stream/consumers'
import { ApiFailureLog } from '../../../../src/adapters/kubernetes/api-failure-log.ts'
import { ReflectorStore } from '../../../../src/adapters/kubernetes/reflector-store.ts'
import { Reflector } from '../../../../src/adapters/kubernetes/reflector.ts'
import type { ReflectorDeps } from '../../../../src/adapters/kubernetes/reflector.ts'
import { ApiError, interceptRequests } from '../../../../src/ports/cluster.ts'
import type { Cluster, ListOptions, Resource } from '../../../../src/ports/cluster.ts'
import { log } from '../log.ts'
import { CHUNK_BYTES } from '../messages.ts'
import type { ApiRequest, ApiResponse } from '../messages.ts'
import { thread } from './metered-thread.ts'

const stores: ReflectorStore[] = []
const pending = new Map<number, (response: ApiResponse) => void>()
let lastId = 0

thread.on('relist', () => stores.forEach((store) => void store.relist()))
thread.on('response', (response) => {
  pending.get(response.id)?.(response)
  pending.delete(response.id)
})

function request<Body extends ApiResponse['body']>(content: ApiRequest): Promise<Body> {
  return new Promise((resolve, reject) => {
    pending.set(++lastId, ({ body, error }) =>
      error ? reject(new ApiError(...error)) : resolve(body as Body),
    )
    thread.send('request', { ...content, id: lastId })
  })
}

async function* readChunks(body: Uint8Array) {
  for (let at = 0; at < body.length; at += CHUNK_BYTES) {
    yield Buffer.copyBytesFrom(body, at, CHUNK_BYTES)
    await new Promise<void>((resolve) => thread.after(0, resolve))
  }
}

function connect(
  resource: Resource,
  scope: ListOptions,
  signal: AbortSignal,
): ReflectorDeps['http'] {
  const watch = ++lastId
  const close = () => thread.send('closeWatch', watch)
  signal.addEventListener('abort', close)
  async function* readLines(ended: AbortSignal) {
    // The server then answers the last read.
    ended.addEventListener('abort', close)
    while (!ended.aborted) {
      const chunk = await request<string>({ verb: 'readWatch', watch })
      if (chunk !== '') yield* chunk.split('\n')
    }
  }
  return {
    fetch: async ({ read = json }) =>
      read(readChunks(await request<Uint8Array>({ verb: 'openWatch', watch, resource, scope }))),
    stream: (it) => Promise.resolve(readLines(it.signal)),
  }
}

export const cluster: Cluster = {
  ...interceptRequests((send, verb) => {
    const call = async (resource: Resource, ...others: unknown[]): Promise<unknown> =>
      JSON.parse(await request<string>({ verb, resource, json: JSON.stringify(others) }))
    return send({ [verb]: call } as never)
  }),
  watch(resource, { store: toStored, ...scope }, onChange, signal) {
    const store = new ReflectorStore(resource, onChange, toStored)
    const { clock } = thread
    const http = connect(resource, scope, signal)
    const deps = { http, clock, failureLog: new ApiFailureLog(clock, log) }
    queueMicrotask(() => void new Reflector(deps, store, scope, signal).run())
    stores.push(store)
    return store
  },
}
