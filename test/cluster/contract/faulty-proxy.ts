/** TLS proxy in front of the API server that simulates faults of the network and of the API server. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, request } from 'node:https'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { KubeConfig } from '@kubernetes/client-node'
import type { ApiServer } from './api-server.ts'
import { reading } from '../../support/lab/timing/readings.ts'

export type Fault =
  /** Forwards everything. */
  | { readonly kind: 'none' }
  /** Drops all data of new and existing connections, but keeps the connections open. */
  | { readonly kind: 'blackhole' }
  /** Responds itself to every request that `to` matches. */
  | {
      readonly kind: 'respond'
      readonly status: number
      readonly headers?: Readonly<Record<string, string>>
      readonly to?: (request: IncomingMessage) => boolean
    }
  /** Delays each request. */
  | { readonly kind: 'delay'; readonly ms: number }

export const isWatch = ({ url = '' }: IncomingMessage): boolean => url.includes('watch=true')

export class FaultyProxy {
  fault: Fault = { kind: 'none' }
  readonly kubeconfig: KubeConfig
  readonly #server: ReturnType<typeof createServer>
  readonly #sockets = new Set<Duplex>()
  readonly #requests: string[] = []

  private constructor(server: ReturnType<typeof createServer>, kubeconfig: KubeConfig) {
    this.#server = server
    this.kubeconfig = kubeconfig
  }

  static async start(api: ApiServer): Promise<FaultyProxy> {
    const config = new KubeConfig()
    config.loadFromFile(api.kubeconfig)
    const [cluster] = config.clusters
    const [user] = config.users
    if (!cluster || !user) throw new Error('a kubeconfig without cluster or user')
    const decode = (data = '') => Buffer.from(data, 'base64')
    const upstream = {
      target: new URL(cluster.server),
      ca: decode(cluster.caData),
      cert: decode(user.certData),
      key: decode(user.keyData),
    }
    const server = createServer({
      cert: readFileSync(api.certificate),
      key: readFileSync(api.certificateKey),
    })
    server.listen(0, '127.0.0.1')
    await once(server, 'listening')
    const { port } = server.address() as AddressInfo
    const proxied = new KubeConfig()
    proxied.loadFromOptions({
      users: config.users,
      contexts: config.contexts,
      clusters: [{ ...cluster, server: `https://127.0.0.1:${port}` }],
      currentContext: config.currentContext,
    })
    const proxy = new FaultyProxy(server, proxied)
    server.on('connection', (socket: Socket) => {
      proxy.#sockets.add(socket)
      socket.on('close', () => proxy.#sockets.delete(socket))
    })
    server.on('request', (incoming, outgoing) => {
      void proxy.#serve(upstream, incoming, outgoing)
    })
    return proxy
  }

  /** Received requests: `GET /path`. */
  get requests(): string[] {
    return reading('the requests', this.#requests)
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy()
    this.#server.close()
  }

  async #serve(
    upstream: { target: URL; ca: Buffer; cert: Buffer; key: Buffer },
    incoming: IncomingMessage,
    outgoing: ServerResponse,
  ): Promise<void> {
    const { fault } = this
    this.#requests.push(`${incoming.method ?? ''} ${incoming.url ?? ''}`)
    if (fault.kind === 'blackhole') return
    if (fault.kind === 'respond' && (fault.to?.(incoming) ?? true)) {
      const { status: code } = fault
      const reason = { 410: 'Expired', 429: 'TooManyRequests', 500: 'InternalError' }[code] ?? ''
      outgoing.writeHead(code, { 'content-type': 'application/json', ...fault.headers })
      outgoing.end(JSON.stringify({ kind: 'Status', code, reason, message: `simulated: ${code}` }))
      return
    }
    if (fault.kind === 'delay') await new Promise((resolve) => setTimeout(resolve, fault.ms))
    const { target, ...credentials } = upstream
    const forwarded = request(
      {
        ...credentials,
        host: target.hostname,
        port: target.port,
        method: incoming.method,
        path: incoming.url,
        headers: incoming.headers,
      },
      (response) => {
        outgoing.writeHead(response.statusCode ?? 502, response.headers)
        outgoing.flushHeaders()
        // After dropped data, the rest of the stream must be dropped, too.
        let broken = false
        response.on('data', (chunk: Buffer) => {
          broken ||= this.fault.kind === 'blackhole'
          if (!broken) outgoing.write(chunk)
        })
        response.on('end', () => {
          if (!broken) outgoing.end()
        })
        response.on('error', () => outgoing.destroy())
      },
    )
    forwarded.on('error', () => outgoing.destroy())
    outgoing.on('close', () => forwarded.destroy())
    incoming.pipe(forwarded)
  }
}
