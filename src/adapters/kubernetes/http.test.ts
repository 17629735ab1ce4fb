/** With a local HTTP/2 server. Further faults of an API server: test/cluster/contract/faults.test.ts. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createSecureServer } from 'node:http2'
import type { IncomingHttpHeaders, ServerHttp2Session, ServerHttp2Stream } from 'node:http2'
import type { RequestOptions } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { KubeConfig } from '@kubernetes/client-node'
import { issueServerCertificate, newCertificateAuthority } from '../http/x509.ts'
import { DEFAULT_TIMEOUTS, KubeHttp } from './http.ts'
import type { ApiRequest } from './http.ts'

const REQUEST = { method: 'GET', path: '/' } as const

/** Answers `{"ok":true}` to all requests, except those of sessions in `silent`, and `/watch` and `/list`: the test does. */
async function serve(t: TestContext, certificate?: { cert: string; key: string }) {
  const server = createSecureServer(
    certificate ?? (await newCertificateAuthority('test', new Date(), 1)),
  )
  const sessions: ServerHttp2Session[] = []
  const silent = new Set<object | undefined>()
  const received: IncomingHttpHeaders[] = []
  const watches: ServerHttp2Stream[] = []
  const lists: ServerHttp2Stream[] = []
  server.on('session', (session) => sessions.push(session))
  server.on('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
    received.push(headers)
    if (headers[':path'] === '/watch') return void watches.push(stream)
    if (headers[':path'] === '/list') return void lists.push(stream)
    if (silent.has(stream.session)) return
    stream.respond({ ':status': 200 })
    stream.end('{"ok":true}')
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => {
    for (const session of sessions) session.destroy()
    server.close()
  })
  const { port } = server.address() as AddressInfo
  return { port, sessions, watches, lists, silent, received }
}

function configure<C extends KubeConfig>(config: C, cluster: object): C {
  config.loadFromOptions({
    clusters: [{ name: 'c', ...cluster }],
    users: [{ name: 'u', token: 't' }],
    contexts: [{ name: 'x', cluster: 'c', user: 'u' }],
    currentContext: 'x',
  })
  return config
}

const insecure = (port: number) => ({ server: `https://127.0.0.1:${port}`, skipTLSVerify: true })

const LIST = { method: 'GET', path: '/list', extendTimeout: true } as const

/** Connects a client with simulated timers and a timeout of 1 s. */
async function connect(t: TestContext) {
  const server = await serve(t)
  const config = configure(new KubeConfig(), insecure(server.port))
  const http = new KubeHttp(config, { responseMs: 1000, idleMs: 60_000 })
  t.mock.timers.enable({ apis: ['setTimeout'] })
  assert.deepEqual(await http.fetch(REQUEST), { ok: true })
  /** Resolves when the server has the request. */
  const startList = async (request: ApiRequest = LIST) => {
    const count = server.lists.length
    const result = http.fetch(request)
    // The test handles it later.
    result.catch(() => undefined)
    while (server.lists.length === count) await setImmediate()
    const stream = server.lists[count]
    assert.ok(stream)
    return { result, stream }
  }
  return { ...server, http, startList }
}

/** Resolves when the client has the data: it answers the ping after it. */
async function send(stream: ServerHttp2Stream, data: string): Promise<void> {
  const { session } = stream
  assert.ok(session && !stream.destroyed, 'the client has given the request up')
  if (!stream.headersSent) stream.respond({ ':status': 200 })
  stream.write(data)
  await new Promise((resolve) => session.ping(resolve))
  await setImmediate()
}

test('kube/http: after a request without an answer, the next one uses another connection', async (t) => {
  const { http, sessions, silent } = await connect(t)
  silent.add(sessions[0])
  const unanswered = assert.rejects(http.fetch(REQUEST), { message: /timeout/, reason: 'Timeout' })
  await setImmediate()
  t.mock.timers.tick(1000)
  await unanswered
  assert.deepEqual(await http.fetch(REQUEST), { ok: true })
  assert.equal(sessions.length, 2)
})

test('kube/http: a list has time while its data arrives, other requests do not', async (t) => {
  const { startList, sessions } = await connect(t)
  const list = await startList()
  const other = await startList({ ...LIST, extendTimeout: false })
  for (const data of ['{"items":', '[1', ',2']) {
    await send(list.stream, data)
    if (!other.stream.destroyed) await send(other.stream, data)
    t.mock.timers.tick(900)
  }
  assert.ok(other.stream.destroyed)
  list.stream.end(']}')
  assert.deepEqual(await list.result, { items: [1, 2] })
  await assert.rejects(other.result, /timeout/)
  assert.equal(sessions.length, 1)
})

test('kube/http: a list that stops is given up, also while another one arrives', async (t) => {
  const { startList } = await connect(t)
  const [list, stopped] = [await startList(), await startList()]
  for (const { stream } of [list, stopped]) await send(stream, '{"items":')
  t.mock.timers.tick(900)
  await send(list.stream, '[1')
  t.mock.timers.tick(100)
  await assert.rejects(stopped.result, /timeout/)
  list.stream.end(']}')
  assert.deepEqual(await list.result, { items: [1] })
})

test('kube/http: after a list that stops, the next request uses another connection', async (t) => {
  const { http, startList, sessions } = await connect(t)
  const { stream, result } = await startList()
  await send(stream, '{"items":')
  t.mock.timers.tick(1000)
  await assert.rejects(result, /timeout/)
  assert.deepEqual(await http.fetch(REQUEST), { ok: true })
  assert.equal(sessions.length, 2)
})

test('kube/http: a list that stops ends no watch', async (t) => {
  const { http, startList, watches } = await connect(t)
  const { signal } = new AbortController()
  const watch = http.stream({ method: 'GET', path: '/watch', signal })
  while (watches.length === 0) await setImmediate()
  const [events] = watches
  assert.ok(events)
  await send(events, '1\n')
  const lines = (await watch)[Symbol.asyncIterator]()
  assert.deepEqual(await lines.next(), { done: false, value: '1' })
  const { stream, result } = await startList()
  await send(stream, '{"items":')
  t.mock.timers.tick(1000)
  await assert.rejects(result, /timeout/)
  assert.deepEqual(await http.fetch(REQUEST), { ok: true })
  t.mock.timers.tick(1000)
  await setImmediate()
  await send(events, '2\n')
  assert.deepEqual(await lines.next(), { done: false, value: '2' })
})

test('kube/http: a list that arrives keeps its connection, which others no longer use', async (t) => {
  const { http, startList, sessions, silent } = await connect(t)
  silent.add(sessions[0])
  const unanswered = assert.rejects(http.fetch(REQUEST), /timeout/)
  await setImmediate()
  t.mock.timers.tick(900)
  const { stream, result } = await startList()
  t.mock.timers.tick(100)
  await unanswered
  assert.deepEqual(await http.fetch(REQUEST), { ok: true })
  assert.equal(sessions.length, 2)
  for (const data of ['{"items":', '[1', ',2']) {
    t.mock.timers.tick(800)
    await send(stream, data)
  }
  stream.end(']}')
  assert.deepEqual(await result, { items: [1, 2] })
})

test('kube/http: trusts a new CA as soon as the kubelet has written it', async (t) => {
  const [old, current] = await Promise.all(
    ['old', 'current'].map((name) => newCertificateAuthority(name, new Date(), 1)),
  )
  assert.ok(old && current)
  const { port } = await serve(
    t,
    await issueServerCertificate(current, ['localhost'], new Date(), 1),
  )
  const folder = mkdtempSync(join(tmpdir(), 'bellwether-ca-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const caFile = join(folder, 'ca.crt')
  writeFileSync(caFile, old.cert)
  const server = `https://localhost:${port}`
  const http = new KubeHttp(configure(new KubeConfig(), { server, caFile }))
  await assert.rejects(http.fetch(REQUEST), /certificate/)
  writeFileSync(caFile, current.cert)
  assert.deepEqual(await http.fetch(REQUEST), { ok: true })
})

test('kube/http: names the program, by which the API server records who changed a field', async (t) => {
  const { port, received } = await serve(t)
  const config = configure(new KubeConfig(), insecure(port))
  await new KubeHttp(config, DEFAULT_TIMEOUTS, 'bellwether-speaker').fetch(REQUEST)
  assert.match(received[0]?.['user-agent'] ?? '', /^bellwether-speaker\/\d/)
  assert.equal(received[0]?.authorization, 'Bearer t')
})

test('kube/http: requests wait for one login, without a time limit', async (t) => {
  const { port } = await serve(t)
  const login = Promise.withResolvers<void>()
  class SlowLogin extends KubeConfig {
    logins = 0
    override async applyToHTTPSOptions(options: RequestOptions): Promise<void> {
      this.logins++
      await login.promise
      await super.applyToHTTPSOptions(options)
    }
  }
  const config = configure(new SlowLogin(), insecure(port))
  const http = new KubeHttp(config, { responseMs: 2000, idleMs: 2000 })
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const answers = Promise.all([1, 2, 3].map(() => http.fetch(REQUEST)))
  t.mock.timers.tick(60_000)
  t.mock.timers.reset()
  login.resolve()
  assert.equal((await answers).length, 3)
  assert.equal(config.logins, 1)
})

test('kube/http: waits for the headers of a watch that a proxy holds back until the first event', async (t) => {
  const { port, watches } = await serve(t)
  const http = new KubeHttp(configure(new KubeConfig(), insecure(port)))
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const { signal } = new AbortController()
  const lines = http.stream({ method: 'GET', path: '/watch', signal })
  while (watches.length === 0) await setImmediate()
  // The server sends a bookmark about once a minute.
  t.mock.timers.tick(60_000)
  watches[0]?.respond({ ':status': 200 })
  watches[0]?.end('{"type":"BOOKMARK"}\n')
  const received: string[] = []
  for await (const line of await lines) received.push(line)
  assert.deepEqual(received, ['{"type":"BOOKMARK"}'])
})

test('kube/http: uses a renewed client certificate', async (t) => {
  const { port, sessions } = await serve(t)
  const user = await newCertificateAuthority('user', new Date(), 1)
  const config = configure(new KubeConfig(), insecure(port))
  const http = new KubeHttp(config)
  await http.fetch(REQUEST)
  const encode = (pem: string) => Buffer.from(pem).toString('base64')
  config.users = [{ name: 'u', certData: encode(user.cert), keyData: encode(user.key) }]
  await http.fetch(REQUEST)
  assert.equal(sessions.length, 1)
  const later = performance.now() + 60_000
  t.mock.method(performance, 'now', () => later)
  await http.fetch(REQUEST)
  assert.equal(sessions.length, 2)
})

test('kube/http: reads the token again after a 401', async (t) => {
  const { port, sessions, lists, received } = await serve(t)
  const config = configure(new KubeConfig(), insecure(port))
  const http = new KubeHttp(config)
  await http.fetch(REQUEST)
  config.users = [{ name: 'u', token: 'new' }]
  sessions[0]?.once('stream', () => lists[0]?.respond({ ':status': 401 }, { endStream: true }))
  await assert.rejects(http.fetch(LIST), { status: 401 })
  await http.fetch(REQUEST)
  assert.equal(received.at(-1)?.authorization, 'Bearer new')
})
