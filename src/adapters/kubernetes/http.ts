/** HTTP client for the API server: undici, with the credentials of client-node's KubeConfig. */
import { json } from 'node:stream/consumers'
import type { KubeConfig } from '@kubernetes/client-node'
import type { Dispatcher } from 'undici'
import manifest from '../../../package.json' with { type: 'json' }
import { ApiError } from '../../ports/cluster.ts'
import { readCredentials } from './credentials.ts'
import type { Credentials } from './credentials.ts'
import { isGoaway, watchGoaways } from './goaway.ts'

/** Interval for reading the credentials again: the kubelet renews service account tokens on disk. */
const CREDENTIALS_MS = 60_000
/** Attempts of a request that crosses one GOAWAY after another. */
const MAX_ATTEMPTS = 5

export interface HttpTimeouts {
  /** Timeout of a complete response, except for watches and with `extendTimeout`. */
  readonly responseMs: number
  /**
   * Timeout of a watch between two lines. The server sends a bookmark about once a minute. Also until the headers: some
   * proxies hold them back until the first line.
   */
  readonly idleMs: number
}

export const DEFAULT_TIMEOUTS: HttpTimeouts = { responseMs: 15_000, idleMs: 90_000 }

export interface ApiRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'
  readonly path: string
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>>
  readonly body?: object
  readonly contentType?: string
  readonly signal?: AbortSignal
  /**
   * All data of the response restarts its timeout. The API server itself ends a response after a minute
   * (`--request-timeout`). Data of other responses does not count: they may come from another API server.
   */
  readonly extendTimeout?: boolean
  /** Parses the body while it arrives. Default: as one JSON text. */
  readonly read?: (body: AsyncIterable<Uint8Array>) => Promise<unknown>
}

export class KubeHttp {
  readonly #config: KubeConfig
  readonly #server: string
  readonly #timeouts: HttpTimeouts
  readonly #userAgent: string
  #dispatcher: Dispatcher | undefined
  /** For each dispatcher, the signal that ends its watches (goaway.ts). */
  readonly #watchEnds = new WeakMap<Dispatcher, AbortSignal>()
  #headers: Credentials['headers'] = {}
  #certificate = ''
  #credentialsExpireAt = 0
  #renewal: Promise<Dispatcher> | undefined
  /** Time of the last data, except for that of watches. */
  #answeredAt = -Infinity

  /** `program`: the field manager of its writes, and its name in audit logs. */
  constructor(config: KubeConfig, timeouts = DEFAULT_TIMEOUTS, program = 'bellwether') {
    this.#config = config
    this.#timeouts = timeouts
    this.#userAgent = `${program}/${manifest.version}`
    const cluster = config.getCurrentCluster()
    if (!cluster) throw new Error('no API server: expected a kubeconfig with a current cluster')
    this.#server = cluster.server.replace(/\/$/, '')
  }

  /** Returns the parsed body. Rejects with ApiError. */
  async fetch(request: ApiRequest): Promise<unknown> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#fetchOnce(request)
      } catch (error) {
        if (!isGoaway(error) || attempt === MAX_ATTEMPTS) throw error
      }
    }
  }

  async #fetchOnce(request: ApiRequest): Promise<unknown> {
    // Before the timeout starts: a login can ask the user for a password.
    const dispatcher = await this.#authenticate(request)
    let silentSince = performance.now()
    const late = new AbortController()
    const abort = () => late.abort(new Error('response timeout'))
    let timer = setTimeout(abort, this.#timeouts.responseMs)
    const signal = request.signal ? AbortSignal.any([request.signal, late.signal]) : late.signal
    const onData = () => {
      this.#answeredAt = performance.now()
      if (request.extendTimeout !== true) return
      silentSince = this.#answeredAt
      clearTimeout(timer)
      timer = setTimeout(abort, this.#timeouts.responseMs)
    }
    try {
      const { body } = await untilAborted(signal, this.#send(dispatcher, request, { signal }))
      onData()
      return await (request.read ?? json)(readChunks(body, onData))
    } catch (error) {
      if (late.signal.aborted || isUntrusted(error)) this.#discard(dispatcher, silentSince)
      throw asApiError(request, error, late.signal.aborted ? 'Timeout' : '')
    } finally {
      clearTimeout(timer)
    }
  }

  /**
   * Returns the lines of a response when its headers arrive. The iteration ends with the response or after
   * the idle timeout, and throws an ApiError if the connection breaks. After an error that `isGoaway`, resume at once.
   */
  async stream(
    request: ApiRequest & { readonly signal: AbortSignal },
  ): Promise<AsyncIterable<string>> {
    const dispatcher = await this.#authenticate(request)
    const { idleMs } = this.#timeouts
    const startedAt = performance.now()
    const late = new AbortController()
    const timer = setTimeout(() => late.abort(new Error('response timeout')), idleMs)
    const signal = AbortSignal.any(
      [request.signal, late.signal].concat(this.#watchEnds.get(dispatcher) ?? []),
    )
    try {
      const options = { signal, headersTimeout: idleMs, bodyTimeout: idleMs }
      const { body } = await untilAborted(signal, this.#send(dispatcher, request, options))
      return readLines(request, body)
    } catch (error) {
      if (late.signal.aborted || isUntrusted(error)) this.#discard(dispatcher, startedAt)
      throw asApiError(request, error)
    } finally {
      clearTimeout(timer)
    }
  }

  async #send(
    dispatcher: Dispatcher,
    request: ApiRequest,
    options: object,
  ): Promise<Dispatcher.ResponseData> {
    const { method, path, query = {}, body, contentType = 'application/json' } = request
    const url = new URL(this.#server + path)
    for (const [name, value] of Object.entries(query)) {
      if (value !== undefined) url.searchParams.set(name, `${value}`)
    }
    const response = await dispatcher.request({
      ...options,
      origin: url.origin,
      path: `${url.pathname}${url.search}`,
      method,
      headers: {
        ...this.#headers,
        accept: 'application/json',
        'user-agent': this.#userAgent,
        ...(body ? { 'content-type': contentType } : {}),
      },
      body: body ? JSON.stringify(body) : null,
    })
    this.#answeredAt = performance.now()
    // The kubelet may have written a new token since the last look.
    if (response.statusCode === 401) this.#credentialsExpireAt = 0
    if (response.statusCode >= 400) throw await errorOf(response)
    return response
  }

  /**
   * Uses new connections and the current CA from now on: HTTP/2 has all requests on one, and its server may be dead. Requests in
   * progress go on: watches of a dead server end when it answers no pings (credentials.ts). `silentSince`: start of a request
   * without a response, or its last data. If others had data since then, the server is only slow.
   */
  #discard(dispatcher: Dispatcher | undefined, silentSince: number): void {
    if (!dispatcher || this.#dispatcher !== dispatcher || this.#answeredAt > silentSince) return
    this.#dispatcher = undefined
    void dispatcher.close()
  }

  /** Renews the credentials periodically, once for all requests that wait for them. */
  async #authenticate(request: ApiRequest): Promise<Dispatcher> {
    if (this.#dispatcher && performance.now() < this.#credentialsExpireAt) return this.#dispatcher
    this.#renewal ??= this.#renewCredentials().finally(() => (this.#renewal = undefined))
    try {
      return await this.#renewal
    } catch (error) {
      throw asApiError(request, error)
    }
  }

  /** Keeps the dispatcher with its connections, unless the client certificate has changed. */
  async #renewCredentials(): Promise<Dispatcher> {
    const { headers, certificate, createDispatcher } = await readCredentials(this.#config)
    if (certificate !== this.#certificate) this.#discard(this.#dispatcher, Infinity)
    this.#headers = headers
    this.#certificate = certificate
    this.#credentialsExpireAt = performance.now() + CREDENTIALS_MS
    if (this.#dispatcher) return this.#dispatcher
    const dispatcher = await createDispatcher()
    // undici would confuse the streams of the next connection with those of the old one.
    const discard = () => this.#discard(dispatcher, Infinity)
    this.#watchEnds.set(dispatcher, watchGoaways(dispatcher, discard))
    return (this.#dispatcher = dispatcher)
  }
}

/** The dispatcher does not abort a request that still waits for a connection. */
async function untilAborted<T>(signal: AbortSignal, request: Promise<T>): Promise<T> {
  const { promise, reject } = Promise.withResolvers<never>()
  const onAbort = () => reject(signal.reason as Error)
  signal.addEventListener('abort', onAbort)
  try {
    return await Promise.race([request, promise])
  } finally {
    signal.removeEventListener('abort', onAbort)
  }
}

/** The server has a certificate of another CA: the kubelet may have updated the file with the CA since. */
const isUntrusted = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && /CERT|ISSUER|SIGNATURE/.test(String(error.code))

async function* readChunks(body: AsyncIterable<Uint8Array>, onData: () => void) {
  for await (const chunk of body) {
    onData()
    yield chunk
  }
}

async function* readLines(request: ApiRequest, body: Dispatcher.ResponseData['body']) {
  const decoder = new TextDecoder()
  let rest = ''
  try {
    for await (const chunk of body as AsyncIterable<Uint8Array>) {
      const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n')
      rest = lines.pop() ?? ''
      yield* lines
    }
  } catch (error) {
    // After an idle timeout the next watch resumes, or reports the failure.
    if (!isIdleTimeout(error)) throw asApiError(request, error)
  }
}

const isIdleTimeout = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && error.code === 'UND_ERR_BODY_TIMEOUT'

function asApiError({ method, path }: ApiRequest, error: unknown, reason = ''): ApiError {
  if (error instanceof ApiError) return error
  const message = error instanceof Error ? error.message : String(error)
  return new ApiError(0, reason, `${method} ${path}: ${message}`, { cause: error })
}

/** Converts a response of status 400 or above, whose body is usually a Status object. */
async function errorOf({ statusCode, headers, body }: Dispatcher.ResponseData): Promise<ApiError> {
  const text = await body.text()
  const seconds = Number(headers['retry-after'] ?? 0)
  const retryAfterMs = Number.isFinite(seconds) ? seconds * 1000 : 0
  try {
    const { reason = '', message = text } = JSON.parse(text) as {
      reason?: string
      message?: string
    }
    return new ApiError(statusCode, reason, message, { retryAfterMs })
  } catch {
    return new ApiError(statusCode, '', text.slice(0, 500), { retryAfterMs })
  }
}
