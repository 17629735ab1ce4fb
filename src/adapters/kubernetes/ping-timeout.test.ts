/** In its own file: connections of other tests would use the simulated timers, too. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createSecureServer } from 'node:http2'
import type { ServerHttp2Session, ServerHttp2Stream } from 'node:http2'
import { connect, createServer } from 'node:net'
import type { AddressInfo, Server, Socket } from 'node:net'
import { test } from 'node:test'
import { KubeConfig } from '@kubernetes/client-node'
import { newCertificateAuthority } from '../http/x509.ts'
import { KubeHttp } from './http.ts'

async function listen(server: Server): Promise<number> {
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return (server.address() as AddressInfo).port
}

test('kube/http: pings idle connections, and closes them if the API server does not answer', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] })
  const api = createSecureServer(await newCertificateAuthority('test', new Date(), 1))
  // The response of a watch without events.
  api.on('stream', (stream: ServerHttp2Stream) => stream.respond({ ':status': 200 }))
  const apiPort = await listen(api)
  const sockets: Socket[] = []
  /** Keeps its connections open when the API server fails. */
  const network = createServer((client) => {
    const forwarded = connect(apiPort, '127.0.0.1')
    client.pipe(forwarded).pipe(client)
    sockets.push(client, forwarded)
  })
  const server = `https://127.0.0.1:${await listen(network)}`
  t.after(() => {
    for (const socket of sockets) socket.destroy()
    network.close()
    api.close()
  })
  const config = new KubeConfig()
  config.loadFromClusterAndUser({ name: 'c', server, skipTLSVerify: true }, { name: 'u' })
  const connected = once(api, 'session') as Promise<[ServerHttp2Session]>
  const { signal } = new AbortController()
  const watch = await new KubeHttp(config).stream({ method: 'GET', path: '/', signal })
  const [session] = await connected
  for (let pings = 0; pings < 4; pings++) {
    // Its answer is on the same connection as that to the next ping.
    const pinged = once(session, 'ping')
    t.mock.timers.tick(22_500)
    await pinged
    await new Promise((resolve) => session.ping(resolve))
  }
  for (const socket of sockets) socket.unpipe()
  const ended = assert.rejects(watch[Symbol.asyncIterator]().next(), /connection unresponsive/)
  t.mock.timers.tick(45_000)
  await ended
})

test('kube/http: a quiet watch goes on after a GOAWAY, which ends the pings', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] })
  const api = createSecureServer(await newCertificateAuthority('test', new Date(), 1))
  api.on('stream', (stream: ServerHttp2Stream) => stream.respond({ ':status': 200 }))
  const server = `https://127.0.0.1:${await listen(api)}`
  const config = new KubeConfig()
  config.loadFromClusterAndUser({ name: 'c', server, skipTLSVerify: true }, { name: 'u' })
  const requested = once(api, 'stream') as Promise<[ServerHttp2Stream]>
  const { signal } = new AbortController()
  const watch = await new KubeHttp(config).stream({ method: 'GET', path: '/', signal })
  const lines = watch[Symbol.asyncIterator]()
  const [stream] = await requested
  t.after(() => {
    stream.session?.destroy()
    api.close()
  })
  stream.session?.goaway()
  for (const line of ['first', 'second']) {
    stream.write(`${line}\n`)
    assert.equal((await lines.next()).value, line)
    t.mock.timers.tick(75_000)
  }
})
