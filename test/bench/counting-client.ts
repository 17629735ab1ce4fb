/**
 * API client of one program that reports its requests. Its watches are real reflectors; the API server is in memory, and
 * ends them as the real one does.
 */
import { ApiFailureLog } from '../../src/adapters/kubernetes/api-failure-log.ts'
import type { ApiRequest } from '../../src/adapters/kubernetes/http.ts'
import { ReflectorStore } from '../../src/adapters/kubernetes/reflector-store.ts'
import { Reflector } from '../../src/adapters/kubernetes/reflector.ts'
import type { ReflectorDeps } from '../../src/adapters/kubernetes/reflector.ts'
import type { Clock } from '../../src/ports/clock.ts'
import { interceptRequests } from '../../src/ports/cluster.ts'
import type { Cluster, Resource, WatchOptions } from '../../src/ports/cluster.ts'
import type { FakeCluster } from '../fakes/cluster.ts'
import { answerList } from '../fakes/list-response.ts'
import { MemoryLog } from '../fakes/memory-log.ts'

/** Of a watch without `timeoutSeconds`: `--min-request-timeout` of the API server, up to twice as long. */
const MIN_WATCH_SECONDS = 1800

/** `verb`: as in the audit log of the API server. */
type OnRequest = (verb: string) => void

export function countingClient(server: FakeCluster, clock: Clock, onRequest: OnRequest): Cluster {
  const failureLog = new ApiFailureLog(clock, new MemoryLog())
  const requests = interceptRequests((send, verb) => {
    onRequest(verb === 'updateStatus' ? 'update' : verb)
    return send(server)
  })
  return {
    ...requests,
    watch(resource, { store: stored, ...options }, onChange, signal) {
      const store = new ReflectorStore(resource, onChange, stored)
      const http = answer(server, clock, resource, options, onRequest)
      const reflector = new Reflector({ http, clock, failureLog }, store, options, signal)
      queueMicrotask(() => void reflector.run())
      return store
    },
  }
}

/** Answers the requests of one reflector. */
function answer(
  server: FakeCluster,
  clock: Clock,
  resource: Resource,
  options: WatchOptions,
  onRequest: OnRequest,
): ReflectorDeps['http'] {
  return {
    async fetch(request) {
      onRequest('list')
      const items = await server.list(resource, options)
      const versions = items.map(({ metadata }) => Number(metadata.resourceVersion))
      const metadata = { resourceVersion: `${Math.max(0, ...versions)}` }
      return answerList(request, { metadata, items })
    },
    stream({ query = {}, signal }: ApiRequest & { readonly signal: AbortSignal }) {
      onRequest('watch')
      const seconds = query['timeoutSeconds'] ?? MIN_WATCH_SECONDS * (1 + Math.random())
      const timeout = new AbortController()
      const ended = AbortSignal.any([signal, timeout.signal])
      clock.after(1000 * Number(seconds), () => timeout.abort())
      const lines = new ReadableStream<string>({
        start(controller) {
          ended.addEventListener('abort', () => controller.close(), { once: true })
          const onChange: Parameters<Cluster['watch']>[2] = (change) => {
            if (change.kind === 'synced') return
            const { kind, object } = change
            const isNew = Number(object.metadata.resourceVersion) > Number(query['resourceVersion'])
            // The fake begins with all objects.
            if (kind === 'upsert' && !isNew) return
            const type = kind === 'upsert' ? 'MODIFIED' : 'DELETED'
            controller.enqueue(JSON.stringify({ type, object }))
          }
          server.watch(resource, options, onChange, ended)
        },
      })
      return Promise.resolve(lines)
    },
  }
}
