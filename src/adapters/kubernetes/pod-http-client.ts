/**
 * HTTP client for a port on a pod's loopback address, such as a speaker's /debug/view, by pods/portforward as
 * `kubectl port-forward` does.
 */
import { once } from 'node:events'
import { request } from 'node:http'
import type { IncomingMessage, RequestOptions } from 'node:http'
import { Duplex, PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import { PortForward } from '@kubernetes/client-node'
import type { KubeConfig } from '@kubernetes/client-node'
import { ApiError } from '../../ports/cluster.ts'
import type { ObjectRef } from '../../ports/cluster.ts'

/** The used part of the WebSocket that client-node returns; it exports no type for it. */
interface WebSocketLike {
  onclose: () => void
  close(): void
}

/** A request that got no response from the pod. `kind` says how far it came. */
export class NoResponseError extends ApiError {
  readonly kind: 'noPortForward' | 'podSilent' | 'podClosed'

  constructor(kind: NoResponseError['kind'], cause: ApiError) {
    super(cause.status, cause.reason, cause.message, { cause })
    this.kind = kind
  }
}

export class PodHttpClient {
  readonly #forward: PortForward

  constructor(config: KubeConfig) {
    this.#forward = new PortForward(config)
  }

  /**
   * Returns the body of `http://127.0.0.1:port/path` in the pod. Rejects with ApiError, whose status is
   * that of the API server if it refuses the port-forward, that of the pod if it is not 200, or 0 when
   * `signal` aborts. The body of such a response is its `cause`.
   */
  async fetch(
    pod: Required<ObjectRef>,
    port: number,
    path: string,
    signal: AbortSignal,
    method: 'GET' | 'POST' = 'GET',
  ): Promise<string> {
    const target = `port ${port} of pod ${pod.namespace}/${pod.name}`
    const [toPod, fromPod, errors] = [new PassThrough(), new PassThrough(), new PassThrough()]
    const refused = once(errors, 'data').then(([line]) => {
      throw new ApiError(0, '', `${target}: ${String(line).trim()}`)
    })
    const timedOut = aborted(signal).then(() => {
      throw new ApiError(0, '', `${target}: no response before the timeout`)
    })
    const { namespace, name } = pod
    const forwarding = this.#forward.portForward(namespace, name, [port], fromPod, errors, toPod)
    const opening = forwarding as Promise<object> as Promise<WebSocketLike>
    let isOpen = false
    try {
      const socket = await Promise.race([
        opening.catch((error: unknown) => throwApiError(target, error)),
        timedOut,
      ])
      isOpen = true
      socket.onclose = () => fromPod.end()
      // @ts-expect-error Node.js takes a pair of its own streams, too, but @types/node 26 lacks that form.
      const stream = Duplex.from({ readable: fromPod, writable: toPod })
      const body = fetchOver(stream, { method, path }, target)
      return await Promise.race([body, refused, timedOut])
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      if (isOpen && error.status === 0) {
        throw new NoResponseError(signal.aborted ? 'podSilent' : 'podClosed', error)
      }
      const hasFailedToOpen = !isOpen && (signal.aborted || error.status >= 500)
      throw hasFailedToOpen ? new NoResponseError('noPortForward', error) : error
    } finally {
      // Closes the socket also if it opens after the timeout; otherwise it would keep the process alive.
      opening.then(
        (socket) => socket.close(),
        () => {},
      )
      for (const promise of [refused, timedOut]) promise.catch(() => {})
    }
  }
}

async function fetchOver(stream: Duplex, options: RequestOptions, target: string): Promise<string> {
  const sent = request({
    ...options,
    createConnection: () => stream,
    headers: { connection: 'close' },
  })
  sent.end()
  try {
    const [response] = (await once(sent, 'response')) as [IncomingMessage]
    const body = await text(response)
    if (response.statusCode === 200) return body
    throw new ApiError(response.statusCode ?? 0, '', `${target}: ${body.slice(0, 200).trim()}`, {
      cause: body,
    })
  } catch (error) {
    return throwApiError(target, error)
  }
}

/** The status of a failed WebSocket handshake is only in the text of the error. */
function throwApiError(target: string, error: unknown): never {
  if (error instanceof ApiError) throw error
  const message = (error as { message?: string }).message ?? String(error)
  const status = Number(/server response: (\d{3})/.exec(message)?.[1] ?? 0)
  throw new ApiError(status, '', `${target}: ${message}`, { cause: error })
}

const aborted = (signal: AbortSignal): Promise<unknown> =>
  signal.aborted ? Promise.resolve() : once(signal, 'abort')
