/** HTTP or HTTPS server for a fixed set of paths; requests have no body. Any host may be able to connect to it. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { IncomingMessage, Server } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import type { Server as SecureServer, ServerOptions } from 'node:https'
import { limitConnections, limitPipelining } from './connection-limit.ts'

const MAX_CONNECTIONS = 64
/** Short, since requests have no body. */
const TIMEOUTS = {
  handshakeTimeout: 10_000,
  headersTimeout: 10_000,
  requestTimeout: 15_000,
  connectionsCheckingInterval: 5000,
}

export interface HttpResponse {
  readonly status: number
  readonly contentType: string
  readonly body: string
}

export interface RouteRequest {
  readonly query: URLSearchParams
}

/** Handlers by path, without the query. */
export type Routes = Readonly<
  Record<string, (request: RouteRequest) => HttpResponse | Promise<HttpResponse>>
>

export interface HttpRequest {
  readonly path: string
  /** `Authorization` header. */
  readonly authorization: string | undefined
  /** IP address of the client. */
  readonly address: string
}

export interface HttpServerOptions {
  /** '' for all addresses. */
  readonly address: string
  readonly port: number
  /** For GET and HEAD. */
  readonly routes: Routes
  readonly postRoutes?: Routes
  /** HTTPS with this certificate, which may be replaced later by `setSecureContext`. */
  readonly tls?: ServerOptions
  /** Returns the response to an unauthorized request, otherwise undefined. */
  readonly authorize?: (
    request: HttpRequest,
    message: IncomingMessage,
  ) => Promise<HttpResponse | undefined>
}

/** Resolves when the server listens; rejects if the address cannot be bound. */
export async function serveHttp(
  options: HttpServerOptions & { tls: ServerOptions },
): Promise<SecureServer>
export async function serveHttp(options: HttpServerOptions): Promise<Server>
export async function serveHttp(options: HttpServerOptions): Promise<Server | SecureServer> {
  const { address, port, tls } = options
  const listener = limitPipelining((request, response) => {
    // Reading a body in chunks of one byte would stop this thread for seconds.
    if (hasBody(request)) return void request.socket.destroy()
    void respond(options, request).then(({ status, contentType, body }) => {
      response.writeHead(status, { 'content-type': contentType }).end(body)
    })
  })
  const server = tls
    ? createSecureServer({ ...tls, ...TIMEOUTS }, listener)
    : createServer(TIMEOUTS, listener)
  limitConnections(server, MAX_CONNECTIONS)
  server.listen(port, ...(address === '' ? [] : [address]))
  await once(server, 'listening')
  // A failed accept(2) loses one connection. Without a listener, it would end the program.
  server.on('error', () => undefined)
  return server
}

const hasBody = ({ headers }: IncomingMessage): boolean =>
  headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0

export const textResponse = (status: number, text: string): HttpResponse => ({
  status,
  contentType: 'text/plain',
  body: `${text}\n`,
})

async function respond(
  { routes, postRoutes = {}, authorize }: HttpServerOptions,
  request: IncomingMessage,
): Promise<HttpResponse> {
  const { method = 'GET', url = '/', headers, socket } = request
  const path = url.split('?')[0] ?? ''
  try {
    // Before routing: unauthorized clients must not learn which paths exist.
    const { remoteAddress: address = '' } = socket
    const refusal = await authorize?.(
      { path, authorization: headers.authorization, address },
      request,
    )
    if (refusal) return refusal
    const [handlers, methods] = Object.hasOwn(postRoutes, path)
      ? [postRoutes, ['POST']]
      : [routes, ['GET', 'HEAD']]
    const handler = Object.hasOwn(handlers, path) ? handlers[path] : undefined
    if (!handler) return textResponse(404, 'not found')
    if (!methods.includes(method)) {
      return textResponse(405, `${method} is not supported for ${path}`)
    }
    return await handler({ query: new URLSearchParams(url.slice(path.length)) })
  } catch (error) {
    return textResponse(500, error instanceof Error ? error.message : String(error))
  }
}
