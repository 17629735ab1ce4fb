import assert from 'node:assert/strict'
import { once } from 'node:events'
import { PassThrough } from 'node:stream'
import { test } from 'node:test'
import { BusyClock, FakeClock, flushPromises } from '../../../test/fakes/clock.ts'
import { answerList } from '../../../test/fakes/list-response.ts'
import { MemoryLog } from '../../../test/fakes/memory-log.ts'
import { ApiError } from '../../ports/cluster.ts'
import type { WatchOptions } from '../../ports/cluster.ts'
import { SERVICE_CIDRS, SERVICES } from '../../ports/resources.ts'
import { ApiFailureLog } from './api-failure-log.ts'
import type { ApiRequest } from './http.ts'
import { ReflectorStore } from './reflector-store.ts'
import { Reflector } from './reflector.ts'

test('kube/reflector: requests complete lists of a server that is overloaded or has just started', async () => {
  const limits: unknown[] = []
  const failures = [
    new ApiError(429, 'TooManyRequests', 'try again'),
    new ApiError(0, '', 'not sent', { cause: { code: 'ECONNREFUSED' } }),
  ]
  const http = {
    fetch({ query = {} }: ApiRequest): Promise<unknown> {
      limits.push(query['limit'])
      return Promise.reject(failures.shift() ?? new ApiError(429, '', 'try again'))
    },
    stream: () => new Promise<never>(() => undefined),
  }
  const clock = new FakeClock()
  const store = new ReflectorStore(SERVICES, () => undefined)
  const deps = { http, clock, failureLog: new ApiFailureLog(clock, new MemoryLog()) }
  const stop = new AbortController()
  void new Reflector(deps, store, {}, stop.signal).run()
  await flushPromises()
  await clock.advance(750)
  assert.deepEqual(limits, [undefined, undefined, undefined])
  stop.abort()
})

test('tenants: objects that are too large for one response are listed in smaller pages', async () => {
  const items = Array.from({ length: 120 }, (_, index) => ({
    metadata: { namespace: 'attacker', name: `s${index}`, uid: `${index}`, resourceVersion: '1' },
  }))
  const http = {
    fetch(request: ApiRequest): Promise<unknown> {
      const { query = {} } = request
      const [limit, first] = [Number(query['limit'] ?? Infinity), Number(query['continue'] ?? 0)]
      if (limit > 100) return Promise.reject(new ApiError(0, '', 'the response is too large'))
      const end = first + limit
      const metadata = { resourceVersion: '1', ...(end < items.length && { continue: `${end}` }) }
      return answerList(request, { metadata, items: items.slice(first, end) })
    },
    stream: () => new Promise<never>(() => undefined),
  }
  const clock = new FakeClock()
  const store = new ReflectorStore(SERVICES, () => undefined)
  const deps = { http, clock, failureLog: new ApiFailureLog(clock, new MemoryLog()) }
  const stop = new AbortController()
  void new Reflector(deps, store, {}, stop.signal).run()
  await flushPromises()
  assert.equal(store.synced, false)
  await clock.advance(2000)
  assert.deepEqual([store.synced, store.objects.size], [true, 120])
  stop.abort()
})

test('kube/reflector: a list pauses, and a later one reports all its differences at its end', async () => {
  let resourceVersion = '1'
  const http = {
    fetch(request: ApiRequest) {
      const items = ['a', 'b', 'c'].map((name) => ({ metadata: { name, resourceVersion } }))
      return answerList(request, { metadata: { resourceVersion }, items })
    },
    stream: ({ signal }: { readonly signal: AbortSignal }) =>
      once(signal, 'abort').then(() => Promise.reject(new Error('aborted'))),
  }
  const clock = new BusyClock()
  const changes: string[] = []
  const store = new ReflectorStore(SERVICES, ({ kind }) => changes.push(kind))
  const deps = { http, clock, failureLog: new ApiFailureLog(clock, new MemoryLog()) }
  const stop = new AbortController()
  void new Reflector(deps, store, {}, stop.signal).run()
  await flushPromises()
  assert.deepEqual([changes, store.synced], [['upsert'], false])
  await clock.advance(0)
  const all = ['upsert', 'upsert', 'upsert', 'synced']
  assert.deepEqual(changes.splice(0), all)
  resourceVersion = '2'
  void store.relist()
  await flushPromises()
  assert.deepEqual(changes, [])
  await clock.advance(0)
  assert.deepEqual(changes, all)
  stop.abort()
})

/** Starts a reflector with the answers of `watch`, by default an open watch; `server.version` is that of etcd. */
function start(
  watch?: (version: string, signal: AbortSignal) => AsyncIterable<string>,
  options: WatchOptions = {},
) {
  const server = {
    version: 100,
    names: [] as string[],
    lists: 0,
    watches: 0,
    timeouts: [] as unknown[],
    selectors: [] as unknown[],
    extended: [] as unknown[],
    error: undefined as ApiError | undefined,
  }
  const http = {
    fetch(request: ApiRequest): Promise<unknown> {
      const { query = {}, extendTimeout } = request
      if (query['limit'] !== 1) server.lists++
      server.extended.push(extendTimeout)
      server.selectors.push(query['labelSelector'])
      if (server.error) return Promise.reject(server.error)
      const resourceVersion = `${server.version}`
      const items = server.names.map((name) => ({ metadata: { name, resourceVersion, uid: name } }))
      return answerList(request, { metadata: { resourceVersion }, items })
    },
    stream({ query = {}, signal }: ApiRequest & { readonly signal: AbortSignal }) {
      server.watches++
      server.timeouts.push(query['timeoutSeconds'])
      return Promise.resolve((watch ?? openWatch)(`${query['resourceVersion'] ?? ''}`, signal))
    },
  }
  const [clock, log, stop] = [new FakeClock(), new MemoryLog(), new AbortController()]
  const store = new ReflectorStore(SERVICE_CIDRS, () => undefined)
  const deps = { http, clock, failureLog: new ApiFailureLog(clock, log) }
  queueMicrotask(() => void new Reflector(deps, store, options, stop.signal).run())
  return { server, clock, log, stop, store }
}

/** Has no events. */
const openWatch = (_version: string, signal: AbortSignal): AsyncIterable<string> => ({
  [Symbol.asyncIterator]: () => ({
    next: async () => {
      await once(signal, 'abort')
      return { done: true, value: undefined }
    },
  }),
})

for (const code of [410, 500]) {
  test(`kube/reflector: backs off while watches start and then end with the error ${code}`, async () => {
    const status = { kind: 'Status', code, message: 'the watch cache is not ready' }
    const { server, clock, log, stop } = start(async function* () {
      await Promise.resolve()
      yield JSON.stringify({ type: 'ERROR', object: status })
    })
    await flushPromises()
    await clock.advance(120_000)
    // 0.25 + 0.5 + … + 16 s, then every 30 s; at least half of it.
    assert.ok(server.watches >= 8 && server.watches <= 15, `${server.watches} watches`)
    assert.ok(server.lists <= server.watches * 2)
    if (code === 410) assert.equal(server.lists, server.watches, 'a list before each watch')
    assert.ok(!log.events().includes('api-reachable'))
    stop.abort()
  })
}

test('kube/reflector: waits as long as an ERROR event demands', async () => {
  const status = { code: 429, details: { retryAfterSeconds: 20 } }
  const { server, clock, stop } = start(async function* () {
    await Promise.resolve()
    yield JSON.stringify({ type: 'ERROR', object: status })
  })
  await flushPromises()
  await clock.advance(19_000)
  assert.equal(server.watches, 1)
  await clock.advance(1000)
  assert.equal(server.watches, 2)
  stop.abort()
})

test('kube/reflector: lists again after etcd was restored from a backup', async () => {
  const interrupted = new AbortController()
  const { server, clock, store, stop } = start((version, signal) =>
    openWatch(version, AbortSignal.any([signal, interrupted.signal])),
  )
  server.names = ['deleted-in-backup']
  await flushPromises()
  assert.deepEqual([...store.objects.keys()], ['deleted-in-backup'])
  server.version = 50
  server.names = ['new']
  interrupted.abort()
  await flushPromises()
  await clock.advance(1000)
  assert.deepEqual([...store.objects.keys()], ['new'])
  assert.equal(store.resourceVersion, '50')
  stop.abort()
})

test('kube/reflector: a large list has time while its data arrives', async () => {
  const { server, stop } = start()
  await flushPromises()
  assert.deepEqual(server.extended, [true])
  stop.abort()
})

test('kube/reflector: an interrupted watch resumes without a list', async () => {
  const interrupted = new AbortController()
  const { server, clock, stop } = start(
    (version, signal) => openWatch(version, AbortSignal.any([signal, interrupted.signal])),
    { labelSelector: 'node=w1' },
  )
  await clock.advance(10_000)
  server.version = 200
  interrupted.abort()
  await clock.advance(1000)
  assert.ok(server.watches >= 2)
  assert.equal(server.lists, 1)
  // The API server may read all objects from etcd to find one with this label. The version is the same without it.
  assert.deepEqual(new Set(server.selectors.slice(1)), new Set([undefined]))
  stop.abort()
})

test('kube/reflector: the server ends the watches of all speakers at different times', async (t) => {
  const timeouts: unknown[] = []
  for (const random of [0, 0.5, 1]) {
    t.mock.method(Math, 'random', () => random)
    const { server, stop } = start()
    await flushPromises()
    timeouts.push(...server.timeouts)
    stop.abort()
  }
  assert.deepEqual(timeouts, [300, 450, 600])
})

test('kube/reflector: asks seldom for an optional kind, without a warning, but at once for a relist', async () => {
  const { server, clock, log, store, stop } = start(undefined, { optional: true })
  server.error = new ApiError(404, 'NotFound', 'the server could not find the requested resource')
  await clock.advance(299_000)
  assert.deepEqual([server.lists, store.missing, log.events()], [1, true, []])
  server.error = undefined
  const listed = store.relist()
  await clock.advance(0)
  await listed
  assert.deepEqual([store.missing, store.synced], [false, true])
  stop.abort()
})

test('kube/reflector: the store is failing from an error until a watch lasts', async () => {
  const { server, clock, stop, store } = start()
  server.error = new ApiError(401, '', 'Unauthorized')
  await flushPromises()
  assert.equal(store.isFailing, true)
  server.error = undefined
  await clock.advance(10_000)
  assert.equal(store.isFailing, false)
  stop.abort()
})

test('kube/reflector: takes the objects of a list while it arrives, without foreign annotations', async () => {
  const metadata = { name: 'a', resourceVersion: '1', annotations: { note: 'x'.repeat(200_000) } }
  const body = new PassThrough()
  const http = {
    fetch: async ({ read }: ApiRequest) => read?.(body),
    stream: () => new Promise<never>(() => undefined),
  }
  const clock = new FakeClock()
  const store = new ReflectorStore(SERVICES, () => undefined)
  const deps = { http, clock, failureLog: new ApiFailureLog(clock, new MemoryLog()) }
  const stop = new AbortController()
  void new Reflector(deps, store, {}, stop.signal).run()
  body.write(`{"items":[${JSON.stringify({ metadata })}`)
  await flushPromises()
  assert.deepEqual([store.objects.get('a')?.metadata.annotations, store.synced], [{}, false])
  body.end('],"metadata":{"resourceVersion":"2"}}')
  await flushPromises()
  assert.deepEqual([store.objects.size, store.synced, store.resourceVersion], [1, true, '2'])
  stop.abort()
})
