/**
 * A server sends GOAWAY when it takes no more requests on an HTTP/2 connection: kube-apiserver with `--goaway-chance`, or a proxy after
 * a number of requests. Open watches go on. undici repeats a request that has crossed the GOAWAY, but only after these have ended.
 */
import type { Client, Dispatcher } from 'undici'

/** undici finds some refused requests only when it writes to the connection again. */
const REQUEUE_MS = 20

/** Returns whether this error, or its cause, is an orderly GOAWAY. The server has not processed a request that fails with it. */
export function isGoaway(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  // undici has no code for it.
  return error.message === 'HTTP/2: "GOAWAY" frame received with code 0' || isGoaway(error.cause)
}

/** Calls `onGoaway` for each one. Returns a signal that aborts when the watches must end, because a request waits for them. */
export function watchGoaways(dispatcher: Dispatcher, onGoaway: () => void): AbortSignal {
  const blocked = new AbortController()
  dispatcher.on('disconnect', (_origin, targets, error) => {
    if (!isGoaway(error)) return
    onGoaway()
    const client = targets.at(-1) as Client
    setTimeout(() => {
      if (client.stats.pending > 0) blocked.abort(error)
    }, REQUEUE_MS).unref()
  })
  return blocked.signal
}
