/** HTTP requests to programs on the same node, also through UNIX sockets. */
import { once } from 'node:events'
import { request as openRequest } from 'node:http'
import type { IncomingMessage, RequestOptions } from 'node:http'

export class RequestTimeout extends Error {
  /** False: the kernel has not even completed the connection. */
  readonly isConnected: boolean

  constructor(timeoutMs: number, isConnected: boolean) {
    super(`no ${isConnected ? 'answer' : 'connection'} within ${timeoutMs / 1000} s`)
    this.isConnected = isConnected
  }
}

/** The program has answered with an error, which is the message. */
export class RequestFailed extends Error {}

/** Returns the body of the response. `timeoutMs`: for the connection, and again for the response. */
export async function requestBytes(
  options: RequestOptions,
  timeoutMs: number,
  body = '',
): Promise<Buffer> {
  const request = openRequest({ ...options, agent: false })
  let isConnected = false
  const timer = setTimeout(() => {
    const timeout = new RequestTimeout(timeoutMs, isConnected)
    // If this process has not run for a while, the answer may be waiting in the socket.
    setImmediate(() => request.destroy(timeout))
  }, timeoutMs)
  request.once('socket', (socket) =>
    socket.once('connect', () => {
      isConnected = true
      timer.refresh()
    }),
  )
  request.end(body)
  try {
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    // The response reports later errors, too.
    request.on('error', () => undefined)
    const answer = Buffer.concat(await response.toArray())
    if (response.statusCode !== 200) throw new RequestFailed(answer.toString().trim())
    return answer
  } finally {
    clearTimeout(timer)
  }
}

/** As `requestBytes`, for a response with text. */
export const localRequest = async (...args: Parameters<typeof requestBytes>): Promise<string> =>
  (await requestBytes(...args)).toString()
