/**
 * API client for requests that must not wait for a dead API server. The first attempt uses the connection of the
 * watches, which is open. If there is no answer soon, the next ones use other connections, which may reach another
 * API server. Earlier attempts go on, because the API server may only be slow.
 */
import type { Clock } from '../../ports/clock.ts'
import { ApiError, hasStatus, interceptRequests } from '../../ports/cluster.ts'
import type { RequestClient, SendRequest } from '../../ports/cluster.ts'
import { withTimeout } from '../process/delay.ts'

/** Time until the second attempt, unless the first one fails earlier. */
const FIRST_INTERVAL_MS = 400
/** Longer, because each new connection takes processor time, which may be the problem. */
const NEXT_INTERVAL_MS = 800
/** Timeouts of the attempts after the first one. Clients with different timeouts have different connections. */
const TIMEOUTS_MS = [1500, 2000, 2500]
/** Time in which requests start with the connection that answered instead of an earlier one. */
const PREFER_MS = 20_000

export function createUrgentClient(
  clock: Clock,
  cluster: RequestClient,
  clientWithTimeout: (ms: number) => RequestClient,
): Pick<RequestClient, 'get' | 'list' | 'patch' | 'update'> {
  /** One client per attempt, in their order. */
  const clients = [cluster, ...TIMEOUTS_MS.map((ms) => clientWithTimeout(ms))]
  let preferred = { index: 0, until: 0 }
  /** Returns the first answer, or rejects with it. */
  async function attempt<T>(send: SendRequest<T>): Promise<T> {
    const start = clock.now() < preferred.until ? preferred.index : 0
    const answer = Promise.withResolvers<{ readonly response: T; readonly index: number }>()
    for (const [index, client] of clients.entries()) {
      if (index < start) continue
      const failure = send(client).then(
        (response) => answer.resolve({ response, index }),
        (error: unknown) => (hasStatus(error, 0) ? undefined : answer.reject(error)),
      )
      // `failure` also ends with an answer, but after `answer`.
      const next = Promise.race([answer.promise, failure])
      const intervalMs = index === start ? FIRST_INTERVAL_MS : NEXT_INTERVAL_MS
      const answered = await withTimeout(clock, intervalMs, next)
      if (!answered) continue
      if (answered.index > start) {
        preferred = { index: answered.index, until: clock.now() + PREFER_MS }
      }
      return answered.response
    }
    preferred = { index: 0, until: 0 }
    throw new ApiError(0, '', 'the API server does not answer')
  }
  return interceptRequests(attempt)
}
