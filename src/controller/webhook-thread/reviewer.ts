/** Answers reviews by comparing them with the known objects. */
import type { JsonResponse, JsonServerOptions } from '../../adapters/http/json-server.ts'
import type { ClusterObjects } from '../../core/admission/cluster-objects.ts'
import type { OpenElbObjects, reviewOpenElb } from '../../core/openelb/admit.ts'
import {
  CONVERT_PATH,
  OPENELB_PATH,
  reviewAdmission,
  reviewConversion,
} from '../../core/admission/review.ts'
import type { ReviewResult } from '../../core/admission/review.ts'
import { TokenBucket } from '../../core/token-bucket.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Log } from '../../ports/log.ts'
import type { KnownKind } from '../webhooks/messages.ts'

/** Any host can send reviews: they must not fill the log. */
const LOGGED_PER_SECOND = 1
const LOGGED_BURST = 50

/** By kind, then by key. */
export type KnownObjects = ReadonlyMap<KnownKind, ReadonlyMap<string, unknown>>

export interface ReviewerDeps {
  readonly clock: Clock
  readonly log: Log
  readonly namespace: string
  readonly objects: KnownObjects
  /** Undefined if the controller does not serve the kinds of OpenELB. */
  readonly openElb: { readonly reviewOpenElb: typeof reviewOpenElb } | undefined
}

/** Returns the handler of all paths. */
export function createReviewer(deps: ReviewerDeps): JsonServerOptions['handle'] {
  const { clock, log, namespace, objects, openElb } = deps
  const logged = new TokenBucket(LOGGED_PER_SECOND, LOGGED_BURST)

  function respond<T>(result: ReviewResult<T>, logSummary: (summary: T) => void): JsonResponse {
    const now = clock.now()
    const isLogged = logged.available(now) > 0
    if (isLogged) logged.take(now)
    if (!result.ok) {
      if (isLogged) log.warn('admission-review-invalid', { problem: result.problem })
      return { status: 400, body: { message: result.problem } }
    }
    if (isLogged) logSummary(result.summary)
    return { status: 200, body: result.review }
  }

  return (path, body) => {
    if (path === CONVERT_PATH) {
      return respond(reviewConversion(body), ({ problems }) => {
        if (problems.length > 0) log.warn('conversion-failed', { problems })
      })
    }
    const existing = listByKind(objects)
    const result =
      path === OPENELB_PATH && openElb
        ? openElb.reviewOpenElb(body, existing)
        : reviewAdmission(path, body, existing, namespace)
    return respond(result, ({ object, operation, allowed, message }) => {
      if (allowed) log.debug('object-admitted', { object, operation })
      else log.info('object-denied', { object, operation, message })
    })
  }
}

/** A ServiceCIDR has a list of CIDRs, a node one of addresses. Has the kinds of OpenELB only with `--openelb`. */
function listByKind(objects: KnownObjects): ClusterObjects & OpenElbObjects {
  // Only on demand: the review of a Service must not cost more with each other one.
  const lists = [...objects].map(([kind, byKey]) => {
    let list: readonly unknown[] | undefined
    return [kind, { enumerable: true, get: () => (list ??= [...byKey.values()].flat()) }] as const
  })
  return Object.defineProperties({}, Object.fromEntries(lists)) as ClusterObjects & OpenElbObjects
}
